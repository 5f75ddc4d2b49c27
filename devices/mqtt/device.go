package mqtt

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"banyan/devices"
	"banyan/internal/command"
	"banyan/internal/text/charset"
	"banyan/model"
)

// device receives messages from one broker.
type device struct {
	devices.FixedChecks
	broker   *broker
	shape    *model.Schema
	strict   command.Strictness
	encoding charset.Encoding

	messages, refused, leftOut atomic.Int64

	// Not under mu, so that a poll does not wait for a large birth to be stored.
	lastRefused, refusedFilters atomic.Value // both hold strings

	mu   sync.Mutex // serializes use of the view
	view view
}

var (
	_ devices.Streamer    = (*device)(nil)
	_ devices.Subscriber  = (*device)(nil)
	_ devices.Shaper      = (*device)(nil)
	_ devices.ChildWriter = (*device)(nil)
)

// view converts messages to readings. Its methods are never called concurrently.
type view interface {
	// filters returns the topic filters to subscribe to.
	filters() []string
	// begin is called for each new connection, before its messages. The previous connection's
	// publishers are then invalid, and values may have changed in the meantime.
	begin(publish devices.Publisher)
	// handle publishes a message's values.
	handle(publish devices.Publisher, m message, sendNow func(outgoing)) outcome
	// connected is called once messages can be sent.
	connected(sendNow func(outgoing))
	// tick is called every second while connected.
	tick(now time.Time, sendNow func(outgoing))
	// write returns the message that sets a variable of the device, or of the child at the given
	// segments.
	write(at []string, variable string, index int, value model.Value) (setCommand, error)
	// forget removes the children for which no message has arrived.
	forget(publish devices.Publisher) error
}

// outcome is the result of processing a message.
type outcome uint8

const (
	accepted    outcome = iota
	undecodable         // it has text that is not valid in its encoding
	refused             // it could not be parsed or stored
	leftOut             // it was dropped, wholly or in part, because of a limit
)

// outgoing is a message to be sent.
type outgoing struct {
	topic   string
	payload []byte
	qos     byte
	retain  bool
}

// Shape is the schema with the profile's points.
func (d *device) Shape() *model.Schema { return d.shape }

// Poll checks that the broker is reachable. Points are published as their messages arrive, not
// here.
func (d *device) Poll(ctx context.Context, publish devices.Publisher) error {
	if err := d.broker.probe(ctx); err != nil {
		return err
	}
	now := model.TimeOf(time.Now())
	lastRefused, _ := d.lastRefused.Load().(string)
	refusedFilters, _ := d.refusedFilters.Load().(string)
	publish.Publish([]devices.Update{
		{Variable: variableConnected, Value: model.Bool(d.broker.open() != nil), Source: now},
		{Variable: variableMessages, Value: model.Int64(d.messages.Load()), Source: now},
		{Variable: variableRefused, Value: model.Int64(d.refused.Load()), Source: now},
		{Variable: variableLeftOut, Value: model.Int64(d.leftOut.Load()), Source: now},
		{Variable: variableLastRefused, Value: model.String(lastRefused), Source: now},
		{Variable: variableRefusedFilters, Value: model.String(refusedFilters), Source: now},
	})
	if d.isOffline() {
		return model.Errorf(model.KindTimeout, "an availability topic reports the device offline")
	}
	return nil
}

func (d *device) isOffline() bool {
	v, is := d.view.(*profiled)
	return is && v.offline.Load()
}

// Repeatable is true: a poll only reads.
func (*device) Repeatable() bool { return true }

// Subscribes marks the device as one whose polls do not refresh its values.
func (d *device) Subscribes() {}

// Stream publishes what arrives, until the connection or ctx ends.
func (d *device) Stream(ctx context.Context, publish devices.Publisher) error {
	_, needsAll := d.view.(*sparkplug)
	begin := sync.OnceFunc(func() { // a broker may send before the subscription is made
		d.mu.Lock()
		defer d.mu.Unlock()
		d.view.begin(publish)
	})
	return d.broker.run(ctx, d.view.filters(), needsAll, handlers{
		begun: begin,
		connected: func(refused []string) {
			d.mu.Lock()
			defer d.mu.Unlock()
			refusedFilters := displayText([]byte(strings.Join(refused, ", ")), charset.UTF8)
			d.refusedFilters.Store(refusedFilters)
			now := model.TimeOf(time.Now())
			publish.Publish([]devices.Update{
				{Variable: variableConnected, Value: model.Bool(true), Source: now},
				{Variable: variableRefusedFilters, Value: model.String(refusedFilters), Source: now},
			})
			d.view.connected(d.sendBestEffort)
		},
		handle: func(m message) {
			begin()
			wasOffline := d.isOffline()
			d.handle(publish, m)
			if d.isOffline() != wasOffline {
				devices.PollSoon(ctx)
			}
		},
		tick: func(now time.Time) {
			d.mu.Lock()
			defer d.mu.Unlock()
			d.view.tick(now, d.sendBestEffort)
		},
	})
}

