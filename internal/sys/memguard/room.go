package memguard

import (
	"context"
	"sync"
	"time"

	"banyan/model"
)

// maxSending is how long a slow client can hold up other requests.
const maxSending = 10 * time.Second

// Room is a weighted semaphore for memory. It queues requests that together would take more than the
// process has left, as the panels of a dashboard can on a small node. A request is always admitted
// if no other is running.
type Room struct {
	// Spare returns how many more bytes the process can take. If it is nil, nothing waits.
	Spare func() int64

	mu          sync.Mutex    // guards the rest
	size, taken int64         // size is the result of Spare when nothing was reserved
	freed       chan struct{} // closed by the next release
}

// Reserve takes bytes for a request that holds none yet.
func (r *Room) Reserve(ctx context.Context, bytes int64) error {
	for {
		freed := r.tryReserve(bytes)
		if freed == nil {
			return nil
		}
		select {
		case <-freed:
		case <-ctx.Done():
			return model.Errorf(model.KindTimeout, "the request waited too long: the node lacks the memory to run it beside others")
		}
	}
}

// tryReserve returns nil if it took the bytes, and otherwise what to wait for.
func (r *Room) tryReserve(bytes int64) <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.taken == 0 && r.Spare != nil {
		r.size = r.Spare()
	}
	if r.taken == 0 || r.Spare == nil || r.taken+bytes <= r.size {
		r.taken += bytes
		return nil
	}
	if r.freed == nil {
		r.freed = make(chan struct{})
	}
	return r.freed
}

// Grow reserves more bytes without waiting, since two requests that hold some could deadlock.
func (r *Room) Grow(bytes int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.taken += bytes
}

// Release gives bytes back.
func (r *Room) Release(bytes int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.taken -= bytes
	if r.freed != nil {
		close(r.freed)
		r.freed = nil
	}
}

// ReleaseWhenSent gives bytes back when the context of a request ends, which is after its answer
// has been encoded and sent. It does so after maxSending at the latest.
func (r *Room) ReleaseWhenSent(ctx context.Context, bytes int64) {
	sending, cancel := context.WithTimeout(ctx, maxSending)
	context.AfterFunc(sending, func() {
		cancel()
		r.Release(bytes)
	})
}
