package mqtt

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"banyan/devices"
	"banyan/model"
)

// GatewayConfig is what a Gateway needs.
type GatewayConfig struct {
	Mapping *Mapping
	// Publisher is that of the broker's own context.
	Publisher devices.Publisher
	// Send publishes a command, and fails if no client receives it. It must not call the gateway.
	Send func(topic string, payload []byte, qos byte, retain bool) error
	// MaxDevices bounds the devices, and the rows or Sparkplug devices of each.
	MaxDevices int
	// Expire is how long a discovered value stays good without a new message; 0 is for ever.
	Expire time.Duration
}

// Gateway turns the messages that clients publish at the node's own broker into contexts below the
// broker. It checks no rights. Its methods may be called concurrently; devices do not wait for each
// other, except while a context is being stored.
type Gateway struct {
	cfg GatewayConfig

	refused, leftOut atomic.Int64
	lastRefused      atomic.Value // holds a string

	making sync.Mutex // guards the branches
	root   branch

	mu      sync.RWMutex       // guards members
	members map[string]*member // keyed by their path segments, joined with slashes
}

// branch is a context on the way to a device, or the device's own.
type branch struct {
	name   string
	to     devices.Publisher
	schema *model.Schema // the context's schema when it was first reached
	below  map[string]*branch
	stored map[string]*model.Schema // schemas of the children stored before this run; nil until needed
}

// member is one device: a discovered topic, a device with a profile, or a Sparkplug edge node.
type member struct {
	names  []string
	prefix string // prefix of the device's topics
	to     devices.Publisher

	mu     sync.Mutex // guards the rest
	view   memberView
	sender *Sender // sender of the latest message
}

// memberView is the part of a view that the gateway uses, and what a lost connection means to it.
type memberView interface {
	take(publish devices.Publisher, m message, tell func(send)) outcome
	tick(now time.Time, tell func(send))
	write(at []string, variable string, index int, value model.Value) (send, error)
	forget(publish devices.Publisher) error
	ended(how Ending, at model.Time)
}

// Ending is how a client's connection ended.
type Ending uint8

// The endings.
const (
	Disconnected Ending = iota // the client sent a DISCONNECT packet
	Broken                     // the connection ended without DISCONNECT, and there is no last will
	Died                       // the connection ended so that the client's last will is published
)

// Sender is one connection. The zero value is ready; it is for one goroutine.
type Sender struct {
	// Replays says that its next message was retained by another broker, and may be old.
	Replays bool
	// Repeats says that its next message has the DUP flag.
	Repeats bool

	members map[*member]bool
	receipt receipt // of the message that is being taken
}

var clientOnline = model.Variable{Name: "online", Type: model.TypeBool, Description: "False since the last will of the client that published here."}

// NewGateway makes a gateway without devices.
func NewGateway(cfg GatewayConfig) *Gateway {
	return &Gateway{cfg: cfg, root: branch{to: cfg.Publisher}, members: map[string]*member{}}
}

// Route is a topic with its place. It remembers the device, and is for one goroutine.
type Route struct {
	Topic  string
	Place  Place
	member *member
}

// Take publishes what a message says. The sender is nil for a last will. An error means that the
// device could not be added; a payload that is not understood is counted instead.
func (g *Gateway) Take(from *Sender, r *Route, payload []byte) error {
	_, err := g.TakeInto(nil, from, r, payload)
	return err
}

