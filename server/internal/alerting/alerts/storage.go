package alerts

import (
	"sync"
	"time"

	"banyan/model"
)

// commitStuckAfter is how long commits of alerts may hang or fail before CannotStore reports it. A
// full disk is reported at once.
const commitStuckAfter = 15 * time.Second

// commitHealth tracks whether the writer's commits succeed.
type commitHealth struct {
	mu      sync.Mutex // guards the rest
	pending time.Time  // since when a commit has been tried; zero after a success
	full    bool       // the latest commit found no space
}

func (s *commitHealth) begin() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.pending.IsZero() {
		s.pending = time.Now()
	}
}

func (s *commitHealth) end(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.full = model.KindOf(err) == model.KindExhausted
	if err == nil {
		s.pending = time.Time{}
	}
}

// CannotStore reports whether changes of alerts are stuck in memory, where no route and no user sees them.
// It does not wait for the engine or the disk.
func (s *Service) CannotStore() bool {
	state := &s.engine.commitHealth
	state.mu.Lock()
	defer state.mu.Unlock()
	return state.full || !state.pending.IsZero() && time.Since(state.pending) >= commitStuckAfter
}
