package tunnels

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/tree"
)

// With tunnel.Lanes, maxSessions leaves a quarter of a link's 512 concurrent requests to other users.
const (
	maxSessions = 32 // that begin at a node, pass it or end there
	maxOfUser   = 8
	maxOfSite   = 8 // that end there, since each can hold 11 MiB
	// endedRetention is how long a node remembers an ended session, to say why it ended.
	endedRetention = time.Minute
)

var errNoSession = model.Errorf(model.KindUnavailable, "you have no such tunnel to the device; a node on the way may have restarted")

// begin registers a session and records it in the audit log.
func (s *Service) begin(ctx context.Context, t *session) error {
	if err := s.register(t); err != nil {
		s.Audit.Refused(ctx, t.begunRow(audit.FailedText(err)))
		return err
	}
	err := s.Audit.Write(ctx, t.begunRow(audit.OutcomeBegun))
	if err != nil {
		s.end(ctx, t, failure(err))
	}
	return err
}

// register adds a session to the table if the limits allow it, and starts its watcher.
func (s *Service) register(t *session) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var all, ofUser, ofSite int
	for _, other := range s.sessions {
		if other.ended.Load() != nil {
			continue
		}
		all++
		if other.isOf(t.who()) {
			ofUser++
		}
		if other.pipe != nil && t.pipe != nil {
			ofSite++
		}
	}

	switch {
	case s.stopped || s.sessions[t.id] != nil:
		return model.Errorf(model.KindUnavailable, "%s cannot take the tunnel now", s.Name)
	case ofUser >= maxOfUser:
		return model.Errorf(model.KindExhausted, "you have %d tunnels open, which is the limit", maxOfUser)
	case all >= maxSessions || ofSite >= maxOfSite:
		return model.Errorf(model.KindExhausted, "%s has as many tunnels as it takes: %d, of which %d to its own devices", s.Name, maxSessions, maxOfSite)
	}
	t.touch(t.who())
	s.sessions[t.id] = t
	s.watchers.Go(func() {
		s.watch(t)
		time.AfterFunc(endedRetention, func() { s.forget(t) })
	})
	return nil
}

func (s *Service) forget(t *session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.sessions, t.id)
}

func (s *Service) lookup(id string) *session {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.sessions[id]
}

// find returns a session of the caller that has not ended.
func (s *Service) find(who access.Principal, device *tree.Context, id string) (*session, error) {
	t := s.lookup(id)
	if t == nil || !t.isOf(who) || t.device != device.ID {
		return nil, errNoSession
	}
	if ended := t.ended.Load(); ended != nil {
		return nil, ended.err(s.Name)
	}
	return t, nil
}

func (s *Service) all() []*session {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.SortedFunc(maps.Values(s.sessions), func(a, b *session) int { return a.began.Compare(b.began) })
}

// run ends the sessions when the node stops.
func (s *Service) run(ctx context.Context) error {
	<-ctx.Done()
	s.mu.Lock()
	s.stopped = true
	s.mu.Unlock()

	var ends sync.WaitGroup
	for _, t := range s.all() {
		ends.Go(func() { s.end(ctx, t, &endReason{text: s.Name + " is stopping"}) })
	}
	ends.Wait()
	s.watchers.Wait()
	return nil
}
