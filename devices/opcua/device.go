package opcua

import (
	"cmp"
	"context"
	"crypto/sha1"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"banyan/devices"
	"banyan/model"
	"banyan/profiles"

	"github.com/gopcua/opcua/ua"
)

// device shares one session between its polls, which check the server, and its subscription.
type device struct {
	server   server
	shape    *model.Schema
	profile  *profiles.Profile // nil if variables are discovered
	roots    []string
	maxNodes int
	interval time.Duration
	schemas  map[string]*model.Schema // schemas of discovered contexts; used only by Stream

	sourceTime bool
	unstored   atomic.Int64

	turn chan struct{} // capacity 1: held while connecting

	mu         sync.Mutex // guards the rest
	session    *session
	items      map[string]*item // items of the current session, by PATH:NAME below the device
	discovered bool             // there has been a subscription
	monitored  int
	truncated  bool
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
	case d.turn <- struct{}{}:
		defer func() { <-d.turn }()
	case <-ctx.Done():
		return nil, explain("connecting to "+d.server.endpoint.String(), ctx.Err())
	}
	d.mu.Lock()
	s := d.session
	d.mu.Unlock()
	if s == nil {
		s, err = d.server.connect(ctx)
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
		d.session, d.items, d.monitored = nil, nil, 0
	}
	d.mu.Unlock()
	if current {
		close(s.ended)
		s.close(ctx)
	}
}

// Poll checks that the server runs. A failure marks all values bad, and only a new subscription
// sends unchanged ones again, so it ends the session.
func (d *device) Poll(ctx context.Context, publish devices.Publisher) error {
	s, err := d.connected(ctx)
	if err == nil {
		err = explain("reading the state of "+d.server.endpoint.String(), s.checkRunning(ctx))
	}
	if err == nil {
		d.report(publish, s)
	} else if !errors.Is(ctx.Err(), context.Canceled) {
		d.abandon(ctx)
	}
	return err
}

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
		{Variable: variableMonitored, Value: model.Int64(int64(d.monitored)), Source: now},
		{Variable: variableTruncated, Value: model.Bool(d.truncated), Source: now},
		{Variable: variableUnstored, Value: model.Int64(d.unstored.Load()), Source: now},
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

func (d *device) stream(ctx context.Context, s *session, publish devices.Publisher) error {
	if d.schemas == nil {
		d.schemas = map[string]*model.Schema{}
	}
	index, found := placement{map[string]*item{}, d.schemas}, &discovery{}
	if d.profile == nil {
		var err error
		if found, err = discover(ctx, s, d.roots, d.maxNodes); err != nil {
			return err
		}
	} else {
		for i := range d.profile.Points {
			p := &d.profile.Points[i]
			it := &item{point: p, to: publish, variable: variablesOwn + i}
			it.node, _ = parseNodeID(fmt.Sprint(p.Driver), s.namespaces) // an unknown namespace makes only this point bad
			found.items, index.items[":"+p.Name] = append(found.items, it), it
		}
	}
	if err := found.top.place(publish, "", index, nil); err != nil {
		return err
	}
	sub, accepted, err := subscribe(ctx, s, found.items, d.interval)
	if err != nil {
		return err
	}
	d.mu.Lock()
	if d.session == s {
		d.items, d.discovered, d.monitored, d.truncated = index.items, true, accepted, found.truncated
	}
	d.mu.Unlock()
	d.report(publish, s)
	sub.sourceTime, sub.unstored = d.sourceTime, &d.unstored
	return sub.run(ctx)
}

func (d *device) Write(ctx context.Context, variable int, value model.Value, _ devices.Publisher) error {
	return d.write(ctx, ":"+d.shape.Variables[variable].Name, value)
}

func (d *device) WriteChild(ctx context.Context, at []string, variable string, value model.Value, _ devices.Publisher) error {
	return d.write(ctx, "/"+strings.Join(at, "/")+":"+variable, value)
}

// write returns when the server has accepted a value. The subscription reports its effect.
func (d *device) write(ctx context.Context, address string, value model.Value) error {
	d.mu.Lock()
	s, items, discovered := d.session, d.items, d.discovered
	d.mu.Unlock()
	it := items[address]
	switch {
	case items == nil && (d.profile != nil || discovered):
		return model.Errorf(model.KindUnavailable, "there is no session with %s", d.server.endpoint)
	case it == nil || it.node == nil:
		return model.Errorf(model.KindNotFound, "no such variable was found at the server since the device started")
	}
	var described [2]*ua.DataValue
	for i, attribute := range []ua.AttributeID{ua.AttributeIDDataType, ua.AttributeIDValue} {
		values, err := s.attribute(ctx, attribute, it.node)
		if err != nil {
			return explain("reading the variable's type", err)
		}
		described[i] = values[0]
	}
	content, err := encode(it.point, value, builtinOf(described[0], described[1]))
	if err != nil {
		return err
	}
	response, err := send[*ua.WriteResponse](ctx, s, &ua.WriteRequest{NodesToWrite: []*ua.WriteValue{{
		NodeID: it.node, AttributeID: ua.AttributeIDValue, Value: &ua.DataValue{EncodingMask: ua.DataValueValue, Value: ua.MustVariant(content)},
	}}})
	if err == nil && len(response.Results) != 1 {
		err = errCount
	}
	switch {
	case err != nil:
		return model.Errorf(model.KindUnknownFate, "the server did not confirm the value: %v", err)
	case qualityOf(response.Results[0]).Level != model.Good:
		return model.Errorf(model.KindInvalid, "the server refused the value: %v", response.Results[0])
	}
	return nil
}

func (d *device) Call(ctx context.Context, function int, arguments []model.Argument, _ devices.Publisher) ([]model.Argument, error) {
	if function == functionBrowse {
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

func (d *device) browse(ctx context.Context, text string) (*model.Table, error) {
	s, err := d.connected(ctx)
	if err != nil {
		return nil, err
	}
	node, err := parseNodeID(text, s.namespaces)
	if err != nil {
		return nil, err
	}
	lists, err := s.children(ctx, []*ua.NodeID{node})
	if errors.Is(err, ua.StatusBadNodeIDUnknown) {
		return nil, model.Errorf(model.KindInvalid, "the server has no node %.120q", text)
	} else if err != nil {
		return nil, explain("browsing", err)
	}
	table := &model.Table{Columns: []model.Column{{Name: "name", Type: model.TypeString}, {Name: "class", Type: model.TypeString}, {Name: "node", Type: model.TypeString}}}
	for _, r := range lists[0] {
		class := strings.ToLower(strings.TrimPrefix(r.NodeClass.String(), "NodeClass"))
		table.Rows = append(table.Rows, []model.Value{model.String(r.BrowseName.Name), model.String(class), model.String(r.NodeID.NodeID.String())})
	}
	if table.Validate() != nil || model.TableValue(table).Size() > model.MaxValueBytes {
		return nil, model.Errorf(model.KindExhausted, "the node has %d children, which is too many to list", len(table.Rows))
	}
	return table, nil
}

func (d *device) Close() error {
	d.mu.Lock()
	s := d.session
	d.mu.Unlock()
	d.drop(context.Background(), s)
	return nil
}
