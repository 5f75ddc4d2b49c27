package query

import (
	"context"

	"banyan/internal/memguard"
)

const (
	// pointBytes is about what a point takes at a query's peak, from reading to the encoded answer.
	pointBytes = 50
	// seriesPoints take as much as a series does for itself and its labels.
	seriesPoints = 20
	// largePoints take about 10 MiB. Smaller queries never wait for room.
	largePoints = 200_000
)

// What an answer of the RPC service takes beside the engine's result, in bytes. Its encoding cannot
// be cancelled.
const (
	messageSeriesBytes = 600
	protobufPointBytes = 24
	jsonPointBytes     = 64
)

func newGuard(memory memguard.Memory) *memguard.Guard {
	return memguard.New(memory, "the query", "select fewer series or a shorter time, use a longer step")
}

// guarded refuses a user's work that does not fit into memory. That of alerts and models always runs.
func (e *Engine) guarded(ctx context.Context, work func(context.Context) error) error {
	if classOf(ctx) != forUser {
		return work(ctx)
	}
	return e.guard.Run(ctx, work)
}

// admitSeries reserves room for a user's query, once its series make it large.
func (s *source) admitSeries(ctx context.Context, series int) error {
	s.points += int64(series) * int64(max(s.question.steps(), int(s.cost.steps), seriesPoints))
	if s.points < largePoints || classOf(ctx) != forUser {
		return nil
	}

	room, bytes := &s.engine.room, min(s.points, int64(s.engine.cfg.MaxSamples))*pointBytes
	if s.reserved > 0 {
		room.Grow(bytes - s.reserved)
	} else if err := room.Reserve(ctx, bytes); err != nil {
		return err
	}
	s.reserved = bytes
	return nil
}

func (s *source) releaseRoom() {
	if s.reserved > 0 {
		s.engine.room.Release(s.reserved)
	}
}
