package topologies

import (
	"slices"
	"time"

	"banyan/access"
	"banyan/internal/text/yamlfile"
	"banyan/model"
)

// Topology is a network as a file declares it. One that Check returned is complete and without contradictions.
type Topology struct {
	Name  string
	Nodes []Node // in file order, like Links and Users
	Links []Link
	Users []User

	// Source is the file as it was read.
	Source []byte
}

// Node is one node.
type Node struct {
	Name string
	// Members is how many processes run the node as a failover cluster; 0 for a single one.
	Members int
	// Listeners are fixed addresses, HOST:PORT. For an empty one, a port on 127.0.0.1 is allocated
	// and stored.
	Listeners Listeners
	Devices   []Device
	Rules     []Device // rules and searches, which are declared and applied like devices
	// Contexts are of any other kind. Those without a Kind exist already and only get settings.
	// Their settings have a Text and no Value: the node parses them.
	Contexts []Device

	at yamlfile.Mark
}

// Listeners are the addresses of a node.
type Listeners struct {
	Links, API string
	// HTTP is the plain-HTTP listener: none when empty, a free port when AutoPort.
	HTTP string
}

// AutoPort asks for a free port on 127.0.0.1.
const AutoPort = "auto"

// Device is a device of a node.
type Device struct {
	Path     model.Path
	Kind     string
	Label    string
	Position model.Location
	Settings []Setting

	at yamlfile.Mark
}

// Setting is one setting, as text and as a parsed value.
type Setting struct {
	Name, Text string
	Value      model.Value

	at, value yamlfile.Mark
}

// Link connects two nodes. The consumer mounts the provider's export at Mount. Also lists further
// exports and mounts.
type Link struct {
	Provider, Consumer string
	// ConsumerDials says who opens the connections; the provider does when false.
	ConsumerDials bool
	Export        Export
	Mount         model.Path
	Pace          Pace
	Events        string // as in Part
	Also          []Part
	// Beat is the minimum heartbeat interval; 0 for the nodes' default.
	Beat time.Duration
	// Self confirms that a link from a node to itself is intended.
	Self bool

	at linkMarks
}

// Part is one export of the provider and its mount at the consumer.
type Part struct {
	Name   string // unique within the link; empty for the link's main part
	Export Export
	Mount  model.Path
	Pace   Pace
	Events string // the mount's minimum severity of copied events; empty for the default

	at, mount yamlfile.Mark
}

// Pace is a mount's update rate while nobody watches its values.
type Pace struct {
	Interval string // live when the file names none
	Deadband float64
}

// Parts returns all parts of a link, the main part first.
func (l *Link) Parts() []Part {
	return append([]Part{{Export: l.Export, Mount: l.Mount, Pace: l.Pace, Events: l.Events, at: l.at.link, mount: l.at.mount}}, l.Also...)
}

// Context returns the name of a part's export or mount at one end of its link.
func (p *Part) Context(end End) string {
	if p.Name == "" {
		return end.Link
	}
	return end.Link + "-" + p.Name
}

type linkMarks struct{ link, provider, consumer, mount yamlfile.Mark }

// Dialer is the node that opens the connections.
func (l *Link) Dialer() string {
	if l.ConsumerDials {
		return l.Consumer
	}
	return l.Provider
}

// Listener is the node that is dialled.
func (l *Link) Listener() string {
	if l.ConsumerDials {
		return l.Provider
	}
	return l.Consumer
}

// Export is what a provider lets a consumer see and do.
type Export struct {
	Paths       []model.Pattern // everything when the file names none
	Right       model.Right     // view when the file names none
	Root        model.Path
	Kinds       []string // if not empty, only these kinds
	ExceptKinds []string
	Secrets     bool
	People      bool
	Related     model.Value // none if the file does not say
}

// User is a user at a node. For one whose Home is another node, the rules can only narrow what the
// link allows.
type User struct {
	Node  string
	Name  string
	Home  string // the node where the person logs in; empty when that is Node
	Rules []access.Rule

	at yamlfile.Mark
}

// Foreign reports whether the user logs in at another node.
func (u *User) Foreign() bool { return u.Home != "" }

// Context is the name of the user's context below /users.
func (u *User) Context() string {
	if u.Foreign() {
		return u.Name + "-at-" + u.Home // a path segment cannot contain @
	}
	return u.Name
}

// String is "alice", or "alice@hq" for a foreign one.
func (u *User) String() string {
	if u.Foreign() {
		return u.Name + "@" + u.Home
	}
	return u.Name
}

// Node finds a node by its name.
func (t *Topology) Node(name string) (*Node, bool) {
	i := slices.IndexFunc(t.Nodes, func(n Node) bool { return n.Name == name })
	if i < 0 {
		return nil, false
	}
	return &t.Nodes[i], true
}

// Names are the names of all nodes in the order of the file.
func (t *Topology) Names() []string {
	names := make([]string, len(t.Nodes))
	for i := range t.Nodes {
		names[i] = t.Nodes[i].Name
	}
	return names
}

// End is one end of a link: a node, and the link's name there.
type End struct{ Node, Link string }

// Ends returns both ends of a link. Each end names the link after its peer. If two nodes provide
// for each other, or one for itself, the peer's role is appended to keep the names unique.
func (t *Topology) Ends(l *Link) (provider, consumer End) {
	provider = End{l.Provider, l.Consumer}
	consumer = End{l.Consumer, l.Provider}
	for i := range t.Links {
		if other := &t.Links[i]; other.Provider == l.Consumer && other.Consumer == l.Provider {
			provider.Link += "-consumer"
			consumer.Link += "-provider"
			break
		}
	}
	return provider, consumer
}
