package doorstep

import (
	"math/rand/v2"
	"net"
	"net/netip"
	"sync"
	"time"

	"banyan/fault"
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
type Bench struct{ place chan struct{} }

// NewBench returns a free handshake slot.
func NewBench() *Bench { return &Bench{place: make(chan struct{}, 1)} }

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

	// StrayProxyHeader may be set before the first Accept. It is told of a connection that begins with a
	// header of the PROXY protocol, which then gets UnexpectedProxyHeader as its answer and is closed.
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

func (l *Listener) limit(raw net.Conn) *Conn {
	source := Source(raw.RemoteAddr())
	return &Conn{
		Conn: raw, listener: l, source: source, crowd: source, since: time.Now(), left: l.cfg.Bytes,
		gone: make(chan struct{}), in: make(chan struct{}),
	}
}

// admit counts a new connection as unauthenticated, and evicts another if there is no room.
func (l *Listener) admit(c *Conn) {
	if victim := l.enter(c); victim != nil {
		_ = victim.Close()
	}
}

// enter registers an unauthenticated connection and returns the one to evict for it, if any.
func (l *Listener) enter(c *Conn) (victim *Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	victim = l.chooseVictim(c.crowd)
	if victim != nil && fault.Planted(fault.StrangersInFront) {
		l.stats.Crowded++
		c.timer = time.AfterFunc(0, func() { _ = c.Close() })
		return nil
	}

	l.join(c, victim)
	c.timer = time.AfterFunc(c.Left(), c.closeIfPending)
	return victim
}

// chooseVictim returns the connection that must make room for one more of a source, or nil. l.mu
// must be held.
func (l *Listener) chooseVictim(source string) *Conn {
	crowd := l.pendingBySource[source]
	switch {
	case len(crowd) >= l.cfg.OfSource:
	case l.count >= l.cfg.Room:
		most := len(crowd) + 1                 // including the new connection
		for _, of := range l.pendingBySource { // at most Room sources, and only during a flood
			if len(of) > most {
				most, crowd = len(of), of
			}
		}
		if len(crowd) == 0 {
			crowd = l.randomSource()
		}
	default:
		return nil
	}
	return crowd[rand.IntN(len(crowd))]
}

// join counts c as unauthenticated, in place of victim if that is not nil. l.mu must be held.
func (l *Listener) join(c, victim *Conn) {
	if victim != nil {
		l.stats.Crowded++
		l.leave(victim)
	}
	l.pendingBySource[c.crowd] = append(l.pendingBySource[c.crowd], c)
	l.count++
	c.pending = true
}

// forget stops counting and timing c. l.mu must be held.
func (l *Listener) forget(c *Conn) {
	l.leave(c)
	if c.counted {
		c.counted = false
		l.stats.Inside--
	}
	c.timer.Stop()
}

// randomSource returns the connections of a random source. It is used when every source has just one.
func (l *Listener) randomSource() []*Conn {
	skip := rand.IntN(len(l.pendingBySource))
	for _, of := range l.pendingBySource {
		if skip == 0 {
			return of
		}
		skip--
	}
	return nil
}

// leave stops counting c as unauthenticated. l.mu must be held.
func (l *Listener) leave(c *Conn) {
	if !c.pending {
		return
	}
	c.pending = false
	l.count--
	crowd := l.pendingBySource[c.crowd]
	for i, other := range crowd {
		if other == c {
			crowd[i] = crowd[len(crowd)-1]
			crowd[len(crowd)-1] = nil
			crowd = crowd[:len(crowd)-1]
			break
		}
	}
	if len(crowd) == 0 {
		delete(l.pendingBySource, c.crowd)
	} else {
		l.pendingBySource[c.crowd] = crowd
	}
}

// Stats returns the current statistics.
func (l *Listener) Stats() Stats {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.stats
	now.Standing = l.count
	return now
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
