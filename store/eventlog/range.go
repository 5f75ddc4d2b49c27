package eventlog

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"slices"

	"banyan/model"
)

// seekFrom is how far into a run a scan of numbers skips row by row. Beyond that it uses binary
// search.
const seekFrom = 1000

// smallestEvent is the Size of an event without any text.
const smallestEvent = 64

// segmentRun is a run together with its segment.
type segmentRun struct {
	*segment
	run
}

// Range reads a range of events with its counts: as many as fit in maxBytes, but at least one. The
// returned piece starts after any numbers that are not here, and ends where reading stopped. For
// another node's events it may shrink further, to boundaries with known counts. It is nil if none
// of the range is here.
func (l *Log) Range(ctx context.Context, of model.EventRange, maxBytes int) (*Piece, error) {
	defer l.hold()()
	of.Least = min(of.Least, model.SeverityCritical)
	piece, err := l.read(ctx, of, maxBytes)
	if isUnreadable(err) {
		return nil, model.Errorf(model.KindCorrupt, "a part of the event log is damaged: %w", err)
	}
	if err == nil && piece != nil {
		piece.CountedRange, err = l.countEnds(ctx, piece.EventRange)
	}
	return piece, err
}

func (l *Log) read(ctx context.Context, of model.EventRange, maxBytes int) (*Piece, error) {
	piece := &Piece{CountedRange: model.CountedRange{EventRange: of}}
	var read []model.KeptEvent
	for _, s := range l.runsOfRange(of) {
		if l.severe.noneAfter(s.from-1, of.Least) {
			continue
		}
		events, damaged, through, err := s.readNumbers(ctx, of.First, piece.Last, of.Least, maxBytes)
		if errors.Is(err, errSegmentGone) {
			continue
		}
		if err != nil {
			return nil, err
		}
		if len(damaged) > 0 {
			l.markDamaged(of.EventSource, damaged)
		}
		if read != nil {
			events = append(read, events...)
		}
		read, piece.Last = events, min(piece.Last, through)
	}

	// Check only now, since a segment may have been dropped during the read.
	here := l.has(piece.EventRange)
	if len(here) == 0 {
		return nil, nil //nolint:nilnil // as said above
	}
	piece.First, piece.Last = here[0].first, here[0].last
	slices.SortFunc(read, func(a, b model.KeptEvent) int { return cmp.Compare(a.Position.Number, b.Position.Number) })
	outside := func(e model.KeptEvent) bool { return e.Position.Number < piece.First || e.Position.Number > piece.Last }
	read = slices.DeleteFunc(read, outside)
	size := 0
	for i := range read {
		size += read[i].Size()
		if size > maxBytes && i > 0 {
			piece.Last = read[i-1].Position.Number
			break
		}
	}
	l.alignCounted(&piece.EventRange)
	piece.Events = slices.DeleteFunc(read, outside)
	return piece, nil
}

// runsOfRange returns the runs that overlap a range; in all epochs if its epoch is zero.
func (l *Log) runsOfRange(of model.EventRange) []segmentRun {
	return l.runsWithin(func(source model.EventSource) (meant span) {
		if source.Origin == of.Origin && (source.Epoch == of.Epoch || of.Epoch.IsZero()) {
			meant = span{of.First, of.Last}
		}
		return meant
	})
}

// runsWithin returns, in arrival order, the runs that overlap the span that spanOf gives for their
// source.
func (l *Log) runsWithin(spanOf func(model.EventSource) span) (found []segmentRun) {
	l.eachRunWithin(spanOf, func(s segmentRun) { found = append(found, s) })
	return found
}

// eachRunWithin is runsWithin without collecting the runs. It calls do with locks held.
func (l *Log) eachRunWithin(spanOf func(model.EventSource) span, do func(segmentRun)) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	for _, s := range l.segments {
		s.mu.RLock()
		for r := range s.runs.within(spanOf) {
			do(segmentRun{s, r})
		}
		s.mu.RUnlock()
	}
}

// readNumbers reads a run's events from number first to last, up to maxBytes. through is the number
// up to which all were read, except damaged ones.
func (s *segmentRun) readNumbers(ctx context.Context, first, last uint64, minSeverity model.Severity, maxBytes int) (events []model.KeptEvent, damaged []uint64, through uint64, err error) {
	from := s.from
	if first > s.first { // seek, so that an unreadable earlier event does not matter
		if from, err = s.seek(ctx, first); err != nil {
			return nil, nil, 0, err
		}
	}
	q := Query{
		After: from - 1, Before: s.to + 1, Least: minSeverity, Bytes: maxBytes + 1, // one extra event shows where the piece ends
		Limit:  int(min(last-first+1, readAtOnce)), // stop at last, so that an unreadable later event does not matter
		Wanted: func(e *model.KeptEvent) bool { return e.Position.Number >= first },
	}
	if minSeverity <= model.SeverityDebug { // probably every number has an event
		shared := max(int64(min(last, s.last)-max(first, s.first))+1, 0)
		events = make([]model.KeptEvent, 0, min(shared, int64(max(maxBytes, 0)/smallestEvent), 2*CountedEvery))
	}

	page, size := &Page{}, 0
	for q.After+1 < q.Before {
		*page = Page{Events: events[len(events):]} // read in place, where there is capacity
		if err := s.chunk(ctx, &q, page); err != nil {
			return nil, nil, 0, err
		}
		for _, key := range page.Damaged {
			_, number, err := s.eventAt(ctx, key)
			if err != nil {
				return nil, nil, 0, err
			}
			if number >= first && number <= last {
				damaged = append(damaged, number)
			}
		}
		for i := range page.Events {
			number := page.Events[i].Position.Number
			if number > last {
				return events, damaged, last, nil
			}
			size += page.Events[i].Size()
			if size > maxBytes && len(events) > 0 {
				return events, damaged, events[len(events)-1].Position.Number, nil
			}
			events = append(events, page.Events[i])
			if number == last {
				return events, damaged, last, nil
			}
		}
	}
	return events, damaged, last, nil
}

// seek finds the key of a run's first event with at least the given number. Keys and numbers rise
// together, so it uses binary search.
func (s *segmentRun) seek(ctx context.Context, number uint64) (model.EventKey, error) {
	low, high := s.from, s.to
	for low < high {
		middle := low + (high-low)/2
		key, at, err := s.eventAt(ctx, middle)
		if err != nil {
			return 0, err
		}
		if at < number {
			low = key + 1
		} else {
			high = middle
		}
	}
	return low, nil
}

// eventAt returns the first event at or after a key.
func (s *segmentRun) eventAt(ctx context.Context, from model.EventKey) (key model.EventKey, number uint64, err error) {
	if !s.lockRows() {
		return s.compactedEventAt(ctx, from)
	}
	defer s.mu.RUnlock()
	if s.db == nil {
		return 0, 0, errSegmentGone
	}
	err = s.db.QueryRowContext(ctx, "SELECT key, number FROM events WHERE key >= ?1 ORDER BY key LIMIT 1", int64(from)).Scan(&key, &number)
	if errors.Is(err, sql.ErrNoRows) {
		return 0, 0, model.Errorf(model.KindCorrupt, "the event log ends before key %d, which it should contain", from)
	}
	return key, number, err
}
