package connlimit

import (
	"bytes"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"banyan/internal/fault"
)

// Conn is a connection, below TLS, that is limited in bytes and time until LetIn marks it as
// authenticated. At the byte limit, reads block rather than fail, because a valid client may send
// more data right after its credentials. At the time limit, the connection is closed.
type Conn struct {
	net.Conn
	listener      *Listener
	source        string
	since         time.Time
	timer         *time.Timer
	authDone      chan struct{} // closed by LetIn
	authenticated atomic.Bool
	closed        chan struct{} // closed by Close
	once          sync.Once     // closes the channel above
	outer         *Conn         // the connection that carries this one, if it was adopted

	// Guarded by the listener's mutex.
	pending, counted bool   // counted as unauthenticated, or as authenticated
	countedAs        string // the source that it is counted against
	holds            int    // calls of Hold that have not been released

	// Used only by the reader.
	bytesLeft int           // bytes that may still be read before LetIn
	unread    *bytes.Buffer // read ahead by peekProtocols; nil if there is nothing

	wrote   atomic.Bool // the first response has been written
	hasSlot atomic.Bool // it holds the handshake slot (see Bench)

	mu              sync.Mutex    // guards the fields below
	deadline        time.Time     // read deadline
	deadlineChanged chan struct{} // closed when the deadline changes
}

// LetIn marks the connection as authenticated and lifts its limits. It returns false, and leaves
// the limits in place, if the maximum number of authenticated connections is reached.
func (c *Conn) LetIn() bool {
	if c.authenticated.Load() {
		return true
	}
	l := c.listener
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case c.counted:
		return true
	case !c.pending:
		return false // it has just been evicted or closed
	case l.cfg.Most > 0 && l.stats.Inside >= l.cfg.Most:
		l.stats.Full++
		return false
	}
	l.removePending(c)
	l.stats.Inside++
	c.counted = true
	c.timer.Stop()
	c.liftByteLimit()
	return true
}

// liftByteLimit ends the limit on bytes, also for the connection that carries this one.
func (c *Conn) liftByteLimit() {
	if c.authenticated.CompareAndSwap(false, true) {
		close(c.authDone)
	}
	c.releaseSlot() // its first response may take long, as when it waits for the disk
	if c.outer != nil {
		c.outer.liftByteLimit()
	}
}

// afterHold is the time left to send a response once the time limit has passed during a Hold.
const afterHold = 2 * time.Second

// Hold suspends the time limit until release is called, while the server itself keeps the client
// waiting. The connection is still counted and may be evicted. Once the limit has passed, Hold does
// nothing, so that a client cannot stay by overlapping its requests.
func (c *Conn) Hold() (release func()) {
	l := c.listener
	l.mu.Lock()
	defer l.mu.Unlock()
	if c.Left() <= 0 {
		return func() {}
	}
	c.holds++
	c.timer.Stop()

	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		c.holds--
		if c.holds == 0 && c.pending {
			c.timer.Reset(max(c.Left(), afterHold))
		}
	}
}

// Inside reports whether the connection is authenticated.
func (c *Conn) Inside() bool { return c.authenticated.Load() }

// Left returns the time remaining to authenticate.
func (c *Conn) Left() time.Duration { return c.listener.cfg.Within - time.Since(c.since) }

// Gone returns a channel that is closed when the connection is.
func (c *Conn) Gone() <-chan struct{} { return c.closed }

// Source returns the Source of the remote address.
func (c *Conn) Source() string { return c.source }

// closeIfPending closes the connection if it has not authenticated in time.
func (c *Conn) closeIfPending() {
	c.listener.mu.Lock()
	expired := c.pending && !fault.Planted(fault.StrangersStay)
	if expired {
		c.listener.stats.Late++
		c.listener.removePending(c)
	}
	c.listener.mu.Unlock()
	if expired {
		_ = c.Close()
	}
}

