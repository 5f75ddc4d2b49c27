package eventlog

import (
	"context"
	"errors"
	"slices"

	"banyan/model"
)

// Search selects events in the order of their commit at their origin, which is the same on
// every node.
type Search struct {
	From, Until model.Time       // commit time; From inclusive, Until exclusive; 0 for no bound
	After       model.EventPlace // continue after this place, in the requested order; zero to start
	Newest      bool             // newest first
	Least       model.Severity
	Words       Words
	Limit       int // maximum number of events, default 1,000
	Wanted      func(*model.KeptEvent) bool
	Where       func(*model.KeptEvent) bool // as in Query
	Pushdown    Pushdown
}

// Meant reports whether an event matches all criteria of the search except Wanted and Where.
func (q *Search) Meant(e *model.KeptEvent) bool {
	outOfRange := e.Committed < q.From || q.Until != 0 && e.Committed >= q.Until
	if e.Severity < q.Least || outOfRange {
		return false
	}
	if len(q.Words) > 0 && !q.Words.In(q.Words.searched(&e.Event)) {
		return false
	}
	return q.After.IsZero() || q.Before(q.After, e.Place())
}

// Before reports whether a comes before b in the requested order.
func (q *Search) Before(a, b model.EventPlace) bool {
	if q.Newest {
		a, b = b, a
	}
	return a.Compare(b) < 0
}

// maxRanked limits the bytes of events in one result, so that a search for many large events does
// not hold them all.
const maxRanked = 2 << 20

// Found holds the first events in the requested order: up to the limit, or fewer if they are
// large.
type Found struct {
	Events  []model.KeptEvent
	More    bool // more events may follow the last one returned
	Damaged int  // events skipped for a bad checksum
}

// Search finds the first events in commit order. The log is in arrival order, so it scans the keys
// at which a better match could still have arrived. If ctx ends, it returns that error with the
// results so far.
func (l *Log) Search(ctx context.Context, q Search) (*Found, error) {
	l.reading.RLock()
	defer l.reading.RUnlock()

	if q.Limit <= 0 {
		q.Limit = readAtOnce
	}
	r := &ranking{Search: q, skipped: l.refetched, last: l.Last(), first: model.EventPlace{Committed: q.From}, end: model.LastEventPlace}
	if q.Until != 0 {
		r.end = model.EventPlace{Committed: q.Until}
	}
	if q.Newest && !q.After.IsZero() && q.After.Compare(r.end) < 0 {
		r.end = q.After
	}

	segments := l.segmentList()
	if q.Newest {
		slices.Reverse(segments)
	}
	for _, s := range segments {
		if err := s.rank(ctx, r); err != nil && !errors.Is(err, errSegmentGone) {
			return &r.found, errors.Join(ctx.Err(), s.wrapCorrupt(err))
		}
	}
	return &r.found, nil
}

// ranking holds the sorted results so far, and the range of places that could still improve them:
// first is inclusive, end exclusive.
type ranking struct {
	Search
	last       model.EventKey // newer events have no run yet, and are left for the next search
	first, end model.EventPlace
	found      Found
	skipped    *refetched
}

// admits reports whether an event is within the range, and wanted.
func (r *ranking) admits(e *model.KeptEvent) bool {
	place := e.Place()
	outOfRange := place.Compare(r.first) < 0 || place.Compare(r.end) >= 0
	onEarlierPage := !r.Newest && !r.After.IsZero() && place.Compare(r.After) <= 0
	if outOfRange || onEarlierPage {
		return false
	}
	return r.Wanted == nil || r.Wanted(e)
}

// add merges a page into the results. Once there are enough, it narrows the range to the worst of
// them.
func (r *ranking) add(page *Page) {
	r.found.Damaged += len(page.Damaged)
	all := append(r.found.Events, page.Events...)
	slices.SortFunc(all, func(a, b model.KeptEvent) int {
		if r.Before(a.Place(), b.Place()) {
			return -1
		}
		return 1 // two events never have the same place
	})
	if enough := r.enough(all); enough > 0 {
		clear(all[enough:])
		all = all[:enough]
		r.found.More = true
		if worst := all[enough-1].Place(); r.Newest {
			r.first = worst
		} else {
			r.end = worst
		}
	}
	r.found.Events = all
}

// enough returns how many events fill one result, or 0 if these do not.
func (r *ranking) enough(all []model.KeptEvent) int {
	size := 0
	for i := range all {
		size += all[i].Size()
		if i+1 == r.Limit || size >= maxRanked {
			return i + 1
		}
	}
	return 0
}

// rank scans a segment page by page. Each page narrows the remaining range.
func (s *segment) rank(ctx context.Context, r *ranking) error {
	q := Query{Newest: r.Newest, Least: r.Least, Words: r.Words, Limit: r.Limit, Bytes: maxRanked, Wanted: r.admits, Where: r.Where, Pushdown: r.Pushdown}
	q.skipped = r.skipped
	after, before := s.span()
	before = min(before, r.last+1)
	for {
		from := r.first.Committed
		if !r.Newest {
			from = max(from, r.After.Committed)
		}
		first, last := s.keys(from, r.end.Committed)
		q.After, q.Before = max(after, first-1), min(before, last+1)
		if q.After+1 >= q.Before {
			return nil
		}
		q.committedFrom = int64(from) / 1000
		q.committedTo = int64(r.end.Committed) / 1000
		page := &Page{}
		err := s.read(ctx, q, page)
		r.add(page)
		if err != nil || !q.full(page) {
			return err
		}
		if r.Newest {
			before = page.Reached
		} else {
			after = page.Reached
		}
	}
}

// span returns exclusive bounds on the segment's keys.
func (s *segment) span() (after, before model.EventKey) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	first, last := s.runs.bounds()
	if first == 0 {
		return 0, 0
	}
	return first - 1, last + 1
}

// keys returns the first and last key possible in this segment for events committed between two
// times.
func (s *segment) keys(from, to model.Time) (first, last model.EventKey) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.late.keys(from, to)
}
