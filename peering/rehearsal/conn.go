package rehearsal

import (
	"errors"
	"math/rand/v2"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"banyan/model"
)

const (
	// maxBuffered limits the bytes buffered in one direction, like a socket's send buffer.
	maxBuffered = 256 << 10
	chunkBytes  = 16 << 10
)

// Conn is a connection subject to a Line's faults. It supports one reader and one writer at a time,
// which is how TLS uses it.
type Conn struct {
	net.Conn
	line    atomic.Pointer[Line]
	in, out direction
	closing sync.Once
	closed  chan struct{}
}

var _ net.Conn = (*Conn)(nil)

// NewConn wraps a connection that belongs to no Line yet.
func NewConn(conn net.Conn) *Conn {
	c := &Conn{Conn: conn, closed: make(chan struct{})}
	for _, h := range []*direction{&c.in, &c.out} {
		h.changed = make(chan struct{})
		h.shaper.random = rand.New(rand.NewPCG(1, 1))
	}
	return c
}

// Join attaches the connection to a Line. If the Line refuses connections, it is closed.
func (c *Conn) Join(l *Line) error {
	c.line.Store(l)
	if l.add(c) {
		return nil
	}
	c.reset()
	return &model.Error{Kind: model.KindUnavailable, Detail: "connection refused because of a rehearsed outage on this link", Remedy: endRemedy}
}

// seed reseeds the connection's jitter and loss from random.
func (c *Conn) seed(random *rand.Rand) {
	for _, h := range []*direction{&c.in, &c.out} {
		h.mu.Lock()
		h.shaper.random = rand.New(rand.NewPCG(random.Uint64(), random.Uint64()))
		h.mu.Unlock()
	}
}

// shaped reports whether any fault is active.
func (c *Conn) shaped() bool {
	l := c.line.Load()
	return l != nil && l.active.Load() != nil
}

// effects returns the active faults, and a channel that is closed when they change.
func (c *Conn) effects() (*Effects, <-chan struct{}) {
	if l := c.line.Load(); l != nil {
		return l.effects()
	}
	return nil, nil
}

// Read returns the bytes that are due.
func (c *Conn) Read(p []byte) (int, error) {
	for {
		if c.in.busy.Load() || c.shaped() {
			n, again, err := c.dequeue(p)
			if again {
				continue
			}
			return n, err
		}
		n, err := c.Conn.Read(p)
		if n == 0 || err != nil || !c.shaped() {
			return n, err
		}
		e, _ := c.effects() // fault injection began while Read was blocked
		c.in.mu.Lock()
		c.in.push(append([]byte(nil), p[:n]...), e)
		c.in.mu.Unlock()
	}
}

// dequeue reads from the queue. again means that the faults have ended and the queue is empty.
func (c *Conn) dequeue(p []byte) (n int, again bool, err error) {
	h := &c.in
	for {
		e, lineChanged := c.effects()
		blocked := e != nil && e.BlockIn
		h.mu.Lock()
		arrived, wait := h.first(e, blocked)
		switch {
		case arrived && h.queue[0].breaks:
			h.mu.Unlock()
			c.reset()
			return 0, false, errLost
		case arrived:
			n = copy(p, h.queue[0].data)
			h.buffered -= n
			if h.queue[0].data = h.queue[0].data[n:]; len(h.queue[0].data) == 0 {
				h.pop()
			}
			h.mu.Unlock()
			return n, false, nil
		case len(h.queue) == 0 && h.err != nil && !blocked:
			err = h.err
			h.mu.Unlock()
			return 0, false, err
		case len(h.queue) == 0 && !h.pumping && e == nil:
			h.busy.Store(false)
			h.mu.Unlock()
			return 0, true, nil
		case !h.pumping && h.err == nil:
			h.pumping = true
			h.busy.Store(true)
			go c.pumpIn()
		}
		changed, deadline := h.changed, h.deadline
		h.mu.Unlock()
		if err := c.wait(wait, deadline, changed, lineChanged); err != nil {
			return 0, false, err
		}
	}
}

var errLost = errors.New("connection lost to rehearsed packet loss")

