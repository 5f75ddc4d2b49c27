package rehearsal

import (
	"errors"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// direction is the queue of one direction of a connection.
type direction struct {
	busy atomic.Bool // the queue is in use, and must not be bypassed

	mu       sync.Mutex // guards all below
	shaper   shaper
	queue    []chunk
	buffered int
	pumping  bool
	err      error // returned once the queue is empty
	deadline time.Time
	changed  chan struct{} // closed on any change
}

type chunk struct {
	data   []byte
	due    time.Time
	breaks bool // break the connection instead of delivering this
}

// notify wakes everyone waiting for a change. The caller holds mu.
func (h *direction) notify() {
	close(h.changed)
	h.changed = make(chan struct{})
}

// push queues data that was sent just now. The caller holds mu.
func (h *direction) push(data []byte, e *Effects) {
	c := chunk{data: data}
	if e != nil {
		c.due, c.breaks = h.shaper.due(time.Now(), len(data), e)
	}
	h.queue = append(h.queue, c)
	h.buffered += len(data)
	h.busy.Store(true)
	h.notify()
}

// pop removes the first chunk. The caller holds mu.
func (h *direction) pop() {
	h.buffered -= len(h.queue[0].data)
	h.queue[0] = chunk{}
	h.queue = h.queue[1:]
	h.notify()
}

// first reports whether the first chunk is due, and otherwise how long to wait; 0 means until
// something changes. The caller holds mu.
func (h *direction) first(e *Effects, blocked bool) (arrived bool, wait time.Duration) {
	switch {
	case len(h.queue) == 0 || blocked:
		return false, 0
	case e == nil:
		return true, 0 // the faults have ended: deliver at once
	}
	wait = time.Until(h.queue[0].due)
	return wait <= 0, wait
}

func (h *direction) setDeadline(t time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.deadline = t
	h.notify()
}

// pumpIn reads ahead while faults are active, so that each byte's delay starts when it arrives.
func (c *Conn) pumpIn() {
	h := &c.in
	for {
		buffer := make([]byte, chunkBytes)
		n, err := c.Conn.Read(buffer)
		e, _ := c.effects()
		h.mu.Lock()
		if n > 0 {
			h.push(buffer[:n:n], e)
		}
		switch {
		case errors.Is(err, os.ErrDeadlineExceeded): // the reader checks its own deadline
			h.pumping = false
		case err != nil:
			h.err, h.pumping = err, false
		case e == nil:
			h.pumping = false
		}
		stopped := !h.pumping
		h.notify()
		full := h.buffered >= maxBuffered
		changed := h.changed
		h.mu.Unlock()
		for full && !stopped {
			if c.wait(0, time.Time{}, changed, nil) != nil {
				return
			}
			h.mu.Lock()
			full, changed = h.buffered >= maxBuffered, h.changed
			h.mu.Unlock()
		}
		if stopped {
			return
		}
	}
}

// pumpOut sends chunks as they fall due, until the queue is empty. A closed connection is flushed
// before the peer sees the close.
func (c *Conn) pumpOut() {
	h := &c.out
	for {
		e, lineChanged := c.effects()
		h.mu.Lock()
		arrived, wait := h.first(e, e != nil && e.BlockOut)
		if len(h.queue) == 0 || h.err != nil {
			h.queue = nil
			h.buffered = 0
			h.pumping = false
			h.busy.Store(false)
			h.notify()
			h.mu.Unlock()
			return
		}
		next, changed := h.queue[0], h.changed
		h.mu.Unlock()
		if !arrived {
			pause(wait, changed, lineChanged)
			continue
		}
		_, err := c.send(&next)
		h.mu.Lock()
		if err != nil {
			h.err = err
		}
		h.pop()
		h.mu.Unlock()
	}
}

// send writes a chunk, or breaks the connection if the chunk is marked so.
func (c *Conn) send(next *chunk) (int, error) {
	if next.breaks {
		c.reset()
		return 0, errLost
	}
	return c.Conn.Write(next.data)
}

// pause waits for a change or, if d is positive, for at most d.
func pause(d time.Duration, changed, lineChanged <-chan struct{}) {
	var due <-chan time.Time
	if d > 0 {
		timer := time.NewTimer(d)
		defer timer.Stop()
		due = timer.C
	}
	select {
	case <-due:
	case <-changed:
	case <-lineChanged:
	}
}
