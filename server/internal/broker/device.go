package broker

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"banyan/devices"
	"banyan/devices/mqtt"
	"banyan/model"
	"banyan/server/internal/broker/engine"
)

// device is a broker with its settings.
type device struct {
	driver  Driver
	options options

	state   atomic.Pointer[state] // nil before the first attempt to listen
	settled chan struct{}         // closed after that attempt
	settle  func()
}

// state is a running broker, or why there is none.
type state struct {
	broker *broker
	err    error
}

// broker is one run of a device.
type broker struct {
	Node
	*options
	path      model.Path
	addresses string
	server    *engine.Server
	gateway   *mqtt.Gateway
}

var (
	_ devices.Subscriber  = (*device)(nil)
	_ devices.ChildWriter = (*device)(nil)
)

func newDevice(driver Driver, o options) *device {
	d := &device{driver: driver, options: o, settled: make(chan struct{})}
	d.settle = sync.OnceFunc(func() { close(d.settled) })
	return d
}

func (d *device) running(ctx context.Context) (*broker, error) {
	select {
	case <-d.settled:
		s := d.state.Load()
		return s.broker, s.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Poll publishes the counters. The state is ok only while the broker listens.
func (d *device) Poll(ctx context.Context, publish devices.Publisher) error {
	b, err := d.running(ctx)
	if err == nil {
		publish.Publish(b.report())
	}
	return err
}

func (b *broker) report() []devices.Update {
	s, g := b.server.Counts(), b.gateway.Counts()
	values := []model.Value{
		model.String(b.addresses), model.Int64(s.Clients), model.Int64(g.Devices), model.Int64(s.Messages),
		model.Int64(s.RefusedClients), model.Int64(s.Refused), model.String(strings.ToValidUTF8(s.LastRefusal, "?")),
		model.Int64(g.Refused), model.String(g.LastRefused), model.Int64(g.LeftOut), model.Int64(s.Dropped),
	}
	now := model.TimeOf(time.Now())
	updates := make([]devices.Update, len(values))
	for i, v := range values {
		updates[i] = devices.Update{Variable: i, Value: v, Source: now}
	}
	return updates
}

// Subscribes marks the device as one whose polls do not refresh its values.
func (*device) Subscribes() {}

// Stream listens until ctx ends.
func (d *device) Stream(ctx context.Context, publish devices.Publisher) error {
	b, listeners, err := d.start(ctx, publish)
	d.state.Store(&state{b, err})
	d.settle()
	if err != nil {
		return err
	}
	publish.Publish(b.report())
	ended := make(chan error, 1)
	go func() { ended <- b.server.Run(ctx, listeners) }()
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	for {
		select {
		case now := <-ticker.C:
			b.gateway.Tick(now)
		case err := <-ended:
			if ctx.Err() != nil {
				return nil
			}
			err = fmt.Errorf("the broker stopped listening: %w", err)
			d.state.Store(&state{err: err})
			return err
		}
	}
}

func (d *device) start(ctx context.Context, publish devices.Publisher) (*broker, []*engine.Listener, error) {
	if d.driver.Node == nil {
		return nil, nil, model.Errorf(model.KindUnsupported, "a broker runs only inside a node")
	}
	o := &d.options
	b := &broker{Node: d.driver.Node(), options: o, path: devices.PathOf(ctx)}
	var err error
	b.server, err = engine.New(engine.Config{
		SignIn: b.signIn, MaxClients: o.maxClients, MaxPacket: o.maxPacket, ReplyTopic: replyTopic, Log: b.Log.Named("broker"),
	})
	if err != nil {
		return nil, nil, err
	}
	b.gateway = mqtt.NewGateway(mqtt.GatewayConfig{Mapping: o.mapping, Publisher: publish, Send: b.server.Publish, MaxDevices: o.maxDevices, Expire: o.expire})
	if o.hostID != "" { // no will is needed: edge nodes lose their connection when this host goes
		online := fmt.Appendf(nil, `{"online":true,"timestamp":%d}`, time.Now().UnixMilli())
		if err := b.server.Publish("spBv1.0/STATE/"+o.hostID, online, 1, true); err != nil {
			return nil, nil, err
		}
	}
	var listeners []*engine.Listener
	var addresses []string
	for _, p := range o.ports {
		secure := o.tls
		if !p.secure {
			secure = nil
		}
		l, err := engine.Listen(ctx, d.driver.Listen, p.address, secure, p.webSocket)
		if err != nil {
			engine.Close(listeners)
			return nil, nil, fmt.Errorf("%s: %w", p.setting, err)
		}
		listeners, addresses = append(listeners, l), append(addresses, p.scheme+"://"+l.Address())
	}
	b.addresses = strings.Join(addresses, ", ")
	return b, listeners, nil
}

// Call runs publish or forget.
func (d *device) Call(ctx context.Context, function int, arguments []model.Argument, _ devices.Publisher) ([]model.Argument, error) {
	b, err := d.running(ctx)
	if err != nil {
		return nil, err
	}
	if function == functionForget {
		return nil, b.gateway.Forget()
	}
	topic := devices.Argument(arguments, "topic").Text()
	if _, _, err := b.place(topic); err != nil {
		return nil, err
	}
	return nil, b.server.Publish(topic, []byte(devices.Argument(arguments, "payload").Text()), 1, devices.Argument(arguments, "retain").Bool())
}

// Write is never called: the broker's own variables are read-only.
func (*device) Write(context.Context, int, model.Value, devices.Publisher) error {
	return model.Errorf(model.KindUnsupported, "the variable is read-only")
}

// WriteChild sends a command to a device.
func (d *device) WriteChild(ctx context.Context, at []string, variable string, value model.Value, _ devices.Publisher) error {
	b, err := d.running(ctx)
	if err != nil {
		return err
	}
	return b.gateway.Write(at, variable, value)
}

// Close does nothing: the listeners ended with the stream.
func (*device) Close() error { return nil }
