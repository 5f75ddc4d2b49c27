package mqtt

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"banyan/devices"
	"banyan/internal/command"
	"banyan/internal/text/charset"
	"banyan/model"
)

// GatewayConfig is what a Gateway needs.
type GatewayConfig struct {
	Mapping *Mapping
	// Publisher publishes to the broker's own context.
	Publisher devices.Publisher
	// Send publishes a command, and fails if no client receives it. It must not call the gateway.
	Send func(topic string, payload []byte, qos byte, retain bool) error
	// MaxDevices limits the number of devices, and the rows or Sparkplug devices of each. Home
	// Assistant's discovery topics have a separate limit of the same size.
	MaxDevices int
	// Expire is how long a discovered value stays good without a new message; 0 is for ever.
	Expire time.Duration
	// Encoding is that of text payloads, except those of recognized firmware, which are UTF-8.
	Encoding charset.Encoding
	// Strict says which risky commands are refused.
	Strict command.Strictness
	// OperateOutputs lets users with the right "operate" set the outputs of recognized devices.
	OperateOutputs bool
	// ProtectCommands requires the same right for publishing a command as for setting the variable.
	ProtectCommands bool
	// Subscribed reports whether a client would receive a topic. It may be nil.
	Subscribed func(topic string) bool
	// Listeners returns the subscriptions that would receive a topic. If it is nil, a device accepts no
	// command while it is reported offline, or before it has published.
	Listeners func(topic string) []Listener

	hearsItself bool // it reads an external broker, which may deliver this node's own commands back
}

// Gateway turns the messages that clients publish at the node's own broker into contexts below the
// broker. It checks no rights. Its methods may be called concurrently; devices do not wait for each
// other, except while a context is being stored.
type Gateway struct {
	cfg GatewayConfig

	refused, leftOut atomic.Int64
	lastRefused      atomic.Value // holds a string
	lastRejected     atomic.Pointer[rejectedDevice]

	outages outages
	zigbee  zigbeeDevices
	targets zigbeeTargets

	treeMu    sync.Mutex // guards the branches
	root      branch
	unsettled map[string]*branch // branches whose status must be reset to ok once they have no outage

	mu      sync.RWMutex         // guards the rest
	configs int                  // how many members are topics of Home Assistant's discovery
	members map[string]*member   // keyed by their path segments, joined with slashes
	scopes  map[string][]*member // the members at and below each key, by member.scope
}

// branch is a node in the tree of contexts: a device's own context, or one of its ancestors.
type branch struct {
	name   string
	to     devices.Publisher
	schema *model.Schema // the context's schema when it was first reached
	below  map[string]*branch
	stored map[string]*model.Schema // schemas of the children stored before this run; nil until needed
	status status                   // what its status context shows; no label if it has none

	leavesRestored bool // see Gateway.restoreLeaves
}

// member is one device: a discovered topic, a device with a profile, or a Sparkplug edge node.
type member struct {
	names  []string
	prefix string // prefix of the device's topics
	to     devices.Publisher

	scope     string // its key for matching outages; for Tasmota, as if the topic were under tele
	family    string // the key shared by all topics of its device, if its firmware uses several
	isRequest bool
	sleeps    atomic.Int64 // the sleep duration that the device has announced
	removed   atomic.Bool
	isLive    atomic.Bool // it has had a message that was not retained

	mu     sync.Mutex // guards the rest
	view   memberView
	sender *Sender // sender of the latest message
	// isQuiet means that it was added for a command, and has not published since the broker started.
	isQuiet bool
}

// memberView is the part of a view that Gateway uses, plus the handling of a lost connection.
type memberView interface {
	handle(publish devices.Publisher, m message, sendNow func(outgoing)) outcome
	tick(now time.Time, sendNow func(outgoing))
	write(at []string, variable string, index int, value model.Value) (setCommand, error)
	forget(publish devices.Publisher) error
	ended(how Ending, at model.Time)
	// setOnline says that the device has gone to sleep, or is back.
	setOnline(online bool, at model.Time)
}

// Ending is how a client's connection ended.
type Ending uint8

// The endings.
const (
	Disconnected Ending = iota // the client sent a DISCONNECT packet
	Broken                     // the connection ended without DISCONNECT, and there is no last will
	Died                       // the connection ended so that the client's last will is published
)

// Sender is one client connection. The zero value is ready to use. It is for one goroutine.
type Sender struct {
	// Replays says that its next message was retained by another broker, and may be old.
	Replays bool
	// Repeats says that its next message has the DUP flag.
	Repeats bool

	owner, clientID string
	will            lastWill
	closed          atomic.Bool
	subjects        subjects
	began           time.Time
	restores        bool // it is a pseudo-client that sends the retained messages of an earlier run

	members map[*member]bool
	emptied []string // the topics of its latest empty messages
	receipt receipt  // of the current message
}

var clientOnline = model.Variable{Name: VariableOnline, Type: model.TypeBool, Description: "False since the last will of the client that published here."}

// NewGateway makes a gateway without devices.
func NewGateway(cfg GatewayConfig) *Gateway {
	return &Gateway{
		cfg: cfg, root: branch{to: cfg.Publisher}, unsettled: map[string]*branch{},
		members: map[string]*member{}, scopes: map[string][]*member{},
		outages: outages{byScope: map[string][]*outage{}, byMember: map[*member][]*outage{}, wills: map[lastWill]*Sender{}},
		zigbee: zigbeeDevices{
			byTopic: map[string]*zigbeeDevice{}, groups: map[string]*zigbeeDevice{}, bridges: map[string]*zigbeeBridge{}, echoes: map[string]echoes{},
		},
		targets: zigbeeTargets{bases: map[string]bool{}, byTopic: map[string]*zigbeeTarget{}},
	}
}

func (g *Gateway) sendBestEffort(m outgoing) {
	_ = g.cfg.Send(m.topic, m.payload, m.qos, m.retain) // if this fails, the rebirth request is repeated later
}

func (g *Gateway) all() []*member {
	g.mu.RLock()
	defer g.mu.RUnlock()
	return slices.Collect(maps.Values(g.members))
}

// Tick expires values, reports devices that are down, and repeats rebirth requests. Call it about once
// a second.
func (g *Gateway) Tick(now time.Time) {
	g.showStatuses(now)
	for _, m := range g.all() {
		m.mu.Lock()
		m.view.tick(now, g.sendBestEffort)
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
	return GatewayCounts{int64(len(g.members) - g.configs), g.refused.Load(), g.leftOut.Load(), last}
}

func (g *Gateway) lookup(key string) *member {
	g.mu.RLock()
	defer g.mu.RUnlock()
	return g.members[key]
}
