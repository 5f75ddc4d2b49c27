package broker

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"banyan/devices"
	"banyan/devices/mqtt"
	"banyan/model"
	"banyan/server/internal/serving/broker/engine"
	"banyan/server/internal/serving/broker/sessions"
)

// device is a broker with its settings.
type device struct {
	driver  Driver
	options options

	state              atomic.Pointer[state] // nil before the first attempt to listen
	startAttempted     chan struct{}         // closed after that attempt
	markStartAttempted func()
}

// state holds the running broker, or the error that keeps it from running.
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
	disk      *disk
	losses    losses
	trail     auditTrail
	locks     storedLocks
}

var (
	_ devices.Subscriber  = (*device)(nil)
	_ devices.ChildWriter = (*device)(nil)
)

func newDevice(driver Driver, o options) *device {
	d := &device{driver: driver, options: o, startAttempted: make(chan struct{})}
	d.markStartAttempted = sync.OnceFunc(func() { close(d.startAttempted) })
	return d
}

// running waits for the first attempt to listen, and returns the broker or its error.
func (d *device) running(ctx context.Context) (*broker, error) {
	select {
	case <-d.startAttempted:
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

// report returns the values of the broker's variables, in the order of the schema.
func (b *broker) report() []devices.Update {
	s, g := b.server.Counts(), b.gateway.Counts()
	values := []model.Value{
		model.String(b.addresses), model.Int64(s.Clients), model.Int64(g.Devices), model.Int64(s.Messages),
		model.Int64(s.RefusedClients), model.Int64(s.Refused), model.String(strings.ToValidUTF8(s.LastRefusal, "?")),
		model.Int64(g.Refused), model.String(g.LastRefused), model.Int64(g.LeftOut), model.Int64(s.Dropped), model.Int64(s.Expired),
		model.Int64(s.Sessions), model.Int64(s.Queued), model.Int64(s.QueuedBytes), model.Int64(s.Retained), model.String(cmp.Or(s.Blocked, b.gateway.Full())),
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
	d.markStartAttempted()
	if err != nil {
		return err
	}
	defer b.disk.release()
	defer b.saveLocks(ctx)
	defer b.recordCommands(ctx, true)
	defer b.recordLosses(context.WithoutCancel(ctx), publish)
	publish.Publish(b.report())
	ended := make(chan error, 1)
	go func() { ended <- b.server.Run(ctx, listeners) }()
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	for {
		select {
		case now := <-ticker.C:
			b.gateway.Tick(now)
			b.saveLocks(ctx)
			b.recordLosses(ctx, publish)
			b.recordCommands(ctx, false)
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

func (b *broker) recordLosses(ctx context.Context, to devices.EventRecorder) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	if err := b.losses.record(ctx, to); err != nil {
		b.Log.Warn("MQTT clients missed messages, and the event could not be stored", "broker", b.path, "error", err)
	}
}

func (d *device) start(ctx context.Context, publish devices.Publisher) (_ *broker, _ []*engine.Listener, err error) {
	if d.driver.Node == nil {
		return nil, nil, model.Errorf(model.KindUnsupported, "a broker runs only inside a node")
	}
	o := d.options
	b := &broker{Node: d.driver.Node(), options: &o, path: devices.PathOf(ctx)}
	if b.disk, err = b.Storage.claim(b.path); err != nil {
		return nil, nil, err
	}
	defer func() {
		if err != nil {
			b.disk.release()
		}
	}()

	// The gateway comes first, since the engine checks the stored last wills as it starts.
	b.gateway = mqtt.NewGateway(mqtt.GatewayConfig{
		Mapping: o.mapping, Publisher: publish, Send: b.command, MaxDevices: o.maxDevices, Expire: o.expire,
		Strict: o.strict, Encoding: o.encoding, OperateOutputs: o.operateOutputs, ProtectCommands: o.protectCommands,
		Subscribed: func(topic string) bool { return b.server.HasReceiver(topic) }, Listeners: b.listeners,
	})
	if err := b.loadLocks(ctx); err != nil {
		return nil, nil, err
	}
	b.server, err = engine.New(ctx, engine.Config{
		Disk: b.disk, Absent: b.offlineRights,
		Sessions: sessions.Config{
			MaxQueued: o.maxQueued, MaxQueuedBytes: int64(o.maxQueuedBytes), Memory: o.memoryForMessages(),
			MaxExpiry: o.sessionExpiry, Lost: b.losses.add, Cutoff: b.Cutoff,
		},
		SignIn: b.signIn, MaxClients: o.maxClients, MaxPacket: o.maxPacket, ReplyTopic: replyTopic, Log: b.Log.Named("broker"),
	})
	if err != nil {
		return nil, nil, err
	}
	b.gateway.Restore(b.server.Retained())
	b.gateway.Await(b.server.TakeWills())
	if o.hostID != "" { // no will is needed: edge nodes lose their connection when this host goes
		online := fmt.Appendf(nil, `{"online":true,"timestamp":%d}`, time.Now().UnixMilli())
		if err := b.server.Publish(ctx, sessions.Message{Topic: "spBv1.0/STATE/" + o.hostID, Payload: online, QoS: 1, Retain: true, Transient: true}); err != nil {
			return nil, nil, err
		}
	}
	listeners, err := b.listen(ctx, d.driver)
	return b, listeners, err
}

func (b *broker) listen(ctx context.Context, driver Driver) (listeners []*engine.Listener, _ error) {
	var addresses []string
	for _, p := range b.ports {
		secure := b.tls
		if !p.secure {
			secure = nil
		}
		l, err := engine.Listen(ctx, driver.Listen, p.address, secure, p.webSocket)
		if err != nil {
			engine.Close(listeners)
			return nil, fmt.Errorf("%s: %w", p.setting, err)
		}
		listeners = append(listeners, l)
		addresses = append(addresses, p.scheme+"://"+l.Address())
	}
	b.addresses = strings.Join(addresses, ", ")
	return listeners, nil
}

// Connected implements engine.Client.
func (c *client) Connected(will engine.Message) {
	c.broker.gateway.Begin(&c.sender, c.owner, c.id, will.Topic, will.Payload)
	c.begun.Store(true)
	if r, err := c.route(will.Topic); err == nil { // a restart publishes it without the client
		c.auditWill(r, will.Payload, formWillSet)
	}
}

// listeners returns the subscriptions of connected clients that would receive a topic.
func (b *broker) listeners(topic string) (all []mqtt.Listener) {
	for _, r := range b.server.Receivers(topic) {
		if c, is := r.Rights.(*client); is && c.begun.Load() {
			all = append(all, mqtt.Listener{Sender: &c.sender, Filter: r.Filter, MayReport: c.mayReport})
		}
	}
	return all
}

// command sends a message to a device. One that is not retained expires, so that a device whose
// connection was already dead does not carry it out hours later.
func (b *broker) command(topic string, payload []byte, qos byte, retain bool) error {
	m := sessions.Message{Topic: topic, Payload: payload, QoS: qos, Retain: retain}
	if !retain {
		m.Transient = true
		m.Expires = time.Now().Add(requestTimeout)
	}
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	return b.server.Publish(ctx, m)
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
	return b.gateway.Command(ctx, at, variable, value)
}

// Close does nothing: the listeners ended with the stream.
func (*device) Close() error { return nil }
