package controller

import "sync"

// Bell is a broadcast signal that wakes all waiters. Ringing it is almost free if there are none.
type Bell struct {
	mu   sync.Mutex // guards rung
	rung chan struct{}
}

// Next returns a channel that is closed by the next Ring.
func (b *Bell) Next() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.rung == nil {
		b.rung = make(chan struct{})
	}
	return b.rung
}

// Ring wakes all current waiters.
func (b *Bell) Ring() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.rung != nil {
		close(b.rung)
		b.rung = nil
	}
}

// Signal sends on a wake-up channel without blocking. With a capacity of 1, signals coalesce.
func Signal(wake chan struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}
