package launch

import (
	"context"
	"errors"
	"fmt"
	"time"
)

const (
	// minUnlinked is the minimum time that a version gets to start and link, however short its trial is.
	minUnlinked = 30 * time.Second
	// maxSilence is how long a node that has reported before may be silent until it counts as hung.
	maxSilence = 2 * time.Minute
	// maxCredit is the most linked time that one report can add.
	maxCredit = 3 * time.Second
)

var errExited = errors.New("it exited")

// awaitVerdict returns nil once a node has been linked for the trial's length in total. It returns an
// error once the node has been unlinked for as long, or has exited or hung.
func awaitVerdict(ctx context.Context, length time.Duration, reports <-chan bool) error {
	began, allowed := time.Now(), max(length, minUnlinked)
	var linked time.Duration
	var last time.Time // of a report

	for linked < length {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(maxCredit):
		case isLinked, open := <-reports:
			if !open {
				return errExited
			}
			if isLinked && !last.IsZero() {
				linked += min(time.Since(last), maxCredit)
			}
			last = time.Now()
		}

		switch overdue := time.Since(began)-linked > allowed; {
		case overdue && last.IsZero():
			return fmt.Errorf("it did not start within %s", allowed)
		case overdue:
			return fmt.Errorf("it was not linked for %s", allowed)
		case !last.IsZero() && time.Since(last) > maxSilence:
			return fmt.Errorf("it did not respond for %s", maxSilence)
		}
	}
	return nil
}
