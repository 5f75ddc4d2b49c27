package engine

import "sync"

// signal is a condition variable whose wait can be cancelled. Callers of both methods hold one mutex.
type signal struct{ raised chan struct{} }

func (s *signal) raise() {
	if s.raised != nil {
		close(s.raised)
		s.raised = nil
	}
}

// wait releases the mutex until the next raise. It reports false if it was cancelled.
func (s *signal) wait(mu *sync.Mutex, cancel <-chan struct{}) bool {
	if s.raised == nil {
		s.raised = make(chan struct{})
	}
	raised := s.raised
	mu.Unlock()
	defer mu.Lock()
	select {
	case <-raised:
		return true
	case <-cancel:
		return false
	}
}
