package controller

import "sync"

// Bell wakes everybody who waits. Ringing it costs next to nothing where nobody does.
type Bell struct {
	mu   sync.Mutex // guards rung
	rung chan struct{}
}

// Next is closed when the bell rings after the call.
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
