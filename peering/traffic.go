package peering

import (
	"sync/atomic"
	"time"
)

// Traffic holds the totals of all links since the node started.
type Traffic struct {
	Received, Sent uint64        // bytes, before encryption
	WireReceived   uint64        // bytes on the wire, including TLS and its handshakes
	WireSent       uint64        // bytes sent on the wire, including TLS and its handshakes
	Withheld       uint64        // samples skipped because consumers asked for a lower rate
	Ups            uint64        // how often a link came up
	Failures       uint64        // lost connections and failed attempts
	Lag            time.Duration // latest heartbeat round-trip time of the slowest link
	Contexts       int           // mounted contexts
}

// traffic holds the live counters behind Traffic.
type traffic struct{ received, sent, withheld, ups, failures atomic.Uint64 }

// Traffic returns the totals so far.
func (h *Hub) Traffic() Traffic {
	t := Traffic{Received: h.traffic.received.Load(), Sent: h.traffic.sent.Load(), Ups: h.traffic.ups.Load(), Failures: h.traffic.failures.Load()}
	t.WireReceived, t.WireSent = h.meters.total()
	t.Withheld = h.traffic.withheld.Load()
	for _, r := range h.all() {
		status := r.link.statusNow()
		for i := range status.Feeds {
			if status.Feeds[i].State == StateUp {
				t.Lag = max(t.Lag, status.Feeds[i].Lag)
			}
		}
		t.Contexts += status.Contexts
	}
	return t
}

// Read counts received bytes.
func (c *peerConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.traffic.received.Add(uint64(n))
	c.keepalive.read.Store(int64(c.keepalive.now()))
	return n, err
}

// Write counts sent bytes.
func (c *peerConn) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	c.traffic.sent.Add(uint64(n))
	c.keepalive.written.Store(int64(c.keepalive.now()))
	return n, err
}
