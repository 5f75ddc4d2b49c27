package prometheus

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"banyan/devices"
	"banyan/model"
)

// seriesView shows a whole scrape: a folder for each metric, and a context for each series in it.
type seriesView struct {
	filter    filter
	maxSeries int
	target    *target

	granted int // how many series memory is known to suffice for; see capacityFor

	shown   map[string]*shownFamily // by metric
	namer   devices.Namer
	inOrder int // repeated samples of this scrape that were published instead of dropped

	placement
}

// placement is the outcome of placing the series of a layout.
type placement struct {
	families  []*shownFamily
	folders   []string
	leftOut   int
	omitted   devices.LeftOut
	unsettled bool // the next scrape must be placed too, even if it has the same layout
}

func newSeriesView(f filter, limit int, t *target) *seriesView {
	return &seriesView{filter: f, maxSeries: limit, target: t, shown: map[string]*shownFamily{}}
}

// minStoreTime is the minimum time that a poll may spend on the contexts of new metrics.
const minStoreTime = 8 * time.Second

// publishScrape publishes a scrape, and returns the segments of its folders. taken lists the segments
// that it must not use.
func (e *seriesView) publishScrape(ctx context.Context, publish devices.Publisher, all *scraped, now model.Time, taken []string) (folders []string, leftOut int, err error) {
	e.inOrder = 0
	if !all.repeated {
		err = e.place(ctx, publish, all, now, taken)
	} else if err = ctx.Err(); err == nil {
		e.publish(publish, all.values, now, e.families...)
	}
	return e.folders, e.leftOut, err
}

// place creates the contexts for a new layout, and publishes to them. When the next poll is nearly due, it
// leaves the remaining new metrics to that poll. Storing hundreds of new targets takes minutes, and they
// must still be scraped in the meantime.
func (e *seriesView) place(ctx context.Context, publish devices.Publisher, all *scraped, now model.Time, taken []string) error {
	e.placement = placement{}
	if len(e.shown) == 0 {
		e.namer.Restore(publish)
	}
	capacity, present := e.capacityFor(publish, all), map[string]bool{}
	left := omitted{target: e.target}
	batch := metricBatch{
		seriesView: e, publisher: publish, values: all.values, now: now, left: &left,
		storeTime: max(minStoreTime, devices.PaceOf(ctx).Interval()*4/5),
	}
	for _, segment := range taken {
		present[segment] = true
		e.namer.Segment(segment)
	}
	for _, name := range slices.Sorted(maps.Keys(all.families)) {
		f := all.families[name]
		if !e.filter.includes(name) {
			continue
		}
		list := f.series[:min(len(f.series), capacity)]
		left.add(f, f.series[len(list):])
		capacity -= len(list)
		if len(list) == 0 {
			continue
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		if slices.Contains(taken, name) {
			name += ".series"
		}
		e.unsettled = e.unsettled || present[name] // two metrics share the folder
		present[name] = true
		e.folders = append(e.folders, e.namer.Segment(name)) // it may exist from an earlier run
		if err := batch.add(name, f, list); err != nil {
			return err
		}
	}
	if err := batch.flush(); err != nil {
		return err
	}

	e.leftOut = left.count
	e.omitted = devices.NewLeftOut(left.metrics, left.labels)
	if left.postponed == left.count {
		e.omitted = e.omitted.Postpone()
	}
	maps.DeleteFunc(e.shown, func(name string, _ *shownFamily) bool { return !present[name] })
	e.namer.Forget(func(name string) bool { return present[name] })
	return nil
}

// outgoing is the readings of several series, which are published together.
type outgoing struct {
	batches []devices.ChildUpdates
	updates []devices.Update
}

var outgoingPool = sync.Pool{New: func() any { return &outgoing{} }}

// maxOutgoing is the number of updates at which they are published, so that the tree is locked briefly.
const maxOutgoing = 512

func (o *outgoing) flush(publish devices.Publisher) {
	devices.PublishAll(publish, o.batches)
	clear(o.batches)
	o.batches = o.batches[:0]
	o.updates = o.updates[:0]
}

// publish publishes the values of a scrape to the series that were placed for its layout.
func (e *seriesView) publish(publish devices.Publisher, values []measurement, now model.Time, families ...*shownFamily) {
	o := outgoingPool.Get().(*outgoing)
	for _, f := range families {
		if f.repeats != nil {
			o.flush(publish) // publishEarlier bypasses the batch, and must not overtake other metrics
		}

		for i := range f.series {
			if f.repeats != nil {
				e.inOrder += f.publishEarlier(&f.series[i], values, now)
			}

			first := len(o.updates)
			o.updates = f.series[i].readings(o.updates, f.shape, values, now)
			o.batches = append(o.batches, devices.ChildUpdates{To: f.series[i].to, Updates: o.updates[first:]})
			if len(o.updates) >= maxOutgoing {
				o.flush(publish)
			}
		}
	}

	o.flush(publish)
	outgoingPool.Put(o)
}
