package receiver

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"banyan/server/internal/timeseries/buckets"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/receiver/wire"
)

// stream is the state of the group of series that store the points of one sum or histogram. It is
// only a cache: after a restart or a failed request it is read from history again.
type stream struct {
	open    map[wire.Key]bool // its series that are not absent
	written int64             // the time of their newest samples
	ended   bool              // the newest samples are markers
	current bool              // it agrees with history

	previous buckets.Steps // of the newest cumulative point; nil if it is only known from history

	// The rest is for deltas.
	totals
	counted int64       // the end of the last interval in the totals; 0 if it is only known from history
	point   *wire.Point // the point of that interval
}

// totals are the values of a stream at one time.
type totals struct {
	total, sum float64
	steps      buckets.Steps
}

func totalsOf(p *wire.Point) totals {
	t := totals{total: p.Value(), steps: p.Steps}
	if p.Sum.Key != "" {
		t.sum = p.Sum.Samples[0].Value
	}
	return t
}

// streams holds the streams of one receiver, by the key of their total.
type streams struct {
	cached map[wire.Key]*stream
	deltas map[uint64]map[wire.Key]bool // by sender
	native map[wire.Key]bool            // the totals that have native buckets, cached or not

	batchDeltas map[wire.Key]uint64 // the senders of the totals in the batch that is being stored
}

// invalidate marks all cached streams as outdated, as after a request that changed them but was not
// stored.
func (all *streams) invalidate() {
	for _, st := range all.cached {
		st.current = false
	}
}

// pruneStreams frees the streams that have been silent for long.
func (x *index) pruneStreams(now int64) {
	isSilent := func(key wire.Key) bool {
		s := x.series[key]
		return s == nil || s.seen < now-maxIdle
	}
	maps.DeleteFunc(x.cached, func(key wire.Key, _ *stream) bool { return isSilent(key) })
	maps.DeleteFunc(x.deltas, func(_ uint64, keys map[wire.Key]bool) bool {
		maps.DeleteFunc(keys, func(key wire.Key, _ bool) bool { return isSilent(key) })
		return len(keys) == 0
	})
}

func (e *expansion) streamOf(ctx context.Context, p *wire.Point) (*stream, error) {
	key := p.Total.Key
	if st := e.touched[key]; st != nil {
		return st, nil
	}

	st := e.cached[key]
	if !st.continues(p, e.series[key]) {
		restored, err := e.restoreStream(ctx, p)
		if err != nil {
			return nil, err
		}
		if st != nil && p.Delta {
			restored.point = st.point
		}
		st = restored
	}
	e.cached[key] = st
	e.touched[key] = st
	return st, nil
}

// continues reports whether a cached stream, which may be nil, can take a point.
func (st *stream) continues(p *wire.Point, total *series) bool {
	switch {
	case st == nil, !st.current, total == nil:
		return false
	case p.Delta:
		return st.point != nil && st.point.Form == p.Form && st.written == total.tail.Time
	}
	return st.point == nil && p.Form != "" // cumulative explicit buckets bypass their stream
}

// restoreStream rebuilds the stream of a point from the index and from history.
func (e *expansion) restoreStream(ctx context.Context, p *wire.Point) (*stream, error) {
	st := &stream{open: map[wire.Key]bool{}, current: true}
	total := e.series[p.Total.Key]
	if total == nil {
		return st, nil
	}

	members := []wire.Key{p.Total.Key}
	if p.Form != "" || p.Bucket.Key != "" {
		members = append(members, p.Total.Key.WithSuffix("_count", "_sum"))
		for _, suffix := range []string{buckets.Suffix, buckets.Stored, buckets.StoredBeside} {
			members = append(members, e.bucketsOf(p, suffix)...)
		}
	}
	members = slices.DeleteFunc(members, func(key wire.Key) bool { return e.series[key] == nil })
	for _, key := range members {
		if s := e.series[key]; !s.isAbsent() {
			st.open[key] = true
			if key.Bound() != "" {
				st.written = max(st.written, s.tail.Time)
			}
		}
	}
	if !p.Delta {
		return st, nil
	}

	st.written = total.tail.Time
	return st, e.restoreTotals(ctx, st, p, members)
}

// restoreTotals reads the values that the series of a stream had at the last sample of its total.
func (e *expansion) restoreTotals(ctx context.Context, st *stream, p *wire.Point, members []wire.Key) error {
	last, err := e.lastValue(ctx, e.series[p.Total.Key], st.written)
	st.ended = last.Time < st.written
	if err != nil || last.Time == 0 {
		return err
	}

	for _, key := range members {
		if e.series[key].tail.Time < last.Time {
			continue
		}
		sample, err := e.lastValue(ctx, e.series[key], last.Time)
		if err != nil {
			return err
		}

		bound, parseErr := strconv.ParseFloat(key.Bound(), 64)
		switch {
		case !isFinite(sample.Value):
		case key == p.Total.Key:
			st.total = sample.Value
		case parseErr != nil:
			st.sum = sample.Value
		case sample.Time == last.Time && key.Label(buckets.Label) == string(p.Form):
			st.steps = append(st.steps, buckets.Step{Bound: bound, Count: sample.Value})
		}
	}
	slices.SortFunc(st.steps, func(a, b buckets.Step) int { return cmp.Compare(a.Bound, b.Bound) })
	return nil
}

// lastValue returns the last sample with a value up to a time. Its Time is 0 if there is none.
func (x *index) lastValue(ctx context.Context, s *series, at int64) (wire.Sample, error) {
	if s.tail.Time <= at && s.last.code == 0 {
		return wire.Sample{Time: s.tail.Time, Value: math.Float64frombits(s.last.bits)}, nil
	}

	for at > 0 {
		result, err := x.cfg.Archive.Read(ctx, s.key, archive.Range{From: at, Until: at + 1, Limit: 2})
		if err != nil || len(result.Points) == 0 {
			return wire.Sample{}, err
		}
		for _, p := range slices.Backward(result.Points) {
			if p.Good() {
				return wire.Sample{Time: p.Time, Value: math.Float64frombits(p.Bits)}, nil
			}
		}
		if result.Points[0].Time >= at { // nothing is before it
			break
		}
		at = result.Points[0].Time
	}
	return wire.Sample{}, nil
}

// bucketsOf returns the stored buckets of a point. It scans all series at most once per request.
func (e *expansion) bucketsOf(p *wire.Point, suffix string) []wire.Key {
	if e.bucketKeys == nil {
		e.bucketKeys = map[string][]wire.Key{}
		e.families = map[wire.Key][]wire.Key{}
		for key := range e.series {
			if name := key.Name(); strings.HasSuffix(name, buckets.Suffix) || strings.HasSuffix(name, buckets.Stored) {
				e.bucketKeys[name] = append(e.bucketKeys[name], key)
			}
		}
	}

	wanted := p.Total.Key.WithSuffix("_count", suffix)
	for _, key := range e.bucketKeys[wanted.Name()] {
		if e.batch.IsOTLP() || key.Label(buckets.Label) != "" { // remote write ends classic buckets itself
			family := key.Family()
			e.families[family] = append(e.families[family], key)
		}
	}
	delete(e.bucketKeys, wanted.Name())
	return e.families[wanted]
}
