package peering

import (
	"context"
	"slices"
	"sync"
	"time"

	"banyan/internal/backoff"
	"banyan/internal/fault"
	"banyan/model"
	"banyan/pki"
	"banyan/proto"
	"banyan/proto/linkv1"
)

// provide serves a connection that this node dialled, until it ends.
func (l *link) provide(ctx context.Context, conn *peerConn) error {
	l.mu.Lock()
	l.endReason = nil
	l.mu.Unlock()
	began := l.hub.now()
	l.adopt(conn)
	ticker := time.NewTicker(startTimeout)
	defer ticker.Stop()
	for {
		select {
		case <-conn.done:
			l.mu.Lock()
			defer l.mu.Unlock()
			return l.endReason
		case <-ctx.Done():
			return ctx.Err()
		case <-ticker.C:
		}
		if !l.uses(conn) && time.Duration(l.hub.now()-max(began, model.Time(conn.heard.Load()))) > 3*idleCheckInterval {
			_ = conn.Close()
			return model.Errorf(model.KindTimeout, "the consumer has no session on the connection")
		}
	}
}

// uses reports whether a session is on a connection.
func (l *link) uses(conn *peerConn) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.ContainsFunc(l.sessions, func(s *providerSession) bool { return s.conn == conn })
}

// adopt passes a connection to gRPC, and tracks it so that it is closed with the link.
func (l *link) adopt(conn *peerConn) {
	l.mu.Lock()
	if l.stopped {
		l.mu.Unlock()
		_ = conn.Close()
		return
	}
	conn.budget = l.budget
	l.conns = append(slices.DeleteFunc(l.conns, closed), conn)
	if len(l.conns) > maxConns {
		_ = l.conns[0].Close()
		l.conns = slices.Delete(l.conns, 0, 1)
	}
	if l.current == nil || closed(l.current) {
		l.current = conn
		l.status.Address = conn.peer.Address
	}
	l.mu.Unlock()
	l.wake()
	l.hub.listener.deliver(conn)
}

// addSession starts a session for the export that the consumer asks for, or returns a refusal. It
// ends sessions on older connections, which the consumer has abandoned or soon will.
func (l *link) addSession(hello *linkv1.Hello, conn *peerConn, cancel context.CancelFunc) (*providerSession, *linkv1.Farewell) {
	if hello == nil {
		return nil, &linkv1.Farewell{Error: proto.FromError(model.Errorf(model.KindInvalid, "received a frame before the hello"))}
	}
	now := l.hub.now()
	l.mu.Lock()
	defer l.mu.Unlock()
	export, refused := l.findExport(hello.GetExport())
	if refused != nil {
		return nil, refused
	}
	if l.stopped {
		return nil, &linkv1.Farewell{Link: true, Error: proto.FromError(model.Errorf(model.KindUnavailable, "the link has ended"))}
	}
	if len(l.sessions) >= maxFeeds {
		return nil, &linkv1.Farewell{Error: proto.FromError(model.Errorf(model.KindExhausted, "a link carries %d exports at most at a time", maxFeeds))}
	}
	for _, s := range l.sessions {
		if s.conn != conn {
			s.cancel()
		}
	}
	s := &providerSession{
		link: l, conn: conn, requestedName: hello.GetExport(), export: export, began: now, cancel: cancel, token: string(hello.GetSession()),
		in: make(chan *linkv1.ConsumerFrame, 16), ticks: make(chan model.Time, 1), farewells: make(chan *linkv1.Farewell, 1), done: make(chan struct{}),
		bulk: make(chan *linkv1.ProviderFrame), bulkEnded: make(chan struct{}, 1), backupReady: make(chan struct{}, 1), nudge: make(chan struct{}, 1),
		status: FeedStatus{Export: export.Name, State: StateStarting, Since: l.hub.clock()},
	}
	l.sessions = append(l.sessions, s)
	l.endReason = nil
	defer l.wake()
	l.current = conn
	if l.shownRelease.Number == "" || l.shownRelease.OrEarlier {
		l.setRelease(releaseOfHello(hello))
	}
	l.status.Address = conn.peer.Address
	return s, nil
}

// removeSession removes a session that has ended.
func (l *link) removeSession(s *providerSession) {
	l.mu.Lock()
	l.sessions = slices.DeleteFunc(l.sessions, func(other *providerSession) bool { return other == s })
	disconnected := l.current == nil || closed(l.current)
	gone := len(l.sessions) == 0 && !l.cfg.Dials && disconnected
	l.mu.Unlock()
	close(s.done)
	l.wake()
	if gone {
		l.recordDisconnect(nil)
	}
}

// findExport returns the export with the given name. A missing export and one that this consumer
// may not see get the same refusal. The caller holds mu.
func (l *link) findExport(name string) (Export, *linkv1.Farewell) {
	names := make([]string, len(l.exports))
	for i := range l.exports {
		names[i] = l.exports[i].Name
	}
	at, found := ExportFor(l.cfg.Name, name, names)
	switch {
	case !found && name == "":
		return Export{}, l.withdrawn("nothing is exported over this link")
	case !found:
		return Export{}, l.withdrawn("no export of this name is available over this link")
	case l.exports[at].View == nil:
		return Export{}, &linkv1.Farewell{Error: proto.FromError(model.Errorf(model.KindUnavailable, "the export cannot be used now"))}
	}
	return l.exports[at], nil
}

