package failover

import (
	"context"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"banyan/internal/backoff"
)

// The TCP ports of listening devices belong to the member, so that they stay open through an
// election. Followers open the ports that the leader has open, and forward their connections.
//
// Members on one machine compete for a port. That resolves itself: a leader that cannot open a port
// does not report it, so the follower that holds it closes it, and the device's next attempt succeeds.

const (
	portPrefix = "port " // before the address, in the name of a listener
	portsEvery = 500 * time.Millisecond
	// claimTimeout is how long a new leader keeps a port open that none of its devices has asked for.
	claimTimeout = 30 * time.Second
)

// ports are the open ports of devices.
type ports struct {
	mu      sync.Mutex              // guards sockets and serve
	sockets map[string]net.Listener // by the address as the device has it
	// serve starts to accept connections. It is nil once the member stops.
	serve func(address string, socket net.Listener)
}

func (p *ports) addresses() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Collect(maps.Keys(p.sockets))
}

// openPort opens a port unless it is open already. The caller holds ports.mu, as for closePort.
func (g *Group) openPort(address string) (net.Listener, error) {
	p := &g.ports
	if p.serve == nil {
		return nil, net.ErrClosed
	}
	if p.sockets[address] == nil {
		socket, err := g.cfg.Listen(address)
		if err != nil {
			return nil, err
		}
		p.sockets[address] = socket
		p.serve(address, socket)
	}
	return p.sockets[address], nil
}

func (g *Group) closePort(address string) {
	if socket := g.ports.sockets[address]; socket != nil {
		_ = socket.Close()
		delete(g.ports.sockets, address)
	}
}

// setPorts opens the wanted ports and closes the others, except those of this member's devices. It
// returns why some could not be opened.
func (g *Group) setPorts(wanted []string) map[string]error {
	g.ports.mu.Lock()
	defer g.ports.mu.Unlock()
	t := g.term.Load()
	for address := range g.ports.sockets {
		if !slices.Contains(wanted, address) && (t == nil || t.listener(portPrefix+address) == nil) {
			g.closePort(address)
		}
	}
	failed := map[string]error{}
	for _, address := range wanted {
		if _, err := g.openPort(address); err != nil {
			failed[address] = err
		}
	}
	return failed
}

// mirrorPorts keeps the same ports open on a follower as on the leader until ctx ends, and then
// closes them.
func (g *Group) mirrorPorts(ctx context.Context) {
	var failed map[string]error
	for followed := time.Now(); backoff.Sleep(ctx, portsEvery); {
		if t := g.term.Load(); t != nil && t.isServing() {
			if time.Since(followed) > claimTimeout {
				g.setPorts(nil)
			}
			continue
		}
		followed = time.Now()
		leader := g.leader()
		if leader == nil || leader.id() == g.id {
			continue
		}
		if r, err := g.reporters.ask(ctx, g.network, leader); err == nil && r.Leader {
			known := failed
			failed = g.setPorts(r.Ports)
			for address, err := range failed {
				if known[address] == nil {
					g.log.Warn("this member cannot listen for a device; senders must use another one", "address", address, "error", err)
				}
			}
		}
	}
	g.ports.mu.Lock()
	defer g.ports.mu.Unlock()
	g.ports.serve = nil
	for address := range g.ports.sockets {
		g.closePort(address)
	}
}

// Listen opens a TCP port for a device on every member. The listener gets the connections that any
// member accepts.
func (t *Term) Listen(address string) (net.Listener, error) {
	g := t.group
	g.ports.mu.Lock()
	defer g.ports.mu.Unlock()
	if t.listener(portPrefix+address) != nil {
		return nil, syscall.EADDRINUSE
	}
	socket, err := g.openPort(address)
	if err != nil {
		return nil, err
	}
	l := &portListener{handoff: newHandoff(socket.Addr()), term: t, address: address}
	t.ports.Store(address, l.handoff)
	g.changed.notify()
	return l, nil
}

// listener returns the node's or a device's listener of a name, or nil.
func (t *Term) listener(name string) *handoff {
	address, ofDevice := strings.CutPrefix(name, portPrefix)
	if !ofDevice {
		return t.listeners[name]
	}
	stored, _ := t.ports.Load(address)
	l, _ := stored.(*handoff)
	return l
}

type portListener struct {
	*handoff
	term    *Term
	address string
}

// Close closes the port as well, unless the whole node stops: the next leader will want it.
func (l *portListener) Close() error {
	g := l.term.group
	g.ports.mu.Lock()
	defer g.ports.mu.Unlock()
	if l.term.ports.CompareAndDelete(l.address, l.handoff) && !l.term.stopping() {
		g.closePort(l.address)
	}
	return l.handoff.Close()
}
