package eventlog

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"banyan/model"
)

// Cumulative counts let a node tell how many events of each severity it has missed, without having
// seen them: the counts through the end of a gap, minus those before its start. This file looks
// them up and computes them; events_counting.go stores them.

// CountedEvery is the spacing of the event numbers at which cumulative counts are stored. Ranges
// that start right after one are the cheapest to request.
const CountedEvery = 4096

// maxCounting limits the events scanned to compute the counts for one request.
const maxCounting = 1 << 16

// cumulativeCount holds a node's cumulative event counts by severity, up to one number. Numbers have no
// gaps, so the counts sum to that number. If they do not, they are unknown.
type cumulativeCount struct {
	number  uint64
	key     model.EventKey // events that arrived later have higher keys
	counts  model.SeverityCounts
	segment uint64 // the segment that stores it; 0 if it is only in memory
}

func (c *cumulativeCount) known() bool { return c.number > 0 && c.counts.Sum() == c.number }

// sourceCount is a cumulativeCount with its source.
type sourceCount struct {
	model.EventSource
	cumulativeCount
}

// countIndex holds the known cumulative counts of one source.
type countIndex struct {
	stored []cumulativeCount  // stored counts, in order of event number
	recent [8]cumulativeCount // recently dropped or computed; a consumer may still ask for them
	next   int                // next index in recent
}

func (c *countIndex) find(number uint64) (at int, there bool) {
	return slices.BinarySearchFunc(c.stored, number, func(c cumulativeCount, number uint64) int { return cmp.Compare(c.number, number) })
}

// before returns the entry with the highest number at or below number, or the zero entry.
func (c *countIndex) before(number uint64) (found cumulativeCount) {
	if c == nil {
		return found
	}
	at, there := c.find(number)
	if there {
		return c.stored[at]
	}
	if at > 0 {
		found = c.stored[at-1]
	}
	for i := range c.recent {
		if l := &c.recent[i]; l.number <= number && l.number > found.number {
			found = *l
		}
	}
	return found
}

// put stores an entry. One with unknown counts deletes the same number's entry from the same
// segment.
func (c *countIndex) put(to cumulativeCount) {
	at, there := c.find(to.number)
	switch {
	case !there && to.known():
		c.stored = slices.Insert(c.stored, at, to)
	case there && to.known():
		c.stored[at] = to
	case there && c.stored[at].segment == to.segment:
		c.addRecent(c.stored[at])
		c.stored = slices.Delete(c.stored, at, at+1)
	}
}

func (c *countIndex) addRecent(to cumulativeCount) {
	c.recent[c.next%len(c.recent)] = to
	c.next++
}

// countsKey returns the key under which a source's counts are stored. This node's own continue
// across epochs.
func (l *Log) countsKey(of model.EventSource) model.EventSource {
	if of.Origin == l.node {
		of.Epoch = model.Epoch{}
	}
	return of
}

// countsOf returns a source's counts. The caller holds covering, or has exclusive access.
func (l *Log) countsOf(of model.EventSource) *countIndex {
	all := l.counted[of]
	if all == nil {
		all = &countIndex{}
		l.counted[of] = all
	}
	return all
}

// Counted adds to a range its source's cumulative counts by severity, before the range and through
// its end, as far as they are known.
func (l *Log) Counted(ctx context.Context, of model.EventRange) (model.CountedRange, error) {
	defer l.hold()()
	return l.countEnds(ctx, of)
}

// countEnds is Counted for callers that have called hold, since dropping a segment changes the
// counts.
func (l *Log) countEnds(ctx context.Context, of model.EventRange) (counted model.CountedRange, err error) {
	counted.EventRange = of
	counted.Before, err = l.countUpTo(ctx, of.EventSource, of.First-1)
	if err == nil {
		counted.Through, err = l.countUpTo(ctx, of.EventSource, of.Last)
	}
	return counted, err
}

// countUpTo returns a source's cumulative counts through a number, or zeros if they are unknown. It
// counts on from the nearest stored entry.
func (l *Log) countUpTo(ctx context.Context, of model.EventSource, number uint64) (model.SeverityCounts, error) {
	of = l.countsKey(of)
	l.covering.RLock()
	from := l.counted[of].before(number)
	// Counting needs every event between the two numbers, of all severities.
	dense := of.Origin == l.node || l.covered[of] != nil && len(l.covered[of].known[model.SeverityDebug].within(from.number+1, number)) == 1
	l.covering.RUnlock()
	if from.number == number {
		return from.counts, nil
	}
	if !dense || number-from.number > maxCounting {
		return model.SeverityCounts{}, nil
	}
	to, err := l.extendCounts(ctx, of, from, number)
	if err != nil || !to.known() {
		return model.SeverityCounts{}, ignoreGone(err)
	}
	l.covering.Lock()
	defer l.covering.Unlock()
	l.countsOf(of).addRecent(to)
	return to.counts, nil
}

