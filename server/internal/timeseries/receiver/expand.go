package receiver

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/timeseries/buckets"
	"banyan/server/internal/timeseries/receiver/wire"
	"banyan/tree"

	"github.com/prometheus/prometheus/model/value"
)

// Limits on the samples that the points of one request expand to. Even a small delta rewrites all
// buckets of its histogram.
const maxExpandedSamples, maxExpandedBytes = 500_000, 128 << 20

// expansion turns the points of one request into samples of ordinary series.
type expansion struct {
	*index
	receiver  *tree.Context
	batch     *wire.Batch
	now, hold int64

	out                   []wire.Series
	sampleCount, keyBytes int               // count against the limits
	added                 map[wire.Key]bool // series that do not exist yet
	plain                 map[wire.Key]bool // see isSentPlain
	touched               map[wire.Key]*stream
	bucketKeys            map[string][]wire.Key   // by metric, until they are moved to families
	families              map[wire.Key][]wire.Key // bucket series by their key without bound and form
}

// expand turns the points of a batch into samples, and adds those to batch.Series. They are put
// first, so that they get the capacity that was reserved for them.
func (x *index) expand(ctx context.Context, receiver *tree.Context, batch *wire.Batch, now, hold int64) error {
	clear(x.batchDeltas)
	points := x.takeHistogramMarkers(batch, batch.TakePoints())
	if len(points)+len(batch.Senders) == 0 {
		return nil
	}

	e := &expansion{index: x, receiver: receiver, batch: batch, now: now, hold: hold, added: map[wire.Key]bool{}, touched: map[wire.Key]*stream{}}
	slices.SortStableFunc(points, func(a, b *wire.Point) int { return cmp.Compare(a.Time(), b.Time()) })
	for _, p := range points {
		if err := e.addPoint(ctx, p); err != nil {
			return err
		}
	}
	for sender, at := range batch.Senders {
		if err := e.repeatIdleTotals(ctx, sender, at); err != nil {
			return err
		}
	}

	for key, st := range e.touched {
		if st.point != nil {
			x.batchDeltas[key] = st.point.Sender
		}
	}
	if e.out != nil {
		batch.Series = slices.Concat(e.out, batch.Series)
	}
	return nil
}

// takeHistogramMarkers finds the float stale markers that end native histograms, and adds a point
// for each.
func (x *index) takeHistogramMarkers(batch *wire.Batch, points []*wire.Point) []*wire.Point {
	if len(x.native)+len(points) == 0 {
		return nil
	}
	sent := map[wire.Key]bool{}
	for _, p := range points {
		sent[p.Total.Key] = p.Form != ""
	}

	batch.Series = slices.DeleteFunc(batch.Series, func(s wire.Series) bool {
		if len(s.Samples) != 1 || !value.IsStaleNaN(s.Samples[0].Value) || x.series[s.Key].isInUse() {
			return false
		}
		count := s.Key.WithSuffix("", "_count")
		if !x.native[count] && !sent[count] {
			return false
		}
		points = append(points, &wire.Point{Total: wire.Series{Key: count, Samples: s.Samples}, Form: "any"})
		return x.series[s.Key] == nil
	})
	return points
}

func (e *expansion) addPoint(ctx context.Context, p *wire.Point) error {
	switch {
	case !isPlausible(p.Time(), e.now):
		e.batch.Reject(1, implausibleTimeReason(p.Total.Key.Name()))
		return nil
	case e.sampleCount > maxExpandedSamples, e.keyBytes > maxExpandedBytes:
		e.batch.Reject(1, fmt.Sprintf("the request's histograms and deltas make more than %d samples or %d MiB of labels: send fewer at a time", maxExpandedSamples, maxExpandedBytes>>20))
		return nil
	}

	st, err := e.streamOf(ctx, p)
	switch {
	case err != nil:
		return err
	case p.Ends():
		e.end(st, p, p.Time(), model.QualityStale)
	case p.Delta:
		return e.addDelta(ctx, st, p)
	default:
		e.addCumulative(st, p)
	}
	return nil
}

func (e *expansion) addCumulative(st *stream, p *wire.Point) {
	if e.hasClassic(p.Bucket.Key, p.Time()) {
		p.Bucket.Key = p.Bucket.Key.WithSuffix(buckets.Stored, buckets.StoredBeside)
	}

	all := e.samplesOf(p, totalsOf(p), p.Time())
	if e.reserve(p, all) {
		e.showReset(st, p, all[len(p.Steps):])
		e.write(st, all)
	} else { // the count and the sum are right without the buckets
		e.batch.Series = append(e.batch.Series, all[len(p.Steps):]...)
	}
}

