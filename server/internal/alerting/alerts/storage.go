package alerts

import (
	"sync"
	"time"

	"banyan/model"
)

// storeWithin is how long a commit of alerts may hang, or fail for another reason than a lack of space.
const storeWithin = 15 * time.Second

// storage is how the writer's commits fare.
type storage struct {
	mu      sync.Mutex // guards the rest
	pending time.Time  // since when a commit has been tried; zero after a success
	full    bool       // the latest commit found no space
}

func (s *storage) begin() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.pending.IsZero() {
		s.pending = time.Now()
	}
}

func (s *storage) end(err error) {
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
	state := &s.engine.storage
	state.mu.Lock()
	defer state.mu.Unlock()
	return state.full || !state.pending.IsZero() && time.Since(state.pending) >= storeWithin
}
