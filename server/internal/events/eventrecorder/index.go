package eventrecorder

import (
	"context"
	"time"
)

// How long indexing pauses: after catching up, so that events are indexed in batches, and after a
// failure.
const (
	indexDelay = time.Second
	indexRetry = time.Minute
)

// mergeEvery is how often small files are looked for.
const mergeEvery = time.Minute

// index compacts sealed segments, merges small ones and updates the full-text index until ctx ends.
// Events that are not yet indexed are still found, by scanning.
func (e *Log) index(ctx context.Context) error {
	for merged := time.Now(); ctx.Err() == nil; {
		newEvents, pause := e.Came.Next(), indexDelay
		if err := e.Kept.Maintain(ctx); err != nil && ctx.Err() == nil {
			e.Log.Warn("events cannot be compacted or indexed; searches are slower meanwhile", "error", err)
			pause = indexRetry
		}
		if time.Since(merged) >= mergeEvery {
			merged = time.Now()
			if err := e.Kept.Merge(ctx, e.currentRetention()); err != nil && ctx.Err() == nil {
				e.Log.Warn("small event files cannot be merged", "error", err)
			}
		}

		select {
		case <-newEvents:
		case <-time.After(indexRetry): // a backup seals a segment, too
		case <-ctx.Done():
			return nil
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
		}
	}
	return nil
}
