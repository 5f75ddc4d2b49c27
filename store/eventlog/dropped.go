package eventlog

import (
	"context"
	"slices"

	"banyan/model"
)

// maxDropped limits the dropped ranges recorded per source. Beyond it the oldest are merged.
const maxDropped = 1000

// noteDropped records which numbers of other nodes are dropped with the oldest segment, since they
// can no longer be served.
func (l *Log) noteDropped(w *segmentWriter, oldest *segment) error {
	upTo := map[model.EventSource]uint64{}
	for r := range oldest.runs.all() {
		if source := r.source(); r.origin != l.node && w.covered[source] != nil { // nil if the epoch has been forgotten
			upTo[source] = max(upTo[source], r.last)
		}
	}

	// Include earlier drops: mergeAcross merges them too, and must not span stored events.
	for source := range upTo {
		if before := w.covered[source].known[numbersDropped]; len(before) > 0 {
			upTo[source] = max(upTo[source], before[len(before)-1].last)
		}
	}
	left := l.remainingUpTo(upTo)
	for source := range left {
		left[source] = union(left[source])
	}

	dropped := map[model.EventSource][]span{}
	for r := range oldest.runs.all() {
		if source := r.source(); upTo[source] > 0 {
			dropped[source] = appendJoined(dropped[source], (&segmentRun{oldest, r}).droppedNumbers(left[source]))
		}
	}
	for source := range upTo {
		c, here := w.covered[source], numberSet(left[source])
		gone := slices.Concat(dropped[source], []span(c.known[numbersDropped]))
		settled := c.from(model.SeverityCritical).with(c.anyChosen())
		if err := w.replaceCovered(coverageKey{source, numbersDropped}, union(gone).mergeAcross(settled, here)); err != nil {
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

// remainingUpTo returns the numbers of the runs that remain after the oldest segment is dropped, up to a
// limit per source.
func (l *Log) remainingUpTo(upTo map[model.EventSource]uint64) map[model.EventSource][]span {
	left := map[model.EventSource][]span{}
	for _, s := range l.segments[1:] {
		for r := range s.runs.within(func(source model.EventSource) span { return span{1, upTo[source]} }) {
			left[r.source()] = append(left[r.source()], span{r.first, r.last})
		}
	}
	return left
}

// droppedNumbers returns the numbers of a run that disappear with its segment, given those that remain
// elsewhere. The two can overlap, because less severe events may have been fetched later. It then
// reads which numbers have events in this run.
func (s *segmentRun) droppedNumbers(left numberSet) numberSet {
	whole := numberSet{{s.first, s.last}}
	both := left.within(s.first, s.last)
	if len(both) == 0 {
		return whole
	}
	events, err := s.spans(context.Background())
	if err != nil {
		// An unreadable segment must still be dropped. Report all its numbers as lost rather than none.
		return whole
	}
	return append(whole.without(both), events...)
}

// spans returns the numbers of a run's events.
func (s *segmentRun) spans(ctx context.Context) (spans []span, err error) {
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

// mergeAcross merges dropped spans if all numbers between them have been received (settled) and none
// of those is still stored (stored). Otherwise each span would be offered as its own range, and
// sparse events always have filtered numbers between them. Beyond maxDropped, the oldest spans are
// merged regardless.
func (n numberSet) mergeAcross(settled, stored numberSet) (merged numberSet) {
	for _, s := range n {
		last := len(merged) - 1
		if last >= 0 && len(numberSet{{merged[last].last + 1, s.first - 1}}.without(settled)) == 0 && len(stored.overlapping(merged[last].last+1, s.first-1)) == 0 {
			merged[last].last = s.last
		} else {
			merged = append(merged, s)
		}
	}
	if more := len(merged) - maxDropped; more > 0 {
		merged[more].first = merged[0].first
		merged = merged[more:]
	}
	return merged
}

// replaceCovered replaces a set within a transaction.
func (w *segmentWriter) replaceCovered(key coverageKey, set numberSet) error {
	w.changedSets[key] = slices.Clone(set) // cover changes it in place
	if err := w.session.Exec("DELETE FROM covered WHERE origin = ?1 AND ordinal = ?2 AND random = ?3 AND what = ?4",
		key.Origin[:], int64(key.Epoch.Ordinal), int64(key.Epoch.Random), key.setID); err != nil {
		return err
	}
	for _, s := range set {
		if err := w.putCovered(key, s); err != nil {
			return err
		}
	}
	return nil
}
