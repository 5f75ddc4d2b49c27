package client

import (
	"context"
	"slices"
	"time"
)

// Trunk returns the address of a device's network behind a router, or else the device's own.
func (a Address) Trunk() Address {
	a.MAC = ""
	return a
}

// admit waits until a request may be sent. The caller must call done when the request has ended, and
// say whether it went unanswered.
func (c *Conn) admit(ctx context.Context) (done func(silent bool), err error) {
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}

	j := jobOf(ctx)
	e := &entry{conn: c, class: j.class, admitted: make(chan struct{})}
	c.Socket.withQueue(c.Trunk(), func(q *queue) {
		q.tickets++
		e.ticket = j.nextTicket(ticket{time.Now(), q.tickets})
		q.waiting = append(q.waiting, e)
	})

	select {
	case <-e.admitted:
		return func(silent bool) {
			c.Socket.withQueue(c.Trunk(), func(q *queue) { q.finish(e, time.Now(), silent) })
		}, nil
	case <-ctx.Done():
		c.Socket.withQueue(c.Trunk(), func(q *queue) { q.remove(e) })
		return nil, ctx.Err()
	}
}

// commandWaits reports whether a command is queued for the device.
func (c *Conn) commandWaits() (waits bool) {
	c.Socket.withQueue(c.Trunk(), func(q *queue) {
		waits = slices.ContainsFunc(q.waiting, func(e *entry) bool { return e.class == Commanding && e.conn.MAC == c.MAC })
	})
	return waits
}

// withQueue changes a queue, and admits the requests that may then go.
func (s *Socket) withQueue(trunk Address, change func(*queue)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	q := s.queues[trunk]
	if q == nil {
		q = &queue{routed: trunk.Network != 0, silent: map[string]bool{}}
		s.queues[trunk] = q
	}
	change(q)

	now := time.Now()
	e, retry := q.next(now)
	for ; e != nil; e, retry = q.next(now) {
		close(e.admitted)
	}

	if q.timer != nil {
		q.timer.Stop()
	}
	if !retry.IsZero() {
		q.timer = time.AfterFunc(retry.Sub(now), func() { s.withQueue(trunk, func(*queue) {}) })
	}
	if !q.routed && len(q.waiting)+len(q.active) == 0 {
		delete(s.queues, trunk)
	}
}