func (l *link) withdrawn(detail string) *linkv1.Farewell {
	return &linkv1.Farewell{
		Error: proto.FromError(pki.Refuse(pki.Withdrawn, detail)), Refusal: pki.Withdrawn.String(), Notice: uint64(l.hub.noticeOf(l.cfg.Name)),
	}
}

// dropExports ends the sessions whose export was removed or changed, and tells the consumer why.
func (l *link) dropExports(wanted []Export) {
	l.mu.Lock()
	l.exports = slices.Clone(wanted)
	sessions := slices.Clone(l.sessions)
	l.mu.Unlock()
	var work sync.WaitGroup
	for _, s := range sessions {
		l.mu.Lock()
		current, refused := l.findExport(s.requestedName)
		l.mu.Unlock()
		switch {
		case refused == nil && current == s.export:
			continue
		case refused == nil:
			refused = &linkv1.Farewell{Error: proto.FromError(model.Errorf(model.KindUnavailable, "the export was changed; resynchronising"))}
		}
		work.Go(func() { s.farewell(refused) })
	}
	work.Wait()
}

// sayFarewell ends all sessions with a reason, and reports whether to close the connections. It
// gives the consumer a second to close them first.
func (l *link) sayFarewell() bool {
	l.mu.Lock()
	sessions := slices.Clone(l.sessions)
	l.mu.Unlock()
	if fault.Planted(fault.RevokedStaysOpen) {
		return false
	}
	if len(sessions) == 0 {
		return true
	}
	farewell := l.hub.farewellFor(l.cfg.Name)
	var work sync.WaitGroup
	for _, s := range sessions {
		work.Go(func() { s.farewell(farewell) })
	}
	work.Wait()
	timer := time.NewTimer(time.Second)
	defer timer.Stop()
	select {
	case <-sessions[0].conn.done:
	case <-timer.C:
	}
	return true
}

// tickSessions drives the sessions' heartbeats. A session whose heartbeats fail is ended if other
// sessions on its connection still work; otherwise the connection is closed, once it is dead.
func (l *link) tickSessions(now model.Time) (due model.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var silent []*providerSession
	var newest model.Time // send time of the newest echoed heartbeat
	due = never
	if len(l.sessions) == 0 && l.current != nil {
		due = now // poll until a session starts or the connection closes
	}
	for _, s := range l.sessions {
		state, echoed, next := s.tick(now, &s.status)
		due = min(due, next)
		s.status.setState(state, defaultDetail(state), l.hub.clock())
		newest = max(newest, echoed)
		if state == StateStale {
			silent = append(silent, s)
		}
	}
	for _, s := range silent {
		if s.silentAlone(newest) {
			s.end()
		} else if s.dead(now) {
			_ = s.conn.Close()
			s.end()
		}
	}
	return due
}

// updateIdleState sets the state of a link without sessions, and reports whether it changed. The
// caller holds mu.
func (l *link) updateIdleState() bool {
	if l.current != nil && closed(l.current) {
		l.current, l.brokenAt = nil, l.hub.now()
		for _, conn := range l.conns {
			if !closed(conn) {
				l.current = conn
			}
		}
	}
	state, detail := l.status.State, l.status.Detail
	switch {
	case l.current != nil && l.current.heard.Load() == 0: // the consumer has yet to call

	// A second connection is usually lost with the first, so it counts only once it has been used since.
	case l.current != nil && model.Time(l.current.heard.Load()) >= l.brokenAt:
		state = StateIdle
		detail = "the other node has not mounted any of the exports, or has yet to resume them"
		if len(l.exports) == 0 {
			detail = "the link has no exports"
		}
	case state != StateConnecting && state != StateRefused && state != StateDisabled:
		state, detail = StateConnecting, ""
	}
	return l.setState(state, detail)
}

// notifyRevoked keeps dialling the consumer of a revoked link until it has received the refusal.
// Otherwise the consumer would assume an outage and keep the mirrored data.
func (l *link) notifyRevoked(ctx context.Context) {
	for attempt := 0; ctx.Err() == nil && !l.replaced(); attempt++ {
		conn, err := l.dial(ctx)
		if err == nil {
			l.adopt(conn)
			select {
			case <-conn.done:
			case <-time.After(startTimeout):
			case <-ctx.Done():
			}
			_ = conn.Close()
		}
		select {
		case <-l.refusalSent:
			return
		default:
		}
		backoff.Sleep(ctx, retryDelay(attempt, l.hub.cfg.Reconnect))
	}
}

// replaced reports whether a newer link provides to the same consumer. The consumer would mistake a
// connection from this link for one from the newer link, and then lose it.
func (l *link) replaced() bool {
	return slices.ContainsFunc(l.hub.all(), func(r *runningLink) bool {
		other := &r.link.cfg
		return other.Peer == l.cfg.Peer && other.Role == l.cfg.Role && !other.Refused
	})
}

// markRefusalSent records that the consumer has been told that the link may not be used.
func (l *link) markRefusalSent() {
	l.mu.Lock()
	defer l.mu.Unlock()
	select {
	case <-l.refusalSent:
	default:
		close(l.refusalSent)
	}
}

// marksOf returns the position numbering of an export for this consumer. It outlives sessions.
func (l *link) marksOf(export string) *Marks {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.marks == nil {
		l.marks = make(map[string]*Marks)
	}
	if l.marks[export] == nil {
		l.marks[export] = NewMarks()
	}
	return l.marks[export]
}
