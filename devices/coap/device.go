package coap

import (
	"context"
	"errors"
	"net/url"
	"regexp"
	"strings"
	"sync/atomic"
	"time"

	"banyan/devices"
	"banyan/devices/internal/mapping"
	"banyan/model"

	"github.com/plgd-dev/go-coap/v3/message"
	"github.com/plgd-dev/go-coap/v3/message/codes"
	"github.com/plgd-dev/go-coap/v3/udp/client"
)

// device reads every resource at each poll, even an observed one. Over UDP, nothing else shows that
// a device is gone or has forgotten its observers.
type device struct {
	target    target
	view      *mapping.View
	resources []string
	observe   bool
	timeout   time.Duration // of a follow-up
	grace     time.Duration // extra wait before an expired or ended observation is renewed

	stream        atomic.Pointer[devices.Publisher] // for notifications; nil while Stream is not running
	followUps     *followUps
	notifications atomic.Int64
	unstored      atomic.Value // why a notification since the last poll was not stored, as a string

	connLock     chan struct{} // a semaphore of capacity 1 that guards the fields below
	conn         *client.Conn
	acks         *acks // of conn
	observations map[string]*observation
}

var (
	_ devices.Streamer = (*device)(nil)
	_ devices.Shaper   = (*device)(nil)
)

func (d *device) Shape() *model.Schema { return d.view.Shape() }

// withConn takes connLock, connects if needed, and runs an exchange. After a failure it closes the
// connection: the device may have restarted, so the next exchange starts a new DTLS session.
func (d *device) withConn(ctx context.Context, exchange func() error) (err error) {
	select {
	case d.connLock <- struct{}{}:
		defer func() { <-d.connLock }()
	case <-ctx.Done():
		return devices.NetworkError("waiting for "+d.target.endpoint.String(), ctx.Err())
	}
	if err = d.connect(ctx); err != nil {
		return err
	}
	if err = exchange(); err == nil {
		return nil
	}
	if d.conn.Context().Err() != nil { // the library closes it when the port is unreachable
		err = model.Errorf(model.KindUnavailable, "%s does not listen, or has closed the session", d.target.endpoint)
	}
	_ = d.Close()
	return devices.NetworkError("asking "+d.target.endpoint.String(), err)
}

// connect dials unless the connection is open. The caller holds connLock.
func (d *device) connect(ctx context.Context) (err error) {
	if d.conn != nil && d.conn.Context().Err() != nil {
		_ = d.Close()
	}
	if d.conn == nil {
		d.acks = newAcks(d.timeout / 10)
		if d.conn, err = d.target.dial(ctx, d.acks); err != nil {
			return err
		}
		d.observations = map[string]*observation{}
	}
	return nil
}

// splitResource returns the path of a resource and its query as options.
func splitResource(resource string) (string, []message.Option) {
	path, query, _ := strings.Cut(resource, "?")
	var list []message.Option
	for part := range strings.FieldsFuncSeq(query, func(r rune) bool { return r == '&' }) {
		list = append(list, message.Option{ID: message.URIQuery, Value: []byte(unescape(part))})
	}
	return unescape(path), list
}

func unescape(text string) string {
	if plain, err := url.PathUnescape(text); err == nil {
		return plain
	}
	return text
}

// publishAnswer publishes the values in an answer, or marks them as bad and returns the reason.
func (d *device) publishAnswer(publish devices.Publisher, resource string, a answer, at time.Time, delivery *devices.Delivery) error {
	switch {
	case a.code == codes.NotFound:
		d.view.Mark(publish, resource, mapping.Unsupported)
	case a.problem != nil:
		d.view.Mark(publish, resource, mapping.Unreadable)
	default:
		return d.view.Take(publish, mapping.Message{Key: resource, Payload: a.body, Opaque: a.opaque, At: model.TimeOf(at), Complete: true, Delivery: delivery})
	}
	return a.problem
}

// Poll reads every resource. It fails if the device is silent or refuses them all.
func (d *device) Poll(ctx context.Context, publish devices.Publisher) error {
	var problem string
	var observed, refused int
	if len(d.resources) == 0 { // any answer shows that the device is there
		err := d.withConn(ctx, func() error {
			_, err := d.get(ctx, wellKnown)
			return err
		})
		if err != nil {
			return err
		}
	}
	for _, resource := range d.resources { // the lock is released after each, so that a command need not wait for all
		err := d.withConn(ctx, func() error {
			asked := time.Now() // as the source time, so that the response cannot replace a newer notification
			a, err := d.get(ctx, resource)
			if err != nil {
				return err
			}
			if err := d.publishAnswer(publish, resource, a, asked, nil); err != nil && problem == "" {
				problem = resource + ": " + err.Error()
			}
			if a.problem != nil {
				refused++
			} else if d.observe && d.keepObserving(ctx, resource, a.body) {
				observed++
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	if refused > 0 && refused == len(d.resources) {
		return errors.New(problem)
	}
	if unstored, _ := d.unstored.Swap("").(string); problem == "" {
		problem = unstored
	}
	now := model.TimeOf(time.Now())
	publish.Publish([]devices.Update{
		{Variable: variableObserved, Value: model.Int64(int64(observed)), Source: now},
		{Variable: variableNotifications, Value: model.Int64(d.notifications.Load()), Source: now},
		{Variable: variableProblem, Value: model.String(problem), Source: now},
	})
	return nil
}

// Repeatable is true: a poll only reads.
func (*device) Repeatable() bool { return true }

const wellKnown = "/.well-known/core"

// link matches one entry of the CoRE link format (RFC 6690).
var link = regexp.MustCompile(`<([^>]*)>;?((?:[^,"]|"[^"]*")*)`)

func (d *device) Call(ctx context.Context, function int, _ []model.Argument, publish devices.Publisher) ([]model.Argument, error) {
	if function == functionForget {
		d.view.Forget(publish)
		return nil, nil
	}
	var a answer
	err := d.withConn(ctx, func() (err error) {
		a, err = d.get(ctx, wellKnown)
		return err
	})
	switch {
	case err != nil:
		return nil, model.Errorf(model.KindUnavailable, "%v", err)
	case a.problem != nil:
		return nil, model.Errorf(model.KindUnsupported, "%s: %v", wellKnown, a.problem)
	case len(a.body) > mapping.MaxBytes/4:
		return nil, model.Errorf(model.KindExhausted, "the list of resources is larger than 64 KiB")
	}
	table := &model.Table{Columns: []model.Column{{Name: "resource", Type: model.TypeString}, {Name: "attributes", Type: model.TypeString}}}
	for _, found := range link.FindAllStringSubmatch(string(a.body), -1) {
		table.Rows = append(table.Rows, []model.Value{model.String(found[1]), model.String(found[2])})
	}
	return []model.Argument{{Name: "resources", Value: model.TableValue(table)}}, nil
}

// Close sends no cancellations: a device drops an observer that does not acknowledge (RFC 7641, 4.5).
func (d *device) Close() error {
	if d.conn != nil {
		_ = d.conn.Close() // it may have closed itself
		d.conn = nil
	}
	return nil
}
