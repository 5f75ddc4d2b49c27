package eventlog

import (
	"context"
	"time"
)

// How long the index of words rests: after all that came is in it, so that more comes together, and after it could not be written.
const (
	indexRest  = time.Second
	indexAgain = time.Minute
)

// index compacts sealed segments and keeps the index of words behind the log, until ctx ends. Without it everything is found all the same, by going through the log.
func (e *Log) index(ctx context.Context) error {
	for ctx.Err() == nil {
		came, rest := e.Came.Next(), indexRest
		if err := e.Kept.Maintain(ctx); err != nil && ctx.Err() == nil {
			e.Log.Warn("events cannot be compacted or indexed; searches are slower meanwhile", "error", err)
			rest = indexAgain
		}
		select {
		case <-came:
		case <-time.After(indexAgain): // a backup seals a segment, too
		case <-ctx.Done():
			return nil
		}
		select {
		case <-time.After(rest):
		case <-ctx.Done():
		}
	}
	return nil
}
