package eventlog

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"banyan/internal/sys/affinity"
	"banyan/model"
	"banyan/store/internal/sqlbatch"
)

// indexedAtOnce is how many messages are read for the index per hold of the segment's lock.
const indexedAtOnce = 2000

// floodRate is the number of events a second above which a segment is not indexed: it is compacted
// within a minute, and searches scan it until then.
const floodRate = 30_000

// watchForFlood returns a function that reports whether events have arrived faster than floodRate
// since this call.
func (l *Log) watchForFlood() func() bool {
	began, before := time.Now(), l.total.Load()
	return func() bool {
		arrived := l.total.Load() - before
		return arrived > indexedAtOnce && float64(arrived) > floodRate*time.Since(began).Seconds()
	}
}

// IndexText brings the full-text index up to date, newest segment first. It runs concurrently with
// everything else. Compacted segments need no index.
func (l *Log) IndexText(ctx context.Context) error {
	return l.inBackground(ctx, func() error { return l.indexText(ctx, func() bool { return false }) })
}

// indexText does the work of IndexText, until yield reports that other work is waiting.
func (l *Log) indexText(ctx context.Context, yield func() bool) error {
	var worker affinity.Worker
	defer worker.Done()

	for _, s := range slices.Backward(l.segmentList()) {
		for more := s.unindexed() > 0; more; worker.Busy(more) {
			if yield() {
				return nil
			}
			var err error
			if more, err = s.indexNext(ctx); err != nil && !errors.Is(err, errSegmentGone) {
				return err
			}
		}
	}
	return nil
}

// indexNext adds the next events to the index, and reports whether more may follow.
func (s *segment) indexNext(ctx context.Context) (more bool, err error) {
	values, f := sqlbatch.New(), s.text.open()
	defer values.Release()
	err = s.query(ctx, fmt.Sprintf("SELECT key, message FROM events WHERE key > %d ORDER BY key", f.last), func(rows *sqlbatch.Statement) (err error) {
		more, err = rows.Fetch(values, indexedAtOnce, fetchedBytes)
		return err
	})
	if err != nil || values.Len() == 0 {
		return false, err
	}

	var words []byte
	for i := 0; i < values.Len(); i += 2 {
		key := model.EventKey(values.Int(i))
		if key <= f.last {
			return false, s.errDisorder()
		}
		if f.full() {
			s.text.put(f)
			f = s.text.open()
		}
		words = appendWords(words[:0], values.Bytes(i+1))
		f.add(key, words)
	}
	s.text.put(f)
	return more, nil
}

// Unindexed returns the age of the oldest event that the full-text index does not cover yet, or 0
// if it covers all. Such events are found by scanning.
func (l *Log) Unindexed(now model.Time) model.Time {
	for _, s := range l.segmentList() {
		if first := s.unindexed(); first > 0 {
			return max(now-first.Time(), 0)
		}
	}
	return 0
}

// unindexed returns roughly the key of the first event not yet indexed, or 0.
func (s *segment) unindexed() model.EventKey {
	if s.blocks.Load() != nil {
		return 0
	}
	reached := s.text.through()
	after, before := s.span()
	if reached+1 >= before {
		return 0
	}
	return max(reached, after+1)
}