func (d *device) handle(publish devices.Publisher, m message) {
	d.messages.Add(1)
	m.encoding = d.encoding
	d.mu.Lock()
	defer d.mu.Unlock()
	switch d.view.handle(publish, m, d.sendBestEffort) {
	case refused:
		why := "not understood"
		if m.tooLarge() {
			why = fmt.Sprintf("larger than %d bytes", d.broker.maxPayload)
		} else if m.receipt != nil && m.receipt.err != nil {
			why = m.receipt.err.Error()
		} else if m.receipt != nil && m.receipt.unread != nil {
			why += ": " + m.receipt.unread.Error()
		}
		d.refuse(m.topic, why)
		return
	case undecodable:
		devices.ReportUndecodable(publish, m.topic)
	case leftOut:
		d.leftOut.Add(1)
	}
	if topic := m.topic; m.delivery() != nil {
		m.receipt.unstored = func(err error) { d.refuse(topic, err.Error()) }
	}
}

func (d *device) refuse(topic, why string) {
	d.refused.Add(1)
	d.lastRefused.Store(fmt.Sprintf("%.300q: %s", topic, why))
}

// Call runs publish or forget.
func (d *device) Call(ctx context.Context, function int, arguments []model.Argument, publish devices.Publisher) ([]model.Argument, error) {
	switch function {
	case functionPublish:
		topic := devices.Argument(arguments, "topic").Text()
		payload := devices.Argument(arguments, "payload").Text()
		if err := checkTopic(topic); err != nil {
			return nil, err
		}
		if v, discovers := d.view.(*discovery); discovers {
			v.sending(topic, []byte(payload))
		}
		if err := d.broker.publish(ctx, outgoing{topic, []byte(payload), 1, devices.Argument(arguments, "retain").Bool()}); err != nil {
			return nil, err
		}
		command.Unverifiable(ctx, "no variable shows the effect of a message")
		return nil, nil
	case functionForget:
		d.mu.Lock()
		defer d.mu.Unlock()
		return nil, d.view.forget(publish)
	}
	return nil, model.Errorf(model.KindUnsupported, "there is no such function")
}

// Write sends the message that sets a point, and returns when the broker has it. The new value is
// published when the device reports it.
func (d *device) Write(ctx context.Context, variable int, value model.Value, _ devices.Publisher) error {
	return d.sendCommand(ctx, nil, "", variable, value)
}

// WriteChild sends the message that sets a child's variable.
func (d *device) WriteChild(ctx context.Context, at []string, variable string, value model.Value, _ devices.Publisher) error {
	return d.sendCommand(ctx, at, variable, 0, value)
}

func (d *device) sendCommand(ctx context.Context, at []string, variable string, index int, value model.Value) error {
	publish := func(m outgoing) error { return d.broker.publish(ctx, m) }
	if v, is := d.view.(*discovery); is && len(at) > 0 {
		return v.command(ctx, at, variable, value, publish)
	}

	d.mu.Lock()
	o, err := d.view.write(at, variable, index, value)
	d.mu.Unlock()
	if err != nil {
		return err
	}
	if o.echoes {
		o.unverifiable = "the point is read from the topic that sets it, so it shows the command itself"
	}
	if d.isOffline() {
		if err := o.admitOffline(ctx, "offline"); err != nil {
			return err
		}
	}
	return o.issue(ctx, d.strict, &d.mu, publish)
}

// sendBestEffort sends a message and ignores errors.
func (d *device) sendBestEffort(m outgoing) {
	ctx, cancel := context.WithTimeout(context.Background(), bestEffortTimeout)
	defer cancel()
	_ = d.broker.publish(ctx, m) // if it is lost, the request is repeated later
}

// Close does nothing: the connection ended with the stream.
func (d *device) Close() error { return nil }
