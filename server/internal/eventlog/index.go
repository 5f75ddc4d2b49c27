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

// index keeps the index of words behind the log, until ctx ends. Without it everything is found all the same, by going through the log.
func (e *Log) index(ctx context.Context) error {
	for ctx.Err() == nil {
		came, rest := e.Came.Next(), indexRest
		if err := e.Kept.IndexText(ctx); err != nil && ctx.Err() == nil {
			e.Log.Warn("the index of words cannot be written; searches go through all events meanwhile", "error", err)
			rest = indexAgain
		}
		select {
		case <-came:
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