// wait returns when something may have changed.
func (c *Conn) wait(d time.Duration, deadline time.Time, changed, lineChanged <-chan struct{}) error {
	var due, late <-chan time.Time
	if d > 0 {
		timer := time.NewTimer(d)
		defer timer.Stop()
		due = timer.C
	}
	if !deadline.IsZero() {
		left := time.Until(deadline)
		if left <= 0 {
			return os.ErrDeadlineExceeded
		}
		timer := time.NewTimer(left)
		defer timer.Stop()
		late = timer.C
	}
	select {
	case <-due:
	case <-changed:
	case <-lineChanged:
	case <-late:
		return os.ErrDeadlineExceeded
	case <-c.closed:
		return net.ErrClosed
	}
	return nil
}

// Write queues p for sending, and blocks while the buffer is full.
func (c *Conn) Write(p []byte) (int, error) {
	if !c.out.busy.Load() && !c.shaped() {
		return c.Conn.Write(p)
	}
	h := &c.out
	for sent := 0; ; {
		e, lineChanged := c.effects()
		h.mu.Lock()
		if h.err != nil {
			defer h.mu.Unlock()
			return sent, h.err
		}
		for sent < len(p) && h.buffered < maxBuffered {
			n := min(len(p)-sent, chunkBytes)
			h.push(append([]byte(nil), p[sent:sent+n]...), e)
			sent += n
		}
		if !h.pumping && len(h.queue) > 0 {
			h.pumping = true
			go c.pumpOut()
		}
		changed, deadline := h.changed, h.deadline
		h.mu.Unlock()
		if sent == len(p) {
			return sent, nil
		}
		if err := c.wait(0, deadline, changed, lineChanged); err != nil {
			return sent, err
		}
	}
}

// Close closes the local end. As on a real network, the peer notices only after all earlier data
// has arrived.
func (c *Conn) Close() error {
	c.closing.Do(func() { close(c.closed) })
	if !c.out.busy.Load() && !c.shaped() {
		return c.closeUnderlying()
	}
	_ = c.Conn.SetReadDeadline(time.Unix(1, 0)) // interrupt a Read that began before the faults
	if !c.out.busy.Load() {
		_ = c.Conn.SetWriteDeadline(time.Unix(1, 0))
	}
	go c.linger()
	return nil
}

// lingerTime is how long a closed connection may take to flush once the faults have ended.
const lingerTime = 5 * time.Second

// linger closes the underlying connection once the close could have reached the peer.
func (c *Conn) linger() {
	h := &c.out
	for {
		e, lineChanged := c.effects()
		h.mu.Lock()
		flushing, changed := h.pumping && h.err == nil, h.changed
		h.mu.Unlock()
		if !flushing && (e == nil || !e.BlockOut) {
			_ = c.closeUnderlying()
			return
		}
		if e == nil {
			_ = c.Conn.SetWriteDeadline(time.Now().Add(lingerTime))
		}
		pause(0, changed, lineChanged)
	}
}

// closeUnderlying closes the underlying connection.
func (c *Conn) closeUnderlying() error {
	if l := c.line.Load(); l != nil {
		l.drop(c)
	}
	return c.Conn.Close()
}

// reset breaks the connection at once for both ends. The caller may hold the Line's mutex.
func (c *Conn) reset() {
	c.closing.Do(func() { close(c.closed) })
	if tcp, is := c.Conn.(*net.TCPConn); is {
		_ = tcp.SetLinger(0)
	}
	_ = c.Conn.Close()
	for _, h := range []*direction{&c.in, &c.out} {
		h.mu.Lock()
		if h.err == nil {
			h.err = syscall.ECONNRESET
		}
		h.notify()
		h.mu.Unlock()
	}
}

// SetDeadline implements net.Conn.
func (c *Conn) SetDeadline(t time.Time) error {
	if err := c.SetReadDeadline(t); err != nil {
		return err
	}
	return c.SetWriteDeadline(t)
}

// SetReadDeadline implements net.Conn.
func (c *Conn) SetReadDeadline(t time.Time) error {
	c.in.setDeadline(t)
	return c.Conn.SetReadDeadline(t)
}

// SetWriteDeadline implements net.Conn. Data already queued is sent regardless of the deadline.
func (c *Conn) SetWriteDeadline(t time.Time) error {
	c.out.setDeadline(t)
	if !t.IsZero() && (c.out.busy.Load() || c.shaped()) {
		return nil
	}
	return c.Conn.SetWriteDeadline(t)
}

// isClosed reports whether the local end is closed.
func (c *Conn) isClosed() bool {
	select {
	case <-c.closed:
		return true
	default:
		return false
	}
}
