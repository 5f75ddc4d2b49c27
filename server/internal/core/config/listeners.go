package config

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"syscall"

	"banyan/internal/net/connlimit"
	"banyan/model"
	"banyan/pki"
)

// Door describes one of a node's network listeners. Every listener must be listed in Doors: a test
// scans the source for any that is not, and the certificate test matrix is built from the list.
type Door struct {
	Name    string // its metrics label; its setting is listeners.NAME
	For     string // what it serves, for error messages
	Address func(*Listeners) string
	// Protocols are the ALPN protocols that it accepts.
	Protocols []string
	// Class is the certificate class that clients must present, or ClassNone if they authenticate
	// with a token instead.
	Class pki.Class
}

// Listener names.
const (
	DoorAPI   = "api"
	DoorLinks = "links"
)

// DoorHTTP names the optional plain-HTTP listener. It is not in Doors: it cannot be reached from the
// network and has no certificates.
const DoorHTTP = "http"

// DoorStatus names the optional listener for status pages. It is not in Doors either: it has no
// certificates and authenticates nobody.
const DoorStatus = "status"

// CheckLoopback refuses an address for plain HTTP that other machines could reach. A name, even
// localhost, is refused too, because it could resolve to anything.
func CheckLoopback(address string) error {
	if at, err := netip.ParseAddrPort(address); address != "" && (err != nil || !at.Addr().IsLoopback()) {
		return &model.Error{
			Kind: model.KindInvalid, Detail: fmt.Sprintf("listeners.http is %q, but plain HTTP is served on a loopback address only", address),
			Remedy: "use an address like 127.0.0.1:8080; other machines connect to listeners.api, or to a reverse proxy on this one",
		}
	}
	return nil
}

// LinkProtocols are the ALPN protocols of links, which the API's listener may accept too.
var LinkProtocols = []string{pki.ProtocolConsumer, pki.ProtocolProvider, pki.ProtocolJoin}

// Doors lists all of a node's network listeners.
var Doors = []Door{
	{Name: DoorAPI, For: "the API", Address: func(l *Listeners) string { return l.API }, Protocols: pki.APIProtocols, Class: pki.ClassNone},
	{
		Name: DoorLinks, For: "links", Address: func(l *Listeners) string { return l.Links },
		Protocols: LinkProtocols, Class: pki.ClassLink,
	},
}

// OpenDoors holds a node's open listeners, by name.
type OpenDoors map[string]*connlimit.Listener

// listenTCP is the default for Config.Listen.
func listenTCP(address string) (net.Listener, error) { return net.Listen("tcp", address) }

// Open opens all listeners.
func (all OpenDoors) Open(cfg *Config) error {
	listeners, err := Listen(cfg)
	all.Guard(cfg, listeners)
	return err
}

// Listen opens the sockets of a node, by name. After an error it returns those that it has opened.
func Listen(cfg *Config) (map[string]net.Listener, error) {
	listeners := map[string]net.Listener{}
	for _, d := range Doors {
		if d.Name == DoorLinks && cfg.Listeners.OnePort() {
			listeners[d.Name] = &servedElsewhere{address: listeners[DoorAPI].Addr(), closed: make(chan struct{})}
			continue
		}

		address := d.Address(&cfg.Listeners)
		l, err := cfg.Listen(address)
		if err != nil {
			return listeners, CannotListen(d.For, "listeners."+d.Name, address, err)
		}
		listeners[d.Name] = withProxyProtocol(cfg, d.Name, l)
	}
	if address := cfg.Listeners.HTTP; address != "" {
		l, err := cfg.Listen(address)
		if err != nil {
			return listeners, CannotListen("plain HTTP", "listeners."+DoorHTTP, address, err)
		}
		listeners[DoorHTTP] = l
	}
	if address := cfg.Listeners.Status; address != "" {
		l, err := cfg.Listen(address)
		if err != nil {
			return listeners, CannotListen("status pages", "listeners."+DoorStatus, address, err)
		}
		listeners[DoorStatus] = l
	}
	return listeners, nil
}

// Guard puts the limits for unauthenticated connections in front of listeners.
func (all OpenDoors) Guard(cfg *Config, listeners map[string]net.Listener) {
	bench := connlimit.NewBench()
	for name, l := range listeners {
		limits := connlimit.Config{Bench: bench}
		switch name {
		case DoorAPI, DoorHTTP:
			limits.Most = cfg.Ceilings.Connections
		case DoorStatus:
			limits.Bench = nil // its visitors must not delay the handshakes of users and links
			// A burst of visitors comes from one proxy, and none of them ever authenticates.
			limits.Room, limits.Bytes = 1024, 32<<10
		case DoorLinks:
			// Slightly longer than pki's handshake timeout, so that pki fires first and logs the
			// reason.
			limits.Within = pki.HandshakeTimeout + pki.HandshakeTimeout/20
		}
		all[name] = connlimit.New(l, limits)
		all[name].StrayProxyHeader = logStrayProxyHeader(cfg, name)
	}
}

// Close closes all listeners.
func (all OpenDoors) Close() error {
	var problems []error
	for _, l := range all {
		if err := l.Close(); err != nil && !errors.Is(err, net.ErrClosed) {
			problems = append(problems, err)
		}
	}
	return errors.Join(problems...)
}

// Address returns a listener's address as HOST:PORT.
func (all OpenDoors) Address(name string) string { return all[name].Addr().String() }

// CannotListen returns the error for a listener that could not be opened, with a hint if its port
// is in use.
func CannotListen(what, setting, address string, err error) error {
	cannot := model.Error{Kind: model.KindUnavailable, Detail: "cannot listen for " + what + " on " + address, Err: err}
	if errors.Is(err, syscall.EADDRINUSE) {
		cannot.Detail += ", which another program uses"
		cannot.Remedy = "stop that program, or give " + setting + " another port in the node's configuration file"
	}
	return &cannot
}
