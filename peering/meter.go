package peering

import (
	"net"
	"sync"
	"sync/atomic"
)

// Meter counts the bytes on a link's connections, including TLS and its handshakes but not TCP/IP
// headers. It outlives the connections.
type Meter struct{ received, sent atomic.Uint64 }

// Read returns the bytes received and sent so far.
func (m *Meter) Read() (received, sent uint64) { return m.received.Load(), m.sent.Load() }

// meters holds each link's Meter, by name.
type meters struct {
	mu  sync.Mutex // guards all
	all map[string]*Meter
}

// forLink returns a link's meter, which lasts as long as the hub.
func (m *meters) forLink(link string) *Meter {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.all == nil {
		m.all = make(map[string]*Meter)
	}
	if m.all[link] == nil {
		m.all[link] = &Meter{}
	}
	return m.all[link]
}

func (m *meters) total() (received, sent uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, meter := range m.all {
		in, out := meter.Read()
		received, sent = received+in, sent+out
	}
	return received, sent
}

// Carried returns the bytes received and sent over a link since the node started.
func (h *Hub) Carried(link string) (received, sent uint64) { return h.meters.forLink(link).Read() }

// meteredConn counts a connection's bytes, starting before its link is known.
type meteredConn struct {
	net.Conn

	mu             sync.Mutex // guards all below
	to             *Meter     // nil until the link is known
	received, sent uint64     // counted before the link was known
}

// Read counts received bytes.
func (c *meteredConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.count(n, 0)
	return n, err
}

// Write counts sent bytes.
func (c *meteredConn) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	c.count(0, n)
	return n, err
}

func (c *meteredConn) count(received, sent int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.to == nil {
		c.received, c.sent = c.received+uint64(received), c.sent+uint64(sent)
		return
	}
	c.to.received.Add(uint64(received))
	c.to.sent.Add(uint64(sent))
}

// attach assigns the connection, and its counts so far, to a link's meter.
func (c *meteredConn) attach(to *Meter) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.to != nil {
		return
	}
	c.to = to
	to.received.Add(c.received)
	to.sent.Add(c.sent)
}