func ignoreGone(err error) error {
	if errors.Is(err, errSegmentGone) {
		return nil
	}
	return err
}

// alignCounted shrinks a range of another node's events to boundaries with known counts, if
// possible, so that the receiver gets counts for it.
func (l *Log) alignCounted(of *model.EventRange) {
	l.covering.RLock()
	defer l.covering.RUnlock()
	all := l.counted[of.EventSource]
	if all == nil {
		return
	}
	if from, _ := all.find(of.First - 1); from < len(all.stored) && of.First > 1 && all.stored[from].number < of.Last {
		of.First = all.stored[from].number + 1
	}
	if last := all.before(of.Last).number; last >= of.First {
		of.Last = last
	}
}

// extendCounts extends cumulative counts up to number. The result is unknown if any event in between is
// missing.
func (l *Log) extendCounts(ctx context.Context, of model.EventSource, at cumulativeCount, number uint64) (cumulativeCount, error) {
	at.segment = 0
	runs := l.runsOfRange(model.EventRange{EventSource: of, First: at.number + 1, Last: number})
	slices.SortFunc(runs, func(a, b segmentRun) int { return cmp.Compare(a.first, b.first) })
	for i := range runs {
		s := &runs[i]
		if s.last <= at.number {
			continue
		}
		from := s.from - 1
		if s.first <= at.number {
			from = at.key
		}
		if s.first > at.number+1 || from < s.from-1 || from > s.to {
			return cumulativeCount{}, nil
		}
		through := min(number, s.last)
		last, err := s.count(ctx, from, through-at.number, &at)
		if err != nil || last != through { // some events in the range are missing
			return cumulativeCount{}, err
		}
		at.number = through
	}
	return at, nil
}

// count adds the severities of up to limit events after a key, and returns the last event's number.
func (s *segmentRun) count(ctx context.Context, from model.EventKey, limit uint64, to *cumulativeCount) (number uint64, err error) {
	if !s.lockRows() {
		return s.compactedCount(ctx, from, limit, to)
	}
	defer s.mu.RUnlock()
	if s.db == nil {
		return 0, errSegmentGone
	}
	rows, err := s.db.QueryContext(ctx, `SELECT severity, count(*), max(key), max(number) FROM
		(SELECT severity, key, number FROM events WHERE key > ?1 AND key <= ?2 ORDER BY key LIMIT ?3) GROUP BY severity`, int64(from), int64(s.to), limit)
	if err != nil {
		return 0, err
	}
	defer rows.Close()
	for rows.Next() {
		var severity int
		var count, highest uint64
		var last model.EventKey
		if err := rows.Scan(&severity, &count, &last, &highest); err != nil {
			return 0, err
		}
		if severity < int(model.SeverityDebug) || severity > int(model.SeverityCritical) {
			severity = int(model.SeverityInfo) // a damaged row; reading it reports that
		}
		to.counts[severity] += count
		to.key, number = max(to.key, last), max(number, highest)
	}
	return number, rows.Err()
}

// Severities returns a range's event counts by severity, or zeros if they are unknown.
func (l *Log) Severities(of *model.CountedRange) (between model.SeverityCounts) {
	before, known := l.knownCounts(of.EventSource, of.First-1, of.Before)
	through, knownToo := l.knownCounts(of.EventSource, of.Last, of.Through)
	if !known || !knownToo {
		return between
	}
	for severity := range between {
		if before[severity] > through[severity] {
			return model.SeverityCounts{} // the other node's counts contradict each other
		}
		between[severity] = through[severity] - before[severity]
	}
	return between
}

// knownCounts returns the cumulative counts up to a number: those just received if valid, otherwise
// the stored ones.
func (l *Log) knownCounts(of model.EventSource, number uint64, received model.SeverityCounts) (counts model.SeverityCounts, known bool) {
	if number == 0 || received.Sum() == number {
		return received, true
	}
	l.covering.RLock()
	defer l.covering.RUnlock()
	kept := l.counted[l.countsKey(of)].before(number)
	return kept.counts, kept.number == number
}