// TakeInto is Take for a message whose acknowledgement waits for a delivery. unstored says why one of
// its readings will not be in history; its kind is unavailable if sending it again can help.
func (g *Gateway) TakeInto(delivery *devices.Delivery, from *Sender, r *Route, payload []byte) (unstored, err error) {
	if r.Place.names == nil {
		return nil, nil // a command
	}
	if r.member == nil {
		removesRetained := len(payload) == 0 && !r.Place.edge
		if removesRetained && g.lookup(strings.Join(r.Place.Segments, "/")) == nil {
			return nil, nil // that adds no device
		}
		if r.member, err = g.member(&r.Place); err != nil {
			g.leftOut.Add(1)
			return nil, err
		}
	}
	m := r.member
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(payload) > 0 || r.Place.edge { // any client may remove a retained message
		m.heardFrom(from)
	}
	heard := message{topic: strings.TrimPrefix(r.Topic, m.prefix), payload: payload, at: model.TimeOf(time.Now()), will: from == nil}
	if from != nil {
		from.receipt = receipt{delivery: delivery}
		heard.receipt = &from.receipt
		heard.retained = from.Replays
		heard.replayed = from.Replays
		heard.duplicate = from.Repeats
	}
	result := m.view.take(m.to, heard, g.tell)
	var why error
	if from != nil {
		unstored = from.receipt.err
		why = cmp.Or(unstored, from.receipt.unread)
	}
	switch result {
	case refused:
		g.refused.Add(1)
		if g.lastRefused.Store(r.Topic); why != nil {
			g.lastRefused.Store(r.Topic + ": " + why.Error())
		}
	case leftOut:
		g.leftOut.Add(1)
	}
	return unstored, nil
}

// heardFrom notes the sender of the latest message, unless it is nil. The caller holds m.mu.
func (m *member) heardFrom(from *Sender) {
	if from == nil || m.sender == from {
		return
	}
	if from.members == nil {
		from.members = map[*member]bool{}
	}
	m.sender = from
	from.members[m] = true
}

// End marks the devices whose latest message came over a connection that has ended. Died may follow
// Broken, for a last will with a delay.
func (g *Gateway) End(from *Sender, how Ending) {
	now := model.TimeOf(time.Now())
	for m := range from.members {
		m.mu.Lock()
		if m.sender == from {
			m.view.ended(how, now)
		}
		m.mu.Unlock()
	}
	if how != Broken {
		from.members = nil
	}
}

func (g *Gateway) tell(m send) {
	_ = g.cfg.Send(m.topic, m.payload, m.qos, m.retain) // if this fails, the rebirth request is repeated later
}

func (g *Gateway) all() []*member {
	g.mu.RLock()
	defer g.mu.RUnlock()
	return slices.Collect(maps.Values(g.members))
}

// Tick expires values and repeats requests for a rebirth. Call it about once a second.
func (g *Gateway) Tick(now time.Time) {
	for _, m := range g.all() {
		m.mu.Lock()
		m.view.tick(now, g.tell)
		m.mu.Unlock()
	}
}

// GatewayCounts are a gateway's figures since it was made.
type GatewayCounts struct {
	Devices, Refused, LeftOut int64
	LastRefused               string // the most recently refused topic
}

// Counts returns the current figures.
func (g *Gateway) Counts() GatewayCounts {
	g.mu.RLock()
	defer g.mu.RUnlock()
	last, _ := g.lastRefused.Load().(string)
	return GatewayCounts{int64(len(g.members)), g.refused.Load(), g.leftOut.Load(), last}
}

// Write sends the command that sets a variable of the context at these segments below the broker.
func (g *Gateway) Write(at []string, variable string, value model.Value) error {
	for n := len(at); n > 0; n-- {
		m := g.lookup(strings.Join(at[:n], "/"))
		if m == nil {
			continue
		}
		m.mu.Lock()
		command, err := m.view.write(at[n:], variable, 0, value)
		m.mu.Unlock()
		if err != nil {
			return err
		}
		return g.cfg.Send(m.prefix+command.topic, command.payload, command.qos, command.retain)
	}
	return errNotHeard()
}

func errNotHeard() error {
	return model.Errorf(model.KindUnavailable, "the device has not published since the broker started")
}

func (g *Gateway) lookup(key string) *member {
	g.mu.RLock()
	defer g.mu.RUnlock()
	return g.members[key]
}
