package server

import "sync"

// bell wakes everybody who waits. Ringing it costs next to nothing where nobody does.
type bell struct {
	mu   sync.Mutex // guards rung
	rung chan struct{}
}

// next is closed when the bell rings after the call.
func (b *bell) next() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.rung == nil {
		b.rung = make(chan struct{})
	}
	return b.rung
}

func (b *bell) ring() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.rung != nil {
		close(b.rung)
		b.rung = nil
	}
}

func signal(wake chan struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}
