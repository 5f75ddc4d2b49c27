package syslog

import (
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// Limits of connections.
const (
	maxConnections = 1000
	maxPerSource   = 100 // maximum connections per IPv4 address or IPv6 /64
	idleAfter      = 10 * time.Minute
)

// session is an accepted connection.
type session struct {
	net.Conn
	source    string
	idleSince atomic.Int64 // start of the current read, in Unix nanoseconds; 0 while messages are processed
}

// connections tracks and limits open connections. An idle connection is normally left open, because its
// sender would find out only by losing its next message; TCP keep-alive detects dead hosts. At the
// limit, a connection that has been idle for idleAfter makes way for a new one. Otherwise the new
// one is refused.
type connections struct {
	mu        sync.Mutex // guards the rest
	open      map[*session]bool
	perSource map[string]int
}

// add registers a connection, or returns nil if a limit is reached.
func (p *connections) add(source string, conn net.Conn) *session {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.open == nil {
		p.open, p.perSource = map[*session]bool{}, map[string]int{}
	}
	if sourceFull := p.perSource[source] >= maxPerSource; sourceFull || len(p.open) >= maxConnections {
		idle := p.idlest(source, sourceFull)
		if idle == nil {
			return nil
		}
		p.remove(idle)
		_ = idle.SetReadDeadline(time.Unix(1, 0)) // its read fails, and its goroutine cleans up
	}
	s := &session{Conn: conn, source: source}
	p.open[s] = true
	p.perSource[source]++
	return s
}

// idlest returns the connection that has been idle for longest, if that is at least idleAfter. With
// sameSource it considers only the connections from source.
func (p *connections) idlest(source string, sameSource bool) *session {
	var idlest *session
	since := time.Now().Add(-idleAfter).UnixNano()
	for s := range p.open {
		eligible := !sameSource || s.source == source
		if quiet := s.idleSince.Load(); eligible && quiet > 0 && quiet < since {
			idlest, since = s, quiet
		}
	}
	return idlest
}

func (p *connections) leave(s *session) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.remove(s)
}

func (p *connections) remove(s *session) {
	if !p.open[s] {
		return // it was evicted
	}
	delete(p.open, s)
	p.perSource[s.source]--
	if p.perSource[s.source] == 0 {
		delete(p.perSource, s.source)
	}
}

func (p *connections) count() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.open)
}
