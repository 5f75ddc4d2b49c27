package eventlog

import (
	"context"
	"errors"
	"math"
	"time"

	"banyan/model"
)

// Scan selects the events of a scan. The search's After, Newest and Limit are ignored.
type Scan struct {
	Search
	// Numbers returns the number below which a source's events count: 0 for none, AllNumbers for
	// all.
	Numbers func(model.EventSource) uint64
	// Alike groups events by context, source, name, severity and commit Period. Periods are whole
	// microseconds, aligned to 1970; 0 means one period. A group may be reported in several parts.
	// Its event has no message, fields or time. With a Where that Pushdown does not decide, events
	// are still reported one by one.
	Alike  bool
	Period time.Duration
	// Damaged, if not nil, is called for each event that is skipped for a bad checksum. Precomputed
	// sums still include such events.
	Damaged func(model.EventKey)
}

// AllNumbers is greater than every event number.
const AllNumbers = math.MaxUint64

// nearRuns is how many unwanted events are scanned through rather than starting a new statement.
const nearRuns = 1000

// Scan visits all matching events in no particular order, skipping files and runs that cannot
// match. do receives an event and how many it stands for, and must not retain it. If ctx ends, Scan
// returns its error.
func (l *Log) Scan(ctx context.Context, q Scan, do func(e *model.KeptEvent, count uint64)) error {
	l.reading.RLock()
	defer l.reading.RUnlock()

	last, until := l.Last(), q.Until
	if until == 0 {
		until = math.MaxInt64
	}
	for _, s := range l.segmentList() {
		first, end := s.keys(q.From, until)
		if after, before := s.span(); end <= after || first >= before || !s.hasAny(q.Numbers) {
			continue
		}
		scan := Query{
			After: max(first, 1) - 1, Before: min(end, last) + 1, Least: q.Least, Words: q.Words, Limit: readAtOnce, Bytes: maxRanked, Wanted: q.Wanted, Where: q.Where,
			Pushdown: q.Pushdown, skipped: l.refetched,
			committedFrom: int64(q.From+999) / 1000, committedTo: int64(until-1) / 1000,
		}
		if err := s.count(ctx, scan, &q, do); err != nil && !errors.Is(err, errSegmentGone) {
			return errors.Join(ctx.Err(), s.wrapCorrupt(err))
		}
	}
	return nil
}

// hasAny reports whether a segment has numbers that count.
func (s *segment) hasAny(numbers func(model.EventSource) uint64) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for source, first := range s.runs.beginnings() {
		if first < numbers(source) {
			return true
		}
	}
	return false
}

// count scans a segment's matching events, using precomputed sums where they suffice.
func (s *segment) count(ctx context.Context, scan Query, q *Scan, do func(*model.KeptEvent, uint64)) (err error) {
	rest := []keyRange{{from: scan.After + 1, to: scan.Before - 1}}
	unfiltered := len(q.Words) == 0 && q.Where == nil && !scan.skipped.overlaps(scan.After, scan.Before)
	if q.Alike && unfiltered {
		if rest, err = s.countFromSums(ctx, &scan, q, do); err != nil {
			return err
		}
	}
	for _, part := range rest {
		for _, k := range s.between(part.from, part.to, q.Numbers) {
			scan.After, scan.Before = k.from-1, k.to+1
			if err := s.scanRange(ctx, scan, k.events, q, do); err != nil {
				return err
			}
		}
	}
	return nil
}

// keyRange is an inclusive range of keys.
type keyRange struct {
	from, to model.EventKey
	events   uint64 // approximate count
	whole    bool   // every event in it counts
}

// long reports whether the range is worth counting in bulk.
func (k *keyRange) long() bool { return k.whole && k.events > nearRuns }

// mergesWith reports whether the next range should be joined to k. skipped is the number of events
// between the two.
func (k *keyRange) mergesWith(next *keyRange, skipped uint64) bool {
	contiguous := skipped == 0 && k.whole && next.whole
	shortAndClose := skipped <= nearRuns && !k.long() && !next.long()
	return contiguous || shortAndClose
}

// between returns the key ranges, between first and last, of the runs whose numbers count. Short
// ranges that are close together are merged.
func (s *segment) between(first, last model.EventKey, numbers func(model.EventSource) uint64) (found []keyRange) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	skipped := uint64(0)
	for r := range s.runs.since(first) {
		if r.from > last {
			break
		}
		below := numbers(r.source())
		if r.first >= below {
			skipped += r.last - r.first + 1
			continue
		}
		k := keyRange{max(r.from, first), min(r.to, last), r.last - r.first + 1, r.last < below}
		if whole := r.to - r.from; whole > k.to-k.from {
			k.events = uint64(float64(k.events)*float64(k.to-k.from)/float64(whole)) + 1
		}
		if n := len(found); n > 0 && found[n-1].mergesWith(&k, skipped) {
			before := &found[n-1]
			before.to = k.to
			before.events = before.events + skipped + k.events
			before.whole = before.whole && k.whole && skipped == 0
		} else {
			found = append(found, k)
		}
		skipped = 0
	}
	return found
}

// group is an event that stands for count similar ones.
type group struct {
	event *model.KeptEvent
	count uint64
}

// Sources returns the sources that have events here, each with its lowest number.
func (l *Log) Sources() map[model.EventSource]uint64 {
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
