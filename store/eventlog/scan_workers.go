package eventlog

import (
	"context"
	"errors"
	"math"
	"sync"

	"banyan/model"
	"banyan/store/eventlog/columnar"
)

// A worker passes on what it has collected when it reaches either limit.
const (
	groupsAtOnce = 20_000
	bytesAtOnce  = 256 << 10
)

// rangeScan is a Scan of one range of a segment.
type rangeScan struct {
	scan *Scan
	// grouped is set if the columns alone decide what counts, so that no event has to be built.
	grouped bool
	period  int64 // microseconds

	mu sync.Mutex // serialises calls of do and of the scan's functions
	do func(*model.KeptEvent, uint64)
}

// The workers take an uncompacted segment in shares of about countedAtOnce rows. The number of rows
// is only an estimate, and far too high for a filtered copy.
const (
	countedAtOnce = 5000
	maxShares     = 256
)

// scanRange scans a key range on all CPUs. events is the estimated number of events in it.
func (s *segment) scanRange(ctx context.Context, q Query, events uint64, scan *Scan, do func(*model.KeptEvent, uint64)) error {
	count := &rangeScan{scan: scan, do: do, grouped: scan.Alike && (q.Where == nil || q.Pushdown.Exact), period: scan.Period.Microseconds()}
	if count.period == 0 {
		count.period = math.MaxInt64
	}
	if q.committedTo != 0 && s.allCommitted(&q) {
		q.committedFrom, q.committedTo = 0, 0 // so no row needs the test
	}

	var shares []int
	file, query := s.blocks.Load(), q.blockQuery()
	if file != nil {
		shares = file.Blocks(query)
	} else {
		for share := range int(min(events/countedAtOnce+1, maxShares)) {
			shares = append(shares, share)
		}
	}
	return columnar.Parallel(shares, func(next func() (int, bool)) (err error) {
		w := &scanWorker{rangeScan: count, reader: s.newReader(ctx, &q, query), sources: map[model.EventSource]scannedSource{}, indexes: map[sumKey]int{}}
		w.reader.scratch = &columnar.Scratch{}
		for share, more := next(); more; share, more = next() {
			if file != nil {
				err = w.reader.each(ctx, share, w.rowHandler(ctx))
			} else {
				err = w.rows(ctx, q.share(share, len(shares)))
			}
			if err != nil {
				return err
			}
		}
		return w.flush(ctx)
	})
}

// allCommitted reports whether all of a query's keys are of events within its commit times.
func (s *segment) allCommitted(q *Query) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	first := columnar.Row{Key: int64(q.After + 1), Late: s.late.maxDelay}
	last := columnar.Row{Key: int64(q.Before - 1), Late: s.late.minDelay}
	return first.Committed() >= q.committedFrom && last.Committed() <= q.committedTo
}

// share divides a query's keys into count equal parts, and returns the one at index.
func (q *Query) share(index, count int) Query {
	part, step := *q, (q.Before-q.After-1)/model.EventKey(count)
	part.After += model.EventKey(index) * step
	if index+1 < count {
		part.Before = part.After + step + 1
	}
	return part
}

// scanWorker is one goroutine of a rangeScan.
type scanWorker struct {
	*rangeScan
	reader *eventReader

	sources map[model.EventSource]scannedSource
	current scannedSource  // event source of the last row
	from    model.EventKey // first key of the current source's run

	groups  []group
	indexes map[sumKey]int // index in groups; a key's hour field holds the scan's period
	bytes   int            // size of the complete events collected
}

// scannedSource is a source's ID within a worker, and the number below which its events count.
type scannedSource struct {
	id    int64
	below uint64
}

// rows scans a share of an uncompacted segment.
func (w *scanWorker) rows(ctx context.Context, q Query) error {
	s, batch := w.reader.segment, newRowBatch()
	defer batch.Release()

	for q.After+1 < q.Before {
		through, err := s.fetch(ctx, q, readAtOnce, fetchedBytes, batch)
		if errors.Is(err, errCompacted) {
			return w.blocks(ctx, q)
		}
		if err == nil {
			_, err = w.reader.eachRow(ctx, batch, w.rowHandler(ctx))
		}
		if err != nil {
			return err
		}
		q.advancePast(through)
	}
	return nil
}

// blocks finishes a share whose segment was compacted meanwhile.
func (w *scanWorker) blocks(ctx context.Context, q Query) error {
	r := w.reader
	r.query = q.blockQuery()
	for _, block := range r.segment.blocks.Load().Blocks(r.query) {
		if err := r.each(ctx, block, w.rowHandler(ctx)); err != nil {
			return err
		}
	}
	return nil
}

// rowHandler returns the function to which the reader passes rows.
func (w *scanWorker) rowHandler(ctx context.Context) func(*columnar.Cursor) (bool, error) {
	return func(c *columnar.Cursor) (bool, error) {
		err := w.add(c)
		if err == nil && (len(w.groups) >= groupsAtOnce || w.bytes >= bytesAtOnce) {
			err = w.flush(ctx)
		}
		return true, err
	}
}

// add takes a row that the reader has admitted, or that is damaged.
func (w *scanWorker) add(c *columnar.Cursor) error {
	row := &c.Row
	if !c.Damaged && uint64(row.Number) >= w.source().below {
		return nil
	}
	if !w.grouped && !c.Damaged && c.Load(columnar.All) {
		e := &model.KeptEvent{}
		err := w.reader.build(e, row)
		if err == nil {
			w.groups = append(w.groups, group{e, 1})
			w.bytes += e.Size()
		}
		return err
	}
	if c.Damaged && w.scan.Damaged != nil {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.scan.Damaged(model.EventKey(row.Key))
	}
	if c.Damaged || !w.grouped {
		return nil
	}

	key := sumKey{w.current.id, row.Committed() / w.period, row.Severity, row.Context, row.Source, row.Name}
	if place, there := w.indexes[key]; there {
		w.groups[place].count++
		return nil
	}
	e := &model.KeptEvent{}
	if err := w.reader.identify(e, row); err != nil {
		return err
	}
	e.Committed = model.Time(key.hour * w.period * 1000)
	w.indexes[key] = len(w.groups)
	w.groups = append(w.groups, group{e, 1})
	return nil
}

// source returns the source of the row that the reader admitted last.
func (w *scanWorker) source() scannedSource {
	if w.from == w.reader.run.from {
		return w.current
	}
	of, known := w.reader.run.source(), false
	if w.current, known = w.sources[of]; !known {
		w.mu.Lock()
		w.current = scannedSource{int64(len(w.sources)), w.scan.Numbers(of)}
		w.mu.Unlock()
		w.sources[of] = w.current
	}
	w.from = w.reader.run.from
	return w.current
}

// flush filters the collected groups, passes them to the scan's callback, and starts anew.
func (w *scanWorker) flush(ctx context.Context) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	wanted, where := w.scan.Wanted, w.scan.Where
	for _, g := range w.groups {
		if err := ctx.Err(); err != nil {
			return err
		}
		if wanted != nil && !wanted(g.event) {
			continue
		}
		if w.grouped || where == nil || where(g.event) {
			w.do(g.event, g.count)
		}
	}
	clear(w.groups)
	clear(w.indexes)
	w.groups, w.bytes = w.groups[:0], 0
	return nil
}
