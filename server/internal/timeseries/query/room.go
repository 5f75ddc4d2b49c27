package query

import (
	"context"
	"sync"

	"banyan/model"
)

const (
	// pointBytes is about what a point takes at a query's peak, from reading to the encoded answer.
	pointBytes = 50
	// largePoints take about 10 MiB. Smaller queries never wait for room.
	largePoints = 200_000
)

// room makes users' large queries wait for each other where together they would take more memory
// than the process has left, as the panels of a dashboard can on a small node. One always runs.
type room struct {
	spare func() int64 // bytes; nil without a limit

	mu          sync.Mutex
	size, taken int64         // size is what was spare when none was taken
	freed       chan struct{} // closed by the next release
}

// reserve takes bytes for a query that holds none yet.
func (r *room) reserve(ctx context.Context, bytes int64) error {
	for {
		freed := r.tryReserve(bytes)
		if freed == nil {
			return nil
		}
		select {
		case <-freed:
		case <-ctx.Done():
			return model.Errorf(model.KindTimeout, "the query waited too long: the node lacks the memory to run it beside others")
		}
	}
}

// tryReserve returns nil if it took the bytes, and otherwise what to wait for.
func (r *room) tryReserve(bytes int64) <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.taken == 0 {
		r.size = r.spare()
	}
	if r.taken == 0 || r.taken+bytes <= r.size {
		r.taken += bytes
		return nil
	}
	if r.freed == nil {
		r.freed = make(chan struct{})
	}
	return r.freed
}

// grow takes more bytes without waiting, since two queries that hold some could wait for each other.
func (r *room) grow(bytes int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.taken += bytes
}

func (r *room) release(bytes int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.taken -= bytes
	if r.freed != nil {
		close(r.freed)
		r.freed = nil
	}
}

// admitSeries reserves room for a user's query, once its series make it large.
func (s *source) admitSeries(ctx context.Context, series int) error {
	s.points += int64(series) * int64(max(s.question.steps(), int(s.cost.steps)))
	room := &s.engine.room
	if s.points < largePoints || room.spare == nil || classOf(ctx) != forUser {
		return nil
	}

	bytes := min(s.points, int64(s.engine.cfg.MaxSamples)) * pointBytes
	if s.reserved > 0 {
		room.grow(bytes - s.reserved)
	} else if err := room.reserve(ctx, bytes); err != nil {
		return err
	}
	s.reserved = bytes
	return nil
}

func (s *source) releaseRoom() {
	if s.reserved > 0 {
		s.engine.room.release(s.reserved)
	}
}
