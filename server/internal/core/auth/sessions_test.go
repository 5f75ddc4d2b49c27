package auth

import (
	"testing"
	"time"

	"banyan/model"
)

// TestSessionsOfOneUser: who logs in over and over keeps the sessions that are used, and takes no room from others.
func TestSessionsOfOneUser(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	s := NewSessions("here", func() time.Time { return now }, nil, nil, nil)
	log := func(name string) *Session {
		t.Helper()
		now = now.Add(time.Millisecond)
		_, hash := DrawToken(SessionPrefix)
		opened := &Session{Name: name, User: model.ContextID{Number: uint64(len(name))}, Hash: hash, began: now, Used: now, Expires: now.Add(SessionLifetime)}
		if err := s.open(opened); err != nil {
			t.Fatalf("%s cannot log in beside %d sessions: %v", name, s.Count(), err)
		}
		return opened
	}
	admin, busy, idle := log("admin"), log("bob"), log("bob")
	for range maxSessions {
		log("bob")
		busy.Used = now
	}
	log("alice")
	if len(s.Present("bob")) != maxSessionsPerUser || s.ByHash[busy.Hash] == nil || s.ByHash[idle.Hash] != nil || s.ByHash[admin.Hash] == nil {
		t.Errorf("of bob %d sessions are left", len(s.Present("bob")))
	}
}
