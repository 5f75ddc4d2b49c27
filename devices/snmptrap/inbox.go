package snmptrap

import (
	"sync"
)

// Limits of the queue. Datagrams beyond them are dropped, as the kernel would drop them.
const (
	maxWaiting      = 200_000
	maxWaitingBytes = 64 << 20
)

// Limits of one batch of events.
const (
	batchEvents = 2000
	batchBytes  = 1 << 20
)

// inbox is the FIFO queue between the goroutine that reads datagrams and the one that stores them.
type inbox struct {
	wake chan struct{} // holds a token after a put

	mu      sync.Mutex // guards all fields below
	waiting []datagram
	bytes   int
}

func newInbox() *inbox { return &inbox{wake: make(chan struct{}, 1)} }

// put queues datagrams, and returns how many did not fit.
func (b *inbox) put(received []datagram) (lost int) {
	b.mu.Lock()
	for i := range received {
		if len(b.waiting) >= maxWaiting || b.bytes+len(received[i].bytes) > maxWaitingBytes {
			lost++
			continue
		}
		b.waiting = append(b.waiting, received[i])
		b.bytes += len(received[i].bytes)
	}
	b.mu.Unlock()
	select {
	case b.wake <- struct{}{}:
	default:
	}
	return lost
}

// take removes and returns the next batch, which is empty if nothing is queued.
func (b *inbox) take() []datagram {
	b.mu.Lock()
	defer b.mu.Unlock()
	n, size := 0, 0
	for n < min(len(b.waiting), batchEvents) {
		if n > 0 && size+len(b.waiting[n].bytes) > batchBytes {
			break
		}
		size += len(b.waiting[n].bytes)
		n++
	}
	batch := b.waiting[:n:n]
	if b.waiting = b.waiting[n:]; len(b.waiting) == 0 {
		b.waiting = nil // release the memory after a flood
	}
	b.bytes -= size
	return batch
}