// showReset lets the count and the sum of a native histogram pass through 0 if only its buckets show
// that it was reset. A sender's start time is no evidence: a collector's restart moves it too.
func (e *expansion) showReset(st *stream, p *wire.Point, countAndSum []wire.Series) {
	before := st.previous
	if p.Form == "" || p.Time()-1 <= st.written {
		return
	}
	st.previous = p.Steps
	if before == nil || !p.Steps.HidesReset(before, p.Form) {
		return
	}
	for _, s := range countAndSum {
		s.Samples = []wire.Sample{{Time: p.Time() - 1}}
		e.out = append(e.out, s)
	}
}

// hasClassic reports whether the sender of a native bucket also sends the classic one.
func (e *expansion) hasClassic(bucket wire.Key, at int64) bool {
	s := e.series[bucket.Classic()]
	if s == nil || e.batch.IsOTLP() {
		return false
	}
	return s.last.code == model.QualityGood.Code() && s.tail.Through > at
}

// samplesOf returns a sample of each series of a point: the buckets, the total and the sum.
func (e *expansion) samplesOf(p *wire.Point, t totals, at int64) []wire.Series {
	all := make([]wire.Series, 0, len(t.steps)+2)
	add := func(s wire.Series, key wire.Key, v float64) {
		s.Key = key
		s.Samples = []wire.Sample{{Time: at, Value: v}}
		all = append(all, s)
		e.sampleCount++
		e.keyBytes += len(key)
	}

	for _, step := range t.steps {
		add(p.Bucket, p.BucketKey(step.Bound), step.Count)
	}
	add(p.Total, p.Total.Key, t.total)
	if p.Sum.Key != "" {
		add(p.Sum, p.Sum.Key, t.sum)
	}
	return all
}

// reserve reserves capacity for all series of a point, or rejects the whole point: an incomplete set
// of buckets would give wrong quantiles.
func (e *expansion) reserve(p *wire.Point, all []wire.Series) bool {
	unknown := map[wire.Key]bool{}
	for i := range all {
		if key := all[i].Key; e.series[key] == nil && !e.added[key] {
			unknown[key] = true
		}
	}
	capacity := min(int(e.receiver.SettingNamed("max_series").Int64())-e.active, contextLimit(e.receiver)-len(e.series))
	fits := len(unknown) == 0 || len(e.added)+len(unknown) <= capacity

	named := []wire.Key{p.Bucket.Key}
	if p.Delta {
		named = append(named, p.Total.Key, p.Sum.Key)
	}
	for _, key := range named {
		if fits {
			e.noteAdmitted(key)
		} else if key != "" {
			e.noteLeftOut(key, p.Total.Naming.Metric(), e.now)
		}
	}

	if fits {
		maps.Copy(e.added, unknown)
		return true
	}
	e.earliest = min(cmp.Or(e.earliest, e.now), p.Time())
	e.cause = fmt.Sprintf("%s has no room for %d more series of %s: raise its max_series", e.receiver.Path, len(unknown), buckets.QueryName(all[0].Key.Name()))
	e.batch.Reject(1, e.cause)
	return false
}

// write adds the samples of one time, and ends the buckets that the stream no longer has.
func (e *expansion) write(st *stream, all []wire.Series) {
	at := all[0].Samples[0].Time
	var former map[wire.Key]bool
	if at > st.written {
		former = st.open
		st.open = make(map[wire.Key]bool, len(all))
		st.written = at
		st.ended = false
	}

	e.out = append(e.out, all...)
	for i := range all {
		st.open[all[i].Key] = true
	}
	for key := range former {
		if !st.open[key] {
			e.mark(key, at, devices.QualityAbsent)
		}
	}
}

// end writes a marker to all series of a stream, except those that it shares with a classic
// histogram.
func (e *expansion) end(st *stream, p *wire.Point, at int64, quality model.Quality) {
	if at <= st.written || st.ended {
		return
	}
	st.written = at
	st.ended = true

	beside := p.Total.Key.WithSuffix("_count", buckets.StoredBeside).Name()
	shared := false
	for key := range st.open {
		shared = shared || key.Name() == beside
	}
	for key := range st.open {
		if !shared || key.Name() == beside {
			e.mark(key, at, quality)
		}
	}
}

func (e *expansion) mark(key wire.Key, at int64, quality model.Quality) {
	if s := e.series[key]; e.added[key] || s != nil && s.tail.Time < at {
		e.out = append(e.out, marker(key, at, quality))
	}
}

func marker(key wire.Key, at int64, quality model.Quality) wire.Series {
	return wire.Series{Key: key, Quality: quality, Samples: []wire.Sample{wire.Ending(at)}}
}
