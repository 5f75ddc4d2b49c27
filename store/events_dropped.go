package store

import (
	"context"
	"slices"

	"banyan/model"
)

// maxDropped limits the dropped ranges recorded per source. Beyond it the oldest are merged.
const maxDropped = 1000

// noteDropped records which numbers of other nodes are dropped with the oldest segment, since they
// can no longer be served.
func (l *EventLog) noteDropped(w *segmentWriter, oldest *segment) error {
	upTo := map[model.EventSource]uint64{}
	for r := range oldest.runs.all() {
		if of := r.source(); r.origin != l.node && w.covered[of] != nil { // nil if the epoch has been forgotten
			upTo[of] = max(upTo[of], r.last)
		}
	}
	for of := range upTo {
		if before := w.covered[of].known[numbersDropped]; len(before) > 0 { // include earlier drops: across merges them too, and must not span stored events
			upTo[of] = max(upTo[of], before[len(before)-1].last)
		}
	}
	left := l.leftUpTo(upTo)
	for of := range left {
		left[of] = joined(left[of])
	}
	dropped := map[model.EventSource][]span{}
	for r := range oldest.runs.all() {
		if of := r.source(); upTo[of] > 0 {
			dropped[of] = appendJoined(dropped[of], (&stretch{oldest, r}).onlyHere(left[of]))
		}
	}
	for of := range upTo {
		c, here := w.covered[of], numbers(left[of])
		gone := slices.Concat(dropped[of], []span(c.known[numbersDropped]))
		settled := c.from(model.SeverityCritical).with(c.anyChosen())
		if err := w.replaceCovered(coverageKey{of, numbersDropped}, joined(gone).across(settled, here)); err != nil {
			return err
		}
	}
	return nil
}

// appendJoined appends spans, and extends the last one where the next continues it. A million
// runs that arrived in order then take one span for each source.
func appendJoined(spans, more []span) []span {
	for _, s := range more {
		if last := len(spans) - 1; last >= 0 && spans[last].last+1 == s.first {
			spans[last].last = s.last
		} else {
			spans = append(spans, s)
		}
	}
	return spans
}

// leftUpTo returns the numbers of the runs that remain after the oldest segment is dropped, up to a
// limit per source.
func (l *EventLog) leftUpTo(upTo map[model.EventSource]uint64) map[model.EventSource][]span {
	left := map[model.EventSource][]span{}
	for _, s := range l.segments[1:] {
		for r := range s.runs.within(func(of model.EventSource) span { return span{1, upTo[of]} }) {
			left[r.source()] = append(left[r.source()], span{r.first, r.last})
		}
	}
	return left
}

// onlyHere returns the numbers of a run that disappear with its segment, given those that remain
// elsewhere. The two can overlap, because less severe events may have been fetched later. It then
// reads which numbers have events in this run.
func (s *stretch) onlyHere(left numbers) numbers {
	whole := numbers{{s.first, s.last}}
	both := left.within(s.first, s.last)
	if len(both) == 0 {
		return whole
	}
	events, err := s.spans(context.Background())
	if err != nil {
		return whole // an unreadable segment must still be dropped; report all its numbers as lost rather than none
	}
	return append(whole.without(both), events...)
}

// spans returns the numbers of a run's events.
func (s *stretch) spans(ctx context.Context) (spans []span, err error) {
	if !s.lockRows() {
		return s.compactedSpans(ctx)
	}
	defer s.mu.RUnlock()
	rows, err := s.db.QueryContext(ctx, "SELECT number FROM events WHERE key >= ?1 AND key <= ?2 ORDER BY key", int64(s.from), int64(s.to))
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		var number uint64
		if err := rows.Scan(&number); err != nil {
			return nil, err
		}
		if last := len(spans) - 1; last >= 0 && spans[last].last+1 == number {
			spans[last].last = number
		} else {
			spans = append(spans, span{number, number})
		}
	}
	return spans, rows.Err()
}

// across merges dropped spans if everything between them is settled and none of it is still stored.
// Otherwise each would be offered as its own range, and sparse events always have filtered numbers
// between them. Beyond maxDropped, the oldest spans are merged regardless.
func (n numbers) across(settled, here numbers) (whole numbers) {
	for _, s := range n {
		last := len(whole) - 1
		if last >= 0 && len(numbers{{whole[last].last + 1, s.first - 1}}.without(settled)) == 0 && len(here.around(whole[last].last+1, s.first-1)) == 0 {
			whole[last].last = s.last
		} else {
			whole = append(whole, s)
		}
	}
	if more := len(whole) - maxDropped; more > 0 {
		whole[more].first = whole[0].first
		whole = whole[more:]
	}
	return whole
}

// replaceCovered replaces a set within a transaction.
func (w *segmentWriter) replaceCovered(key coverageKey, set numbers) error {
	w.fresh[key] = slices.Clone(set) // cover changes it in place
	if err := w.session.exec("DELETE FROM covered WHERE origin = ?1 AND ordinal = ?2 AND random = ?3 AND what = ?4",
		key.Origin[:], int64(key.Epoch.Ordinal), int64(key.Epoch.Random), key.what); err != nil {
		return err
	}
	for _, s := range set {
		if err := w.putCovered(key, s); err != nil {
			return err
		}
	}
	return nil
}