// Close closes the connection and releases its place in the listener's limits.
func (c *Conn) Close() error {
	c.once.Do(func() {
		close(c.closed)
		c.releaseSlot()
		l := c.listener
		l.mu.Lock()
		defer l.mu.Unlock()
		l.forget(c)
	})
	return c.Conn.Close()
}

// Read implements net.Conn. Until the first write, it acquires the handshake slot before returning
// data, so that only one handshake is computed at a time.
func (c *Conn) Read(p []byte) (n int, err error) {
	if c.authenticated.Load() && c.unread == nil {
		return c.Conn.Read(p)
	}
	c.releaseSlot()
	if c.unread != nil {
		n = takeFrom(&c.unread, p)
	} else {
		n, err = c.readLimited(p)
	}
	if n > 0 && !c.wrote.Load() && !c.authenticated.Load() {
		c.acquireSlot()
	}
	return n, err
}

// readLimited reads within the limit on bytes. At the limit, it waits for LetIn.
func (c *Conn) readLimited(p []byte) (int, error) {
	if c.bytesLeft <= 0 {
		if err := c.awaitAuthentication(); err != nil {
			return 0, err
		}
		return c.Conn.Read(p)
	}

	l := c.listener
	first := c.bytesLeft == l.cfg.Bytes && c.outer == nil
	n, err := c.Conn.Read(p[:min(len(p), c.bytesLeft)])
	c.bytesLeft -= n
	if first && l.StrayProxyHeader != nil && beginsWithProxyHeader(p[:n]) {
		l.StrayProxyHeader(c.RemoteAddr())
		answerAndLinger(c.Conn, UnexpectedProxyHeader)
		_ = c.Close()
		return 0, errProxyHeader
	}
	return n, err
}

// Write implements net.Conn. The first write releases the handshake slot.
func (c *Conn) Write(p []byte) (int, error) {
	if !c.wrote.Load() {
		c.wrote.Store(true)
		c.releaseSlot()
	}
	return c.Conn.Write(p)
}

// acquireSlot waits for the handshake slot.
func (c *Conn) acquireSlot() {
	select {
	case c.listener.cfg.Bench.slot <- struct{}{}:
		c.hasSlot.Store(true)
	case <-c.closed:
	}
	select {
	case <-c.closed: // Close has already tried to release the slot
		c.releaseSlot()
	default:
	}
}

// releaseSlot releases the handshake slot.
func (c *Conn) releaseSlot() {
	if c.hasSlot.CompareAndSwap(true, false) {
		<-c.listener.cfg.Bench.slot
	}
}

// awaitAuthentication blocks until LetIn. Like a read, it fails when the connection closes or the
// read deadline passes.
func (c *Conn) awaitAuthentication() error {
	for {
		c.mu.Lock()
		if c.deadlineChanged == nil {
			c.deadlineChanged = make(chan struct{})
		}
		changed, deadline := c.deadlineChanged, c.deadline
		c.mu.Unlock()
		var timeout <-chan time.Time
		if !deadline.IsZero() {
			timer := time.NewTimer(time.Until(deadline))
			defer timer.Stop()
			timeout = timer.C
		}
		select {
		case <-c.authDone:
			return nil
		case <-c.closed:
			return net.ErrClosed
		case <-timeout:
			return os.ErrDeadlineExceeded
		case <-changed:
		}
	}
}

// SetDeadline implements net.Conn.
func (c *Conn) SetDeadline(t time.Time) error {
	c.recordDeadline(t)
	return c.Conn.SetDeadline(t)
}

// SetReadDeadline implements net.Conn.
func (c *Conn) SetReadDeadline(t time.Time) error {
	c.recordDeadline(t)
	return c.Conn.SetReadDeadline(t)
}

// recordDeadline stores the read deadline, and wakes awaitAuthentication so that it applies it.
func (c *Conn) recordDeadline(t time.Time) {
	if c.authenticated.Load() {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.deadline = t
	if c.deadlineChanged != nil {
		close(c.deadlineChanged)
		c.deadlineChanged = nil
	}
}
