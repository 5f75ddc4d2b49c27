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

func (b *Bell) Ring() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.rung != nil {
		close(b.rung)
		b.rung = nil
	}
}

func Signal(wake chan struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}
