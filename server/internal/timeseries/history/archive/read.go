package archive

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"banyan/server/internal/timeseries/history/archive/cadence"
	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/server/internal/timeseries/history/archive/runs"
	"banyan/server/internal/timeseries/history/archive/steps"
)

// Read returns a range of a series, including points that are not on disk yet.
func (a *Archive) Read(ctx context.Context, key Key, r Range) (Result, error) {
	results, err := a.ReadMany(ctx, []Key{key}, []Range{r}, 0)
	if err != nil {
		return Result{}, err
	}
	return results[0], nil
}

// ReadMany reads a range of each of several series. A limit other than 0 bounds the total cost of
// the points. A series that is not read because of the limit has its From as Next.
//
// Reads run concurrently with each other and with the writer.
func (a *Archive) ReadMany(ctx context.Context, keys []Key, ranges []Range, limit int) ([]Result, error) {
	return a.ReadInto(ctx, nil, keys, ranges, limit)
}

// ReadInto is ReadMany for a caller that reuses the memory of the points. Unless into is nil, the
// points are appended to *into, and the results are valid until that slice is overwritten.
func (a *Archive) ReadInto(ctx context.Context, into *[]Point, keys []Key, ranges []Range, limit int) ([]Result, error) {
	results, left := make([]Result, len(keys)), limit
	for done := 0; done < len(keys); {
		if limit > 0 && left <= 0 {
			results[done].Next = ranges[done].From
			done++
			continue
		}
		err := a.withViews(ctx, keys[done:min(len(keys), done+batchSeries)], func(views []disk.View) error {
			if db := views[0].DB; db != nil {
				if err := db.Prefetch(ctx, views); err != nil {
					return err
				}
			}

			for i := 0; i < len(views) && (limit == 0 || left > 0); i, done = i+1, done+1 {
				r, result := ranges[done], &results[done]
				if limit > 0 && (r.Limit == 0 || r.Limit > left) {
					r.Limit = left
				}
				if err := cmp.Or(ctx.Err(), a.read(ctx, &views[i], r, result, into)); err != nil {
					return err
				}
				for i := range result.Points {
					left -= result.Points[i].Cost()
				}
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return results, nil
}

// readScratch is reusable memory in which a read decodes a buffer and collects its result.
type readScratch struct{ buffered, found []Point }

var idleScratch = sync.Pool{New: func() any { return &readScratch{} }}

// read fills result with one range of one series.
func (a *Archive) read(ctx context.Context, v *disk.View, r Range, result *Result, into *[]Point) error {
	key := v.Asked
	now := a.now()
	from := r.From
	if r.Step != 0 || r.Cadence == cadence.Counted {
		from = 0 // periods begin earlier, rollups may end earlier, and intervals are learnt from earlier points
	}
	scratch := idleScratch.Get().(*readScratch) //nolint:forcetypeassert // nothing else is stored
	defer idleScratch.Put(scratch)
	err := v.Load(ctx, scratch.buffered[:0], from)
	if err != nil {
		return err
	}

	// An appended series is known only up to its Through, so a gap follows.
	if tail := v.Tail(); tail.Open && tail.Through != 0 {
		if end := max(tail.Through, tail.Time+1); key.IsCopy() {
			v.Buffered = append(v.Buffered, Point{Time: end, Code: GapNotCopied})
		} else if end <= now {
			v.Buffered = append(v.Buffered, Point{Time: end, Code: GapNoData})
		}
	}
	scratch.buffered = v.Buffered
	a.describe(v, r, result)
	result.Recording = v.Recording
	if r.Step != 0 {
		err = v.Buckets(ctx, r, now, result)
		result.SameTime = a.notedSameTime(key, r.From, r.Until)
	} else if _, err = v.Reach(ctx, now, result); err == nil {
		result.Points = scratch.found[:0]
		r.Steps = a.stepsOf(v, r)
		err = a.visiblePoints(ctx, v, r, result)
		scratch.found = result.Points
		result.Points = copyInto(into, result.Points)
		err = cmp.Or(err, v.ApplyCadence(ctx, r, now, result))
		v.Conversion.Points(result.Points)
		result.SameTime = a.doubtfulSameTime(key, result.Points)
	}
	if err == nil {
		result.Corrected, err = v.CountCorrections(ctx, r.From, cmp.Or(result.Next, r.Until))
	}
	a.markHoles(key, r, result)
	a.markLost(key, r, result)
	return err
}

// copyInto returns a copy of points. Unless list is nil, the copy is appended to *list.
func copyInto(list *[]Point, points []Point) []Point {
	if list == nil {
		return append([]Point(nil), points...)
	}
	*list = append(*list, points...)
	return slices.Clip((*list)[len(*list)-len(points):])
}

// stepsOf returns the steps of a range, cut wherever a gap may be added to the stored points.
func (a *Archive) stepsOf(v *disk.View, r Range) steps.Grid {
	if !r.Steps.Sparse() || r.Cadence == cadence.Counted { // each missing reading has to be found
		return steps.Grid{}
	}

	cuts := v.Conversion.Changes()
	for _, hole := range runs.Between(a.Replica().Holes(), r.From, r.Until) {
		cuts = append(cuts, hole.From)
	}
	return r.Steps.CutAt(cuts...)
}

// describe sets the parts of a result that depend on the current variable, such as its unit.
func (a *Archive) describe(v *disk.View, r Range, result *Result) {
	key := v.Asked
	if n := len(v.Spans); v.Bound {
		result.Unit = v.Unit
	} else if variable := disk.VariableOf(a.cfg.Tree, key); variable != nil {
		result.Unit = variable.Unit
		result.Unrecorded = v.Full && key.Via == "" && a.settings.Load().wants(key)
	} else if n > 0 {
		result.Unit = v.Spans[n-1].Unit
	}
	if r.AnyUnit {
		result.Units = v.Spans
	} else {
		v.Conversion = a.conversionOf(v, result.Unit)
	}
}

// view returns the loaded view of a series. The disk lock is held.
func (a *Archive) view(ctx context.Context, key Key) (v disk.View, err error) {
	a.mu.Lock()
	a.initView(&v, a.db, key)
	a.mu.Unlock()
	err = v.Load(ctx, nil, 0)
	return v, err
}

// initView fills a view with the part of a series that is in memory, and reports whether a
// transaction is storing that part right now. mu is held.
func (a *Archive) initView(v *disk.View, db *disk.DB, key Key) (isStoring bool) {
	*v = disk.View{DB: db, Asked: key, Typ: key.Type, Recording: key.Via == disk.ViaReceiver, Full: a.status.Full, Expected: a.expected}
	if other := a.retyped(key); other != nil {
		v.Retyped = other.snapshot()
		isStoring = other.transit == transitStoring
	}
	s := a.inMemory(key)
	if s == nil {
		return isStoring
	}
	v.Memory = s.snapshot()
	v.Newest = s.last
	v.Unit = s.unitText()
	v.Bound = s.bindings > 0
	v.Recording = v.Recording || v.Bound
	return isStoring || s.transit == transitStoring
}
