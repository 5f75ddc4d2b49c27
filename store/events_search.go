package store

import (
	"context"
	"errors"
	"slices"

	"banyan/model"
)

// EventSearch says which events are looked for in the order in which they were committed, each at its origin: the same at all nodes that have them.
type EventSearch struct {
	From, Until model.Time       // committed at or after the one, and before the other; 0 is no bound
	After       model.EventPlace // behind this one in the order that is asked for; the zero place is none
	Newest      bool             // from the newest to the oldest
	Least       model.Severity
	Words       Words
	Limit       int // how many at most, default 1,000
	Wanted      func(*model.KeptEvent) bool
	Where       func(*model.KeptEvent) bool // as those of EventQuery
	Pushdown    Pushdown
}

// Meant reports whether an event fulfils everything but Wanted and Where.
func (q *EventSearch) Meant(e *model.KeptEvent) bool {
	if e.Severity < q.Least || e.Committed < q.From || q.Until != 0 && e.Committed >= q.Until || len(q.Words) > 0 && !q.Words.In(q.Words.searched(&e.Event)) {
		return false
	}
	return q.After.IsZero() || q.Before(q.After, e.Place())
}

// Before reports whether a place comes before another one in the order that is asked for.
func (q *EventSearch) Before(a, b model.EventPlace) bool {
	if q.Newest {
		a, b = b, a
	}
	return a.Compare(b) < 0
}

// mostRanked is how many bytes of events are found at once: a search for many long ones would need memory for all of them.
const mostRanked = 2 << 20

// EventsFound are the first events in the order that was asked for: as many as the limit says, or fewer where they are long.
type EventsFound struct {
	Events  []model.KeptEvent
	More    bool // there may be others behind the last one
	Damaged int  // how many were left out, since they are not as they were written
}

// Search finds the first events in the order in which they were committed. Events lie in the order in which they came here, so it goes through those that came when
// something could come that still counts. When ctx ends it returns that, with what it has found until then.
func (l *EventLog) Search(ctx context.Context, q EventSearch) (*EventsFound, error) {
	if q.Limit <= 0 {
		q.Limit = readAtOnce
	}
	r := &ranking{EventSearch: q, last: l.Last(), first: model.EventPlace{Committed: q.From}, end: model.LastEventPlace}
	if q.Until != 0 {
		r.end = model.EventPlace{Committed: q.Until}
	}
	if q.Newest && !q.After.IsZero() && q.After.Compare(r.end) < 0 {
		r.end = q.After
	}
	l.mu.RLock()
	segments := slices.Clone(l.segments)
	l.mu.RUnlock()
	if q.Newest {
		slices.Reverse(segments)
	}
	for _, s := range segments {
		if err := s.rank(ctx, r); err != nil && !errors.Is(err, errSegmentGone) {
			return &r.found, errors.Join(ctx.Err(), s.named(err))
		}
	}
	return &r.found, nil
}

// ranking is what was found so far, in order, and between which places something could still count: first is included, end is not.
type ranking struct {
	EventSearch
	last       model.EventKey // newer ones are for the next search: nobody can say yet whose they are
	first, end model.EventPlace
	found      EventsFound
}

// counts reports whether an event stands between the bounds.
func (r *ranking) counts(e *model.KeptEvent) bool {
	place := e.Place()
	if place.Compare(r.first) < 0 || place.Compare(r.end) >= 0 || !r.Newest && !r.After.IsZero() && place.Compare(r.After) <= 0 {
		return false
	}
	return r.Wanted == nil || r.Wanted(e)
}

// add ranks events. Once there are enough, only what stands before the last of them counts.
func (r *ranking) add(page *EventPage) {
	r.found.Damaged += len(page.Damaged)
	all := append(r.found.Events, page.Events...)
	slices.SortFunc(all, func(a, b model.KeptEvent) int {
		if r.Before(a.Place(), b.Place()) {
			return -1
		}
		return 1 // no two have one place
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

// enough is how many events fill what is told at once; 0 where they do not.
func (r *ranking) enough(all []model.KeptEvent) int {
	size := 0
	for i := range all {
		if size += all[i].Size(); i+1 == r.Limit || size >= mostRanked {
			return i + 1
		}
	}
	return 0
}

// rank goes through a segment, a page at a time: each makes it less what could still count.
func (s *segment) rank(ctx context.Context, r *ranking) error {
	q := EventQuery{Newest: r.Newest, Least: r.Least, Words: r.Words, Limit: r.Limit, Bytes: mostRanked, Wanted: r.counts, Where: r.Where, Pushdown: r.Pushdown}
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
		q.committedFrom, q.committedTo = int64(from)/1000, int64(r.end.Committed)/1000
		page := &EventPage{}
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

// span are the keys between which all events of the segment lie.
func (s *segment) span() (after, before model.EventKey) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	first, last := s.runs.bounds()
	if first == 0 {
		return 0, 0
	}
	return first - 1, last + 1
}

// keys are the first and the last key that events of the segment can have which were committed between two instants.
func (s *segment) keys(from, to model.Time) (first, last model.EventKey) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.late.keys(from, to)
}
