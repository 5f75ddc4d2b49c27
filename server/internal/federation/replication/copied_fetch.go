package replication

import (
	"context"
	"errors"
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/events/eventrecorder"
	"banyan/store/eventlog"
)

// skipped holds ranges that were requested without success, because the provider cannot yet
// attribute an event or cannot read it. Only each source's newest range is requested, so these
// would block everything older. They are skipped until no new one has been added for a moment, or
// nothing else is missing.
type skipped struct {
	Ranges []eventlog.Piece
	since  time.Time // when the last skipped range was added
	failed bool      // a requested range did not arrive and may still be missing
}

// current returns the ranges to skip now.
func (p *skipped) current() []eventlog.Piece {
	if time.Since(p.since) > ownerPollInterval {
		p.Ranges = nil
	}
	return p.Ranges
}

// By skips the ranges that caused an error, and reports whether the error was about them rather
// than the link or this node. Of an empty range it skips the first half, since the second may hold
// events that did not fit in the response. Of an unreadable range it skips the end, since the
// provider has already tried every shorter suffix. With too many skipped ranges it returns false,
// so the caller backs off as for any error.
func (p *skipped) By(wanted []model.EventRange, err error) bool {
	gone := errors.Is(err, errOfferGone)
	aboutRanges := gone || model.KindOf(err) == model.KindCorrupt
	if len(wanted) == 0 || len(p.Ranges) >= maxPieces || !aboutRanges {
		return false
	}
	p.since, p.failed = time.Now(), true
	for _, m := range wanted {
		m.Lost = true // the range may be lost, which must be recorded once the provider confirms it
		if gone {
			m.Last = m.First + (m.Last-m.First)/2
			p.Ranges = append(p.Ranges, eventlog.Piece{CountedRange: model.CountedRange{EventRange: m}})
		} else {
			p.skipEnd(m)
		}
	}
	return true
}

// skipEnd skips the end of an unreadable range. It starts with one number and doubles on each
// adjacent failure, up to half the range, so that a whole damaged file is soon passed. At least
// half of the readable events before the damage arrive now, and the rest on the next attempt.
func (p *skipped) skipEnd(m model.EventRange) {
	half := (m.Last-m.First)/2 + 1
	for i := range p.Ranges {
		if r := &p.Ranges[i]; r.EventSource == m.EventSource && r.First == m.Last+1 {
			r.First -= min(r.Last-r.First+1, half)
			return
		}
	}
	m.First = m.Last
	p.Ranges = append(p.Ranges, eventlog.Piece{CountedRange: model.CountedRange{EventRange: m}})
}

// hasFailures reports whether requested events have failed to arrive. It resets once nothing is
// missing and nothing is skipped.
func (p *skipped) hasFailures(missing int) bool {
	p.failed = p.failed && (missing > 0 || len(p.Ranges) > 0)
	return p.failed
}

// unanswered returns the ranges that came back empty although the response was not full, as shown
// by a later range that has events.
func unanswered(wanted []model.EventRange, received []eventlog.Piece) (empty []model.EventRange) {
	count := 0
	for _, m := range wanted {
		if slices.ContainsFunc(received, func(p eventlog.Piece) bool { return p.EventSource == m.EventSource }) {
			count = len(empty)
		} else {
			empty = append(empty, m)
		}
	}
	return empty[:count]
}

// pendingWrite is the last response, being written to disk while the next is fetched.
type pendingWrite struct {
	pieces []eventlog.Piece
	done   chan error
}

// begin starts storing pieces, after the previous write has finished.
func (k *pendingWrite) begin(ctx context.Context, to *eventrecorder.Log, pieces []eventlog.Piece) error {
	if err := k.wait(); err != nil {
		return err
	}
	k.pieces, k.done = pieces, make(chan error, 1)
	go func(done chan<- error) { done <- to.Copy(ctx, pieces) }(k.done)
	return nil
}

// wait waits for the write to finish, if there is one, and returns its error.
func (k *pendingWrite) wait() (err error) {
	if k.done != nil {
		err = <-k.done
	}
	*k = pendingWrite{}
	return err
}

// nextFetch adapts the request size to how long the last request took.
func nextFetch(size int, took time.Duration) int {
	switch {
	case took < targetFetchTime/2:
		return min(2*size, eventrecorder.MostFetched)
	case took > 2*targetFetchTime:
		return max(size/2, minFetch)
	}
	return size
}
