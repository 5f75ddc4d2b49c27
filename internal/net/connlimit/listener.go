package connlimit

import (
	"math/rand/v2"
	"net"
	"net/netip"
	"sync"
	"time"

	"banyan/internal/fault"
)

// Default time and byte limits of an unauthenticated connection.
const (
	Within = 10 * time.Second
	Bytes  = 64 << 10
)

// Config sets a listener's limits.
type Config struct {
	// Room is the maximum number of unauthenticated connections; default 256. At the limit, each
	// new connection evicts another. If it is too small, a flood evicts a distant peer before its
	// handshake ends. Each connection can use 128 KiB.
	Room int
	// OfSource is the maximum number of unauthenticated connections from one source: an IPv4
	// address or an IPv6 /64. The default is half of Room. It must allow for many nodes behind one
	// NAT reconnecting at once; evicted nodes retry.
	OfSource int
	// Most is the maximum number of authenticated connections; 0 means no limit.
	Most int
	// Within is the time allowed to authenticate; default 10 s.
	Within time.Duration
	// Bytes is how much is read from a connection before it authenticates; default 64 KiB. Further
	// data waits.
	Bytes int
	// Bench serializes handshakes; nil creates a new one. Listeners that share a Bench use at most
	// one CPU for handshakes between them.
	Bench *Bench
}

func (c *Config) validate() {
	if c.Room <= 0 {
		c.Room = 256
	}
	if c.OfSource <= 0 {
		c.OfSource = max(1, c.Room/2)
	}
	if c.Within <= 0 {
		c.Within = Within
	}
	if c.Bytes <= 0 {
		c.Bytes = Bytes
	}
	if c.Bench == nil {
		c.Bench = NewBench()
	}
}

// Bench is a slot that lets only one unauthenticated client's handshake be computed at a time. A
// handshake costs a thousand times more to answer than to request, so this limits a flood to one
// CPU and leaves the others for authenticated clients.
type Bench struct{ slot chan struct{} }

// NewBench returns a free handshake slot.
func NewBench() *Bench { return &Bench{slot: make(chan struct{}, 1)} }

// Stats holds a listener's current connection counts, and its totals since it was created.
type Stats struct {
	Standing int    // unauthenticated connections
	Inside   int    // authenticated connections
	Crowded  uint64 // evicted because Room or OfSource was reached
	Late     uint64 // closed for not authenticating in time
	Full     uint64 // authenticated, but refused because Most was reached
}

// Listener limits unauthenticated connections. It always accepts at once, so that idle clients
// cannot block others. When full, it evicts a random connection of the source that has the most. A
// client alone at its address is thus safe while any source has two connections, and in a
// distributed flood every client has the same chance.
type Listener struct {
	net.Listener
	cfg Config

	// StrayProxyHeader may be set before the first Accept. It is called for a connection that
	// unexpectedly begins with a PROXY protocol header. That connection is then answered with
	// UnexpectedProxyHeader and closed.
	StrayProxyHeader func(sender net.Addr)

	mu              sync.Mutex // guards the fields below
	pendingBySource map[string][]*Conn
	count           int
	stats           Stats
}

// New wraps l with the limits in cfg.
func New(l net.Listener, cfg Config) *Listener {
	cfg.validate()
	return &Listener{Listener: l, cfg: cfg, pendingBySource: make(map[string][]*Conn)}
}

// Accept returns the next connection, which is a *Conn.
func (l *Listener) Accept() (net.Conn, error) {
	raw, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	c := l.limit(raw)
	l.admit(c)
	return c, nil
}

// limit wraps raw in a Conn with this listener's limits. It does not count the connection yet.
func (l *Listener) limit(raw net.Conn) *Conn {
	source := Source(raw.RemoteAddr())
	return &Conn{
		Conn: raw, listener: l, source: source, countedAs: source, since: time.Now(), bytesLeft: l.cfg.Bytes,
		closed: make(chan struct{}), authDone: make(chan struct{}),
	}
}

// admit counts a new connection as unauthenticated, and evicts another if there is no room.
func (l *Listener) admit(c *Conn) {
	if victim := l.register(c); victim != nil {
		_ = victim.Close()
	}
}

// register counts an unauthenticated connection and returns the one to evict for it, if any.
func (l *Listener) register(c *Conn) (victim *Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	victim = l.chooseVictim(c.countedAs)
	if victim != nil && fault.Planted(fault.StrangersInFront) {
		l.stats.Crowded++
		c.timer = time.AfterFunc(0, func() { _ = c.Close() })
		return nil
	}

	l.addPending(c, victim)
	c.timer = time.AfterFunc(c.Left(), c.closeIfPending)
	return victim
}

// chooseVictim returns the connection that must make room for one more of a source, or nil. l.mu
// must be held.
func (l *Listener) chooseVictim(source string) *Conn {
	conns := l.pendingBySource[source]
	switch {
	case len(conns) >= l.cfg.OfSource:
	case l.count >= l.cfg.Room:
		largest := len(conns) + 1                  // including the new connection
		for _, others := range l.pendingBySource { // at most Room sources, and only during a flood
			if len(others) > largest {
				largest, conns = len(others), others
			}
		}
		if len(conns) == 0 {
			conns = l.randomSource()
		}
	default:
		return nil
	}
	return conns[rand.IntN(len(conns))]
}

// addPending counts c as unauthenticated, in place of victim if that is not nil. l.mu must be held.
func (l *Listener) addPending(c, victim *Conn) {
	if victim != nil {
		l.stats.Crowded++
		l.removePending(victim)
	}
	l.pendingBySource[c.countedAs] = append(l.pendingBySource[c.countedAs], c)
	l.count++
	c.pending = true
}

// forget stops counting and timing c. l.mu must be held.
func (l *Listener) forget(c *Conn) {
	l.removePending(c)
	if c.counted {
		c.counted = false
		l.stats.Inside--
	}
	c.timer.Stop()
}

// randomSource returns the connections of a random source. It is used when every source has just one.
func (l *Listener) randomSource() []*Conn {
	skip := rand.IntN(len(l.pendingBySource))
	for _, others := range l.pendingBySource {
		if skip == 0 {
			return others
		}
		skip--
	}
	return nil
}

// removePending stops counting c as unauthenticated. l.mu must be held.
func (l *Listener) removePending(c *Conn) {
	if !c.pending {
		return
	}
	c.pending = false
	l.count--
	conns := l.pendingBySource[c.countedAs]
	for i, other := range conns {
		if other == c {
			conns[i] = conns[len(conns)-1]
			conns[len(conns)-1] = nil
			conns = conns[:len(conns)-1]
			break
		}
	}
	if len(conns) == 0 {
		delete(l.pendingBySource, c.countedAs)
	} else {
		l.pendingBySource[c.countedAs] = conns
	}
}

// Stats returns the current statistics.
func (l *Listener) Stats() Stats {
	l.mu.Lock()
	defer l.mu.Unlock()
	stats := l.stats
	stats.Standing = l.count
	return stats
}

// Source returns the key by which an address is limited: the IP address, or for IPv6 its /64, which
// is typically one household or server. All non-IP addresses share one key.
func Source(address net.Addr) string {
	if address == nil {
		return ""
	}
	return SourceOf(address.String())
}

// SourceOf is Source for an address in the form HOST:PORT.
func SourceOf(address string) string {
	at, err := netip.ParseAddrPort(address)
	if err != nil {
		return ""
	}
	addr := at.Addr().Unmap().WithZone("")
	if addr.Is6() {
		if prefix, err := addr.Prefix(64); err == nil {
			return prefix.String()
		}
	}
	return addr.String()
}
