package store

import (
	"context"
	"errors"
	"math"
	"slices"

	"banyan/model"
)

// EventQuery says which events of the log are read, and in which order.
type EventQuery struct {
	After, Before model.EventKey // both exclusive; 0 is no bound
	Newest        bool           // from the newest to the oldest, else as they came
	Least         model.Severity // of this severity and above; 0 is all
	Words         Words          // that the message has; none for all
	Limit         int            // how many at most, default 1,000
	Bytes         int            // a page ends behind the event with which it has so many bytes, too; 0 is no bound
	// Wanted reports whether an event counts; nil where all do. It is asked in the order of reading, and must be quick.
	Wanted func(*model.KeptEvent) bool
	// Where is the same for what may take long: nobody waits for it, and it is asked of those that are wanted.
	Where    func(*model.KeptEvent) bool
	Pushdown Pushdown

	committedFrom, committedTo int64            // between these microseconds, both included; both 0 for any time
	among                      []model.EventKey // these only; nil for all
}

// EventPage is what was read.
type EventPage struct {
	Events []model.KeptEvent
	// Reached is the key up to which everything was looked at, so that reading can go on there.
	Reached model.EventKey
	// Full says that reading ended there before all was looked at: there may be more.
	Full bool
	// Damaged are events that are on disk and not as they were written. They are not told.
	Damaged []model.EventKey

	bytes int // of the events
}

// full reports whether a page has all that one may have.
func (q *EventQuery) full(page *EventPage) bool {
	return len(page.Events) >= q.Limit || q.Bytes > 0 && page.bytes >= q.Bytes
}

// readAtOnce is how many rows are read before others may close the file.
const readAtOnce = 1000

// Read reads a page of events. Everything that was written before Read is called is found. When ctx ends there is an error and a page as well, with what was found until
// then: reading can go on behind it, unless it has reached nothing.
func (l *EventLog) Read(ctx context.Context, q EventQuery) (*EventPage, error) {
	if q.Limit <= 0 {
		q.Limit = readAtOnce
	}
	if q.Before == 0 {
		q.Before = math.MaxInt64
	}
	// What is committed meanwhile can be read, but nobody can say yet whose it is: it is for the next page.
	q.Before = min(q.Before, l.Last()+1)
	var segments []*segment
	if !l.severe.noneAfter(q.After, q.Least) {
		segments = l.between(q.After, q.Before)
	}
	if q.Newest {
		slices.Reverse(segments)
	}
	page := &EventPage{Full: true}
	for i, s := range segments {
		if i > 0 && q.Newest {
			page.Reached = segments[i-1].begin.key + 1
		} else if i > 0 {
			page.Reached = s.begin.key
		}
		if err := s.read(ctx, q, page); err != nil && !errors.Is(err, errSegmentGone) {
			return page, errors.Join(ctx.Err(), s.named(err))
		}
		if q.full(page) {
			return page, nil
		}
	}
	page.Full = false
	if q.Newest {
		page.Reached = q.After + 1
	} else {
		page.Reached = max(q.After, q.Before-1)
	}
	return page, nil
}

// named is an error of reading, with the segment where that is damaged: so that whoever reads knows that it would fail again.
func (s *segment) named(err error) error {
	if isDamaged(err) {
		return model.Errorf(model.KindCorrupt, "segment %d of the event log is damaged: %w", s.ordinal, err)
	}
	return err
}

// between are the segments that can have keys between two others.
func (l *EventLog) between(after, before model.EventKey) (found []*segment) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	for i, s := range l.segments {
		if s.begin.key+1 < before && (i+1 == len(l.segments) || l.segments[i+1].begin.key > after) {
			found = append(found, s)
		}
	}
	return found
}

// read reads on until the page is full or the segment ends.
func (s *segment) read(ctx context.Context, q EventQuery, page *EventPage) error {
	if len(q.Words) == 0 || q.Words.IsAnywhere() || s.blocks.Load() != nil {
		return s.scan(ctx, q, page)
	}
	// What the index has not reached is gone through.
	reached := s.text.through()
	indexed, others := q, q
	indexed.Before, others.After = min(q.Before, reached+1), max(q.After, reached)
	if q.Newest {
		if err := s.scan(ctx, others, page); err != nil || q.full(page) {
			return err
		}
		return s.search(ctx, indexed, page)
	}
	if err := s.search(ctx, indexed, page); err != nil || q.full(page) {
		return err
	}
	return s.scan(ctx, others, page)
}

// search reads events that the index of words names. Where that cannot be read any more it goes through all.
func (s *segment) search(ctx context.Context, q EventQuery, page *EventPage) error {
	for q.After+1 < q.Before {
		keys, err := s.text.find(ctx, q.Words, q.After, q.Before, q.Newest, readAtOnce)
		if isUnreadable(err) {
			s.text.damaged.Store(true)
			return s.scan(ctx, q, page)
		}
		if errors.Is(err, errSegmentGone) { // or the index was closed to be made anew
			return s.scan(ctx, q, page)
		}
		if err != nil {
			return err
		}
		if len(keys) > 0 {
			named, last := q, keys[len(keys)-1]
			named.among, named.After, named.Before = keys, min(keys[0], last)-1, max(keys[0], last)+1
			if err := s.scan(ctx, named, page); err != nil || q.full(page) {
				return err
			}
			q.pass(last)
		}
		if len(keys) < readAtOnce {
			return nil
		}
	}
	return nil
}

// scan goes through events.
func (s *segment) scan(ctx context.Context, q EventQuery, page *EventPage) error {
	for q.After+1 < q.Before && !q.full(page) {
		if err := s.chunk(ctx, &q, page); err != nil {
			return err
		}
	}
	return nil
}
