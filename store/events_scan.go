package store

import (
	"context"
	"database/sql"
	"errors"
	"math"
	"runtime"
	"slices"
	"sync"
	"time"

	"banyan/model"
)

// EventScan says which events are gone through. Place, order and limit of the search mean nothing.
type EventScan struct {
	EventSearch
	// Numbers says of a source below which number its events count: 0 is none, AllNumbers all of them.
	Numbers func(model.EventSource) uint64
	// Alike has events told together that are of one context, source, name and severity, and were committed within the same Period since 1970, in whole microseconds and 0 for
	// all time; there may be more than one of each. Such an event has no message, fields and time of its own, and is not compared with how it was written. With Words, or a Where that Pushdown does not
	// decide, events may be told one by one all the same.
	Alike  bool
	Period time.Duration
	// Damaged is told of each event that does not count, since it is not as it was written; nil for nobody. Sums have such an event still.
	Damaged func(model.EventKey)
}

// AllNumbers is above all numbers.
const AllNumbers = math.MaxUint64

// nearRuns is how many events are gone through rather than asking for what is behind them anew.
const nearRuns = 1000

// Scan goes through all events that fulfil a question, in no order, and only through files and runs that can have some. do is told how many events one stands for, and must
// not keep it. When ctx ends Scan returns that.
func (l *EventLog) Scan(ctx context.Context, q EventScan, do func(e *model.KeptEvent, count uint64)) error {
	last, until := l.Last(), q.Until
	l.mu.RLock()
	segments := slices.Clone(l.segments)
	l.mu.RUnlock()
	if until == 0 {
		until = math.MaxInt64
	}
	for i, s := range segments {
		first, end := s.keys(q.From, until)
		scan := EventQuery{
			After: max(first, 1) - 1, Before: min(end, last) + 1, Least: q.Least, Words: q.Words, Limit: readAtOnce, Bytes: mostRanked, Wanted: q.Wanted, Where: q.Where,
			Pushdown:      q.Pushdown,
			committedFrom: int64(q.From+999) / 1000, committedTo: int64(until-1) / 1000,
		}
		if err := s.count(ctx, scan, i == len(segments)-1, &q, do); err != nil && !errors.Is(err, errSegmentGone) {
			return errors.Join(ctx.Err(), s.named(err))
		}
	}
	return nil
}

