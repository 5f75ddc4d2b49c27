package eventlog

import (
	"context"
	"errors"
	"math"
	"slices"

	"banyan/model"
	"banyan/store/internal/sqlite"
)

// Query selects events from the log, and their order.
type Query struct {
	After, Before model.EventKey // both exclusive; 0 for no bound
	Newest        bool           // newest first; otherwise in arrival order
	Least         model.Severity // minimum severity; 0 for all
	Words         Words          // terms that the message must have
	Limit         int            // maximum number of events, default 1,000
	Bytes         int            // a page also ends once it reaches this size; 0 for no limit
	// Wanted filters events; nil accepts all. It is called in reading order, must be fast, and must
	// not retain the pointer.
	Wanted func(*model.KeptEvent) bool
	// Where is a second filter that may be slow. It runs without locks, on the events that Wanted
	// accepts.
	Where    func(*model.KeptEvent) bool
	Pushdown Pushdown

	committedFrom, committedTo int64 // microseconds, inclusive; both 0 for any time
	fetched                    int   // rows fetched for this query so far
	skipped                    *refetched
}

// Page is the result of one read.
type Page struct {
	Events []model.KeptEvent
	// Reached is the key up to which everything was examined. Reading can continue from it.
	Reached model.EventKey
	// Full means that reading stopped early, so there may be more.
	Full bool
	// Damaged lists events that fail their checksum. They are not returned.
	Damaged []model.EventKey

	bytes int // size of Events
}

// full reports whether a page has reached the query's limits.
func (q *Query) full(page *Page) bool {
	return len(page.Events) >= q.Limit || q.Bytes > 0 && page.bytes >= q.Bytes
}

// readAtOnce is how many rows are read per hold of the segment's lock.
const readAtOnce = 1000

// Read reads a page of events, and sees everything written before the call. If ctx ends, it returns
// an error together with the partial page, from which reading can continue unless Reached is 0.
func (l *Log) Read(ctx context.Context, q Query) (*Page, error) {
	l.reading.RLock()
	defer l.reading.RUnlock()

	if q.Limit <= 0 {
		q.Limit = readAtOnce
	}
	if q.Before == 0 {
		q.Before = math.MaxInt64
	}

	// Events committed meanwhile are readable but have no run yet, so leave them for the next page.
	q.Before = min(q.Before, l.Last()+1)
	q.skipped = l.refetched
	var segments []*segment
	if !l.severe.noneAfter(q.After, q.Least) {
		segments = l.between(q.After, q.Before)
	}
	if q.Newest {
		slices.Reverse(segments)
	}

	page := &Page{Full: true}
	for i, s := range segments {
		if i > 0 && q.Newest {
			page.Reached = segments[i-1].begin.Key + 1
		} else if i > 0 {
			page.Reached = s.begin.Key
		}
		if err := s.read(ctx, q, page); err != nil && !errors.Is(err, errSegmentGone) {
			return page, errors.Join(ctx.Err(), s.wrapCorrupt(err))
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

// wrapCorrupt marks a read error as corruption of this segment, if it is, so that the caller knows a
// retry would fail.
func (s *segment) wrapCorrupt(err error) error {
	if sqlite.IsDamaged(err) {
		return model.Errorf(model.KindCorrupt, "segment %d of the event log is damaged: %w", s.ordinal, err)
	}
	return err
}

// between returns the segments that may have keys between two others.
func (l *Log) between(after, before model.EventKey) (found []*segment) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	for i, s := range l.segments {
		if s.begin.Key+1 < before && (i+1 == len(l.segments) || l.segments[i+1].begin.Key > after) {
			found = append(found, s)
		}
	}
	return found
}

// read continues until the page is full or the segment ends.
func (s *segment) read(ctx context.Context, q Query, page *Page) error {
	for q.After+1 < q.Before && !q.full(page) {
		if err := s.chunk(ctx, &q, page); err != nil {
			return err
		}
	}
	return nil
}
