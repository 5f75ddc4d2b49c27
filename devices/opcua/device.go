package opcua

import (
	"cmp"
	"context"
	"crypto/sha1"
	"encoding/pem"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/internal/command"
	"banyan/model"
)

// device shares one session between its polls, which check the server, and its subscription.
type device struct {
	server     server
	shape      *model.Schema
	profile    *profiles.Profile // nil if variables are discovered
	roots      []string
	maxNodes   int
	interval   time.Duration
	sourceTime bool
	strict     command.Strictness
	connect    func(context.Context) (*session, error)

	// Only Stream uses these.
	layout    layout
	numbering numbering
	mark      []byte // the numbering as it is stored

	counters         counters
	acceptNamespaces atomic.Bool // the next discovery takes the indexes as they are

	connectLock chan struct{} // a semaphore of capacity 1, held while connecting

	mu         sync.Mutex // guards the rest
	session    *session
	status     status
	discovered bool // there has been a subscription
}

// status is a snapshot of the current session's stream.
type status struct {
	items        map[string]*item // by PATH:NAME below the device
	monitored    int
	truncated    bool
	bad, leftOut []problem
}

var (
	_ devices.Subscriber  = (*device)(nil)
	_ devices.Shaper      = (*device)(nil)
	_ devices.ChildWriter = (*device)(nil)
)

func (d *device) Shape() *model.Schema { return d.shape }

func (*device) Subscribes() {}

// connected returns the session, and opens one if there is none.
func (d *device) connected(ctx context.Context) (_ *session, err error) {
	select {
	case d.connectLock <- struct{}{}:
		defer func() { <-d.connectLock }()
	case <-ctx.Done():
		return nil, explain("connecting to "+d.server.endpoint.String(), ctx.Err())
	}
	d.mu.Lock()
	s := d.session
	d.mu.Unlock()
	if s == nil {
		s, err = d.connect(ctx)
		d.mu.Lock()
		d.session = s
		d.mu.Unlock()
	}
	return s, err
}

// drop closes a session, unless that was done before.
func (d *device) drop(ctx context.Context, s *session) {
	d.mu.Lock()
	current := s != nil && d.session == s
	if current {
		d.session = nil
		d.status = status{}
	}
	d.mu.Unlock()
	if current {
		close(s.ended)
		s.close(ctx)
	}
}

// Poll checks that the server is running. A failure ends the session, because it marks all values as bad
// and only a new subscription makes the server send unchanged values again.
func (d *device) Poll(ctx context.Context, publish devices.Publisher) error {
	s, err := d.connected(ctx)
	if err == nil {
		err = explain("reading the state of "+d.server.endpoint.String(), s.check(ctx))
	}
	if err == nil {
		d.report(publish, s)
	} else if !errors.Is(ctx.Err(), context.Canceled) {
		d.abandon(ctx)
	}
	return err
}

// Repeatable is true: a poll only reads.
func (*device) Repeatable() bool { return true }

// abandon drops whatever session there is without waiting for the server.
func (d *device) abandon(ctx context.Context) {
	d.mu.Lock()
	s := d.session
	d.mu.Unlock()
	go d.drop(ctx, s)
}

func (d *device) report(publish devices.Publisher, s *session) {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := model.TimeOf(time.Now())
	publish.Publish([]devices.Update{
		{Variable: variableSecurity, Value: model.String(s.security), Source: now},
		{Variable: variableMonitored, Value: model.Int64(int64(d.status.monitored)), Source: now},
		{Variable: variableTruncated, Value: model.Bool(d.status.truncated), Source: now},
		{Variable: variableUnstored, Value: model.Int64(d.counters.unstored.Load()), Source: now},
		{Variable: variableBad, Value: model.Int64(int64(len(d.status.bad))), Source: now},
		{Variable: variableLeftOut, Value: model.Int64(int64(len(d.status.leftOut))), Source: now},
		{Variable: variableMissed, Value: model.Int64(d.counters.missed.Load()), Source: now},
	})
}

// Stream subscribes to the device's variables and publishes their changes.
func (d *device) Stream(ctx context.Context, publish devices.Publisher) error {
	s, err := d.connected(ctx)
	if err != nil {
		return err
	}
	defer d.drop(ctx, s)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		select {
		case <-s.ended:
			cancel()
		case <-ctx.Done():
		}
	}()
	err = d.stream(ctx, s, publish)
	if ctx.Err() != nil {
		return model.Errorf(model.KindUnavailable, "the session with %s has ended", d.server.endpoint)
	}
	return explain("subscribing at "+d.server.endpoint.String(), err)
}

func (d *device) current() status {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.status
}

// update sets the status, unless its session was dropped.
func (d *device) update(s *session, now status) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.session == s {
		d.status = now
		d.discovered = true
	}
}

func (d *device) Call(ctx context.Context, function int, arguments []model.Argument, _ devices.Publisher) ([]model.Argument, error) {
	switch function {
	case functionProblems:
		return d.listProblems(devices.Argument(arguments, "offset").Int64())
	case functionAcceptNamespaces:
		d.acceptNamespaces.Store(true)
		return nil, nil
	case functionBrowse:
		table, err := d.browse(ctx, cmp.Or(devices.Argument(arguments, "node").Text(), objectsFolder))
		if err != nil {
			if model.KindOf(err) == model.KindInternal { // the text of internal errors is not shown to users
				err = model.Errorf(model.KindUnavailable, "%v", err)
			}
			return nil, err
		}
		return []model.Argument{{Name: "children", Value: model.TableValue(table)}}, nil
	}
	all, err := d.server.identities(ctx)
	if err != nil {
		return nil, err
	}
	own := all[0]
	return []model.Argument{
		{Name: "certificate", Value: model.String(string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: own.certificate.Raw})))},
		{Name: "thumbprint", Value: model.String(fmt.Sprintf("%X", sha1.Sum(own.certificate.Raw)))},
	}, nil
}

func (d *device) Close() error {
	d.mu.Lock()
	s := d.session
	d.mu.Unlock()
	d.drop(context.Background(), s)
	return nil
}
