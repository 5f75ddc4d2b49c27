package query

import (
	"context"

	"banyan/internal/sys/memguard"
)

const (
	// pointBytes is the approximate peak memory for a point, from reading to the encoded answer.
	pointBytes = 50
	// seriesPoints is the memory of a series and its labels, in points.
	seriesPoints = 20
	// largePoints take about 10 MiB. Smaller queries never wait for memory.
	largePoints = 200_000
)

// The memory that an answer of the RPC service takes besides the engine's result, in bytes. It is
// checked in advance, since the encoding cannot be canceled.
const (
	messageSeriesBytes = 600
	protobufPointBytes = 24
	jsonPointBytes     = 64
)

func newGuard(memory memguard.Memory) *memguard.Guard {
	return memguard.New(memory, "the query", "select fewer series or a shorter time, use a longer step")
}

// guarded runs work, but refuses a user's work that does not fit in memory. Alerts and models always run.
func (e *Engine) guarded(ctx context.Context, work func(context.Context) error) error {
	if classOf(ctx) != forUser {
		return work(ctx)
	}
	return e.guard.Run(ctx, work)
}

// admitSeries reserves memory for a user's query, once its series make it large.
func (s *source) admitSeries(ctx context.Context, series int) error {
	s.points += int64(series) * int64(max(s.request.steps(), int(s.cost.steps), seriesPoints))
	if s.points < largePoints || classOf(ctx) != forUser {
		return nil
	}

	memory := &s.engine.memory
	bytes := min(s.points, int64(s.engine.cfg.MaxSamples)) * pointBytes
	if s.reserved > 0 {
		memory.Grow(bytes - s.reserved)
	} else if err := memory.Reserve(ctx, bytes); err != nil {
		return err
	}
	s.reserved = bytes
	return nil
}

func (s *source) releaseMemory() {
	if s.reserved > 0 {
		s.engine.memory.Release(s.reserved)
	}
}
