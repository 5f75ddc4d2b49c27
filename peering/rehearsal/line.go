package rehearsal

import (
	"context"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"banyan/model"
)

// Line injects faults into all current and future connections of one link.
type Line struct {
	active  atomic.Pointer[Effects] // faults being injected now; nil for none
	running atomic.Bool

	mu      sync.Mutex // guards all below
	conns   map[*Conn]struct{}
	changed chan struct{} // closed when active changes
	random  *rand.Rand
}

// NewLine returns a Line without faults.
func NewLine() *Line {
	return &Line{conns: make(map[*Conn]struct{}), changed: make(chan struct{})}
}

// Run applies a plan until it finishes or ctx ends, and then clears all faults. It calls changed on
// each change. Only one plan can run at a time.
func (l *Line) Run(ctx context.Context, plan Plan, changed func(Effects)) error {
	if !l.running.CompareAndSwap(false, true) {
		return model.Errorf(model.KindExists, "a rehearsal is already running on this link")
	}
	defer l.running.Store(false)
	defer l.setEffects(Effects{})
	l.mu.Lock()
	l.random = rand.New(rand.NewPCG(plan.Seed, 0))
	for c := range l.conns {
		c.seed(l.random)
	}
	l.mu.Unlock()
	began := time.Now()
	was := Effects{}
	first := true
	for {
		since := time.Since(began)
		if since >= plan.For {
			return nil
		}
		e, next := plan.At(since)
		if e != was || first {
			l.setEffects(e)
			changed(e)
			was, first = e, false
		}
		timer := time.NewTimer(next)
		select {
		case <-timer.C:
		case <-ctx.Done():
			timer.Stop()
			return ctx.Err()
		}
	}
}

// setEffects replaces the active faults and wakes all waiters.
func (l *Line) setEffects(e Effects) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if e.none() {
		l.active.Store(nil)
	} else {
		l.active.Store(&e)
	}
	close(l.changed)
	l.changed = make(chan struct{})
	if e.Cut {
		for c := range l.conns {
			c.reset()
		}
		clear(l.conns)
	}
}

// effects returns the active faults (nil for none), and a channel that is closed when they change.
func (l *Line) effects() (*Effects, <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.active.Load(), l.changed
}

// Dial waits for the delay injected into a new connection, and fails if connections are refused or
// blocked.
func (l *Line) Dial(ctx context.Context) error {
	for {
		e, changed := l.effects()
		switch {
		case e == nil:
			return nil
		case e.refuses():
			return &model.Error{Kind: model.KindUnavailable, Detail: "connection refused because of a rehearsed outage on this link", Remedy: endRemedy}
		}
		var answered <-chan time.Time
		if !e.silent() {
			if e.Delay == 0 {
				return nil
			}
			timer := time.NewTimer(2 * e.Delay)
			defer timer.Stop() //nolint:gocritic // effects change a few times at most while somebody dials
			answered = timer.C
		}
		select {
		case <-answered:
			return nil
		case <-changed:
		case <-ctx.Done():
			return &model.Error{Kind: model.KindUnavailable, Detail: "connection timed out because of a rehearsed outage on this link", Remedy: endRemedy}
		}
	}
}

const endRemedy = "it ends by itself; to end it now, call end_rehearsal of the link"

// maxConns is the connection count above which locally closed connections are reset instead of
// lingering.
const maxConns = 64

// add registers a connection. It returns false if connections are being refused.
func (l *Line) add(c *Conn) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if e := l.active.Load(); e != nil && e.refuses() {
		return false
	}
	if l.random != nil {
		c.seed(l.random)
	}
	if len(l.conns) >= maxConns {
		for old := range l.conns {
			if old.isClosed() {
				old.reset()
				delete(l.conns, old)
			}
		}
	}
	l.conns[c] = struct{}{}
	return true
}

func (l *Line) drop(c *Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.conns, c)
}

// Lines holds the Line of each link of a node, by name.
type Lines struct {
	mu    sync.Mutex // guards lines
	lines map[string]*Line
}

// Line returns a link's Line, creating it on first use.
func (s *Lines) Line(link string) *Line {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.lines == nil {
		s.lines = make(map[string]*Line)
	}
	if s.lines[link] == nil {
		s.lines[link] = NewLine()
	}
	return s.lines[link]
}

// Forget drops the Lines of removed links, unless they are still in use.
func (s *Lines) Forget(exists func(link string) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, l := range s.lines {
		l.mu.Lock()
		idle := len(l.conns) == 0 && !l.running.Load()
		l.mu.Unlock()
		if idle && !exists(name) {
			delete(s.lines, name)
		}
	}
}

// Dial calls Dial on the link's Line.
func (s *Lines) Dial(ctx context.Context, link string) error { return s.Line(link).Dial(ctx) }

// Wrap wraps a connection whose link is not known yet. join assigns the link, and fails if its Line
// refuses connections.
func (s *Lines) Wrap(conn net.Conn) (wrapped net.Conn, join func(link string) error) {
	c := NewConn(conn)
	return c, func(link string) error { return c.Join(s.Line(link)) }
}