// count goes through the events of a question, but for those that were summed up where that answers.
func (s *segment) count(ctx context.Context, scan EventQuery, written bool, q *EventScan, do func(*model.KeptEvent, uint64)) (err error) {
	rest := []keyRange{{from: scan.After + 1, to: scan.Before - 1}}
	summable := q.Alike && len(q.Words) == 0 && q.Where == nil
	if summable {
		if rest, err = s.summed(ctx, &scan, q, do); err != nil {
			return err
		}
	}
	for _, part := range rest {
		for _, k := range s.between(part.from, part.to, q.Numbers) {
			scan.After, scan.Before = k.from-1, k.to+1
			switch {
			case s.blocks.Load() != nil:
				err = s.scanBlocks(ctx, scan, q, do)
			case summable && k.whole:
				err = s.alike(ctx, scan, k.events, written, q, do)
			default:
				err = s.each(ctx, scan, q, do)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// keyRange is keys, both included.
type keyRange struct {
	from, to model.EventKey
	events   uint64 // about
	whole    bool   // every event between them counts
}

// long reports whether it is worth asking for what all of them have in common.
func (k *keyRange) long() bool { return k.whole && k.events > nearRuns }

// between are the keys of runs between two others that have numbers which count. Short ones that are near each other are one range.
func (s *segment) between(first, last model.EventKey, numbers func(model.EventSource) uint64) (found []keyRange) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	passed := uint64(0)
	for r := range s.runs.since(first) {
		if r.from > last {
			break
		}
		below := numbers(r.source())
		if r.first >= below {
			passed += r.last - r.first + 1
			continue
		}
		k := keyRange{max(r.from, first), min(r.to, last), r.last - r.first + 1, r.last < below}
		if whole := r.to - r.from; whole > k.to-k.from {
			k.events = uint64(float64(k.events)*float64(k.to-k.from)/float64(whole)) + 1
		}
		if n := len(found); n > 0 && (passed == 0 && found[n-1].whole && k.whole || passed <= nearRuns && !found[n-1].long() && !k.long()) {
			before := &found[n-1]
			before.to, before.events, before.whole = k.to, before.events+passed+k.events, before.whole && k.whole && passed == 0
		} else {
			found = append(found, k)
		}
		passed = 0
	}
	return found
}

// each reads a page at a time.
func (s *segment) each(ctx context.Context, q EventQuery, scan *EventScan, do func(*model.KeptEvent, uint64)) error {
	wanted := q.Wanted
	q.Wanted = func(e *model.KeptEvent) bool {
		return e.Position.Number < scan.Numbers(e.Place().EventSource) && (wanted == nil || wanted(e))
	}
	for {
		page := &EventPage{}
		if err := s.read(ctx, q, page); err != nil {
			return err
		}
		for i := range page.Events {
			do(&page.Events[i], 1)
		}
		for _, key := range page.Damaged {
			if scan.Damaged != nil {
				scan.Damaged(key)
			}
		}
		if !q.full(page) {
			return nil
		}
		q.After = page.Reached
	}
}

// countedAtOnce is how many rows are counted before who writes may go on; about so many where nobody does.
const countedAtOnce = 5000

// alike counts by SQLite, which takes a tenth of what it takes to read each event, and by all processors. Where it meets an event that is damaged, those around it are read.
func (s *segment) alike(ctx context.Context, q EventQuery, events uint64, written bool, scan *EventScan, do func(*model.KeptEvent, uint64)) error {
	var mu sync.Mutex // guards next, and whoever hears of groups
	next, step := q.After, max((q.Before-q.After)/model.EventKey(events/countedAtOnce+1), 1)
	take := func() (part EventQuery, more bool, err error) {
		mu.Lock()
		defer mu.Unlock()
		part = q
		part.After, part.Before = next, min(next+step, q.Before-1)+1
		if written { // much may have come within a moment
			err = s.cut(ctx, &part)
		}
		next = part.Before - 1
		return part, part.After < next, err
	}
	count := func(part *EventQuery) error {
		groups, err := s.groups(ctx, part, scan.Period)
		mu.Lock()
		defer mu.Unlock()
		if model.KindOf(err) == model.KindCorrupt || errors.Is(err, errCompacted) {
			return s.each(ctx, *part, scan, do)
		}
		for i := range groups {
			if g := &groups[i]; q.Wanted == nil || q.Wanted(g.event) {
				do(g.event, g.count)
			}
		}
		return err
	}
	problems := make([]error, min(uint64(runtime.GOMAXPROCS(0)), events/countedAtOnce+1))
	var work sync.WaitGroup
	for i := range problems {
		work.Go(func() {
			for problems[i] == nil {
				part, more, err := take()
				if problems[i] = err; err != nil || !more {
					return
				}
				problems[i] = count(&part)
			}
		})
	}
	work.Wait()
	return errors.Join(problems...)
}

// cut lets a question end where so many rows were looked at.
func (s *segment) cut(ctx context.Context, q *EventQuery) error {
	if !s.lockRows() {
		return nil
	}
	defer s.mu.RUnlock()
	if s.db == nil {
		return errSegmentGone
	}
	var last int64
	err := s.db.QueryRowContext(ctx, "SELECT key FROM events WHERE key > ?1 AND key < ?2 ORDER BY key LIMIT 1 OFFSET ?3", int64(q.After), int64(q.Before), countedAtOnce-1).Scan(&last)
	switch {
	case err == nil:
		q.Before = model.EventKey(last) + 1
	case errors.Is(err, sql.ErrNoRows):
		return nil
	}
	return err
}

// group is events that are alike.
type group struct {
	event *model.KeptEvent
	count uint64
}

// groups counts the rows of a question.
func (s *segment) groups(ctx context.Context, q *EventQuery, period time.Duration) (groups []group, err error) {
	if !s.lockRows() {
		return nil, errCompacted
	}
	defer s.mu.RUnlock()
	if s.db == nil {
		return nil, errSegmentGone
	}
	length := max(period.Microseconds(), 1)
	if period == 0 {
		length = math.MaxInt64
	}
	// What has many values is compared first.
	rows, err := s.db.QueryContext(ctx, `SELECT min(key), severity, context, source, name, ((key >> 11) - late) / ?3 AS period, count(*) FROM events NOT INDEXED
		WHERE key > ?1 AND key < ?2 AND severity >= ?4 AND (key >> 11) - late BETWEEN ?5 AND ?6 GROUP BY source, name, context, severity, period`,
		int64(q.After), int64(q.Before), length, int64(q.Least), q.committedFrom, q.committedTo)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		var r eventRow
		var at int64
		var count uint64
		if err := rows.Scan(&r.key, &r.severity, &r.context, &r.source, &r.name, &at, &count); err != nil {
			return nil, err
		}
		e, err := s.event(ctx, &r, nil)
		if err != nil {
			return nil, err
		}
		e.Committed = model.Time(at * length * 1000)
		groups = append(groups, group{e, count})
	}
	return groups, rows.Err()
}

// Sources are those of which events are here, each with the least number that is.
func (l *EventLog) Sources() map[model.EventSource]uint64 {
	l.mu.RLock()
	defer l.mu.RUnlock()
	from := map[model.EventSource]uint64{}
	for _, s := range l.segments {
		s.mu.RLock()
		for source, first := range s.runs.beginnings() {
			if before, there := from[source]; !there || first < before {
				from[source] = first
			}
		}
		s.mu.RUnlock()
	}
	return from
}
