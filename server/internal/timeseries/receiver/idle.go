package receiver

import (
	"context"
	"slices"
	"strings"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/timeseries/buckets"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive/runs"
	"banyan/server/internal/timeseries/receiver/wire"
	"banyan/store"
	"banyan/tree"
)

// settingDeltas marks a total of deltas with its wire.Point.Sender. History cannot tell such a total
// from a cumulative series, whose value must not be repeated.
const settingDeltas = "series.deltas"

func deltasSetting(sender uint64) store.Setting {
	return store.Setting{Name: settingDeltas, Value: model.Int64(int64(sender))}
}

func (all *streams) noteDelta(sender uint64, total wire.Key) {
	if all.deltas[sender] == nil {
		all.deltas[sender] = map[wire.Key]bool{}
	}
	all.deltas[sender][total] = true
}

// repeatIdleTotals repeats the totals that a sender has omitted from its report, so that their rate
// is 0 rather than unknown. After maxIdle they end, which frees their slots.
func (e *expansion) repeatIdleTotals(ctx context.Context, sender uint64, at int64) error {
	if e.batch.IsRestricted() { // its deltas were rejected, not left out
		return nil
	}

	for key := range e.deltas[sender] {
		p := e.idlePoint(sender, key)
		if p == nil {
			continue
		}
		st, err := e.streamOf(ctx, p)
		if err != nil {
			return err
		}

		st.point = p
		switch {
		case st.ended, st.written == 0, at < st.written+repeatEvery, !isPlausible(at, e.now):
		case at > p.Time()+maxIdle:
			e.end(st, p, at, devices.QualityAbsent)
		default:
			e.write(st, e.samplesOf(p, st.totals, at))
		}
	}
	return nil
}

// idlePoint returns the last point of a total, or nil if the total is not to be repeated.
func (e *expansion) idlePoint(sender uint64, key wire.Key) *wire.Point {
	s, st := e.series[key], e.cached[key]
	switch {
	case s == nil, s.deltaSender != sender:
		return nil
	case e.touched[key] != nil, e.isSentPlain(key), e.endings[key] != 0:
		return nil
	case st != nil && st.point != nil:
		return st.point
	case !s.hasGoodTail(), e.mayHaveGrown(s):
		return nil
	}
	return e.restorePoint(key, s)
}

// isSentPlain reports whether the request has a series as something other than a point.
func (e *expansion) isSentPlain(key wire.Key) bool {
	if e.plain == nil {
		e.plain = make(map[wire.Key]bool, len(e.batch.Series))
		for i := range e.batch.Series {
			e.plain[e.batch.Series[i].Key] = true
		}
	}
	return e.plain[key]
}

func (s *series) hasGoodTail() bool { return s != nil && s.last.code == model.QualityGood.Code() }

// mayHaveGrown reports whether a former leader may have stored a higher total that has not arrived.
func (x *index) mayHaveGrown(s *series) bool {
	return x.expectsHistory() || slices.ContainsFunc(x.holes, func(h runs.Hole) bool { return !h.Final && h.Until > s.tail.Time })
}

// restorePoint builds a substitute for a total's last point from before the node started. The
// substitute has the time of the last sample.
func (e *expansion) restorePoint(key wire.Key, total *series) *wire.Point {
	part := func(key wire.Key) wire.Series {
		if s := e.series[key]; !s.hasGoodTail() || s.tail.Time != total.tail.Time {
			return wire.Series{}
		}
		return wire.Series{Key: key, Naming: restoredNaming, Samples: []wire.Sample{{Time: total.tail.Time}}}
	}

	p := &wire.Point{Total: part(key), Delta: true, Sender: total.deltaSender}
	if !strings.HasSuffix(key.Name(), "_count") {
		return p
	}
	for _, bucket := range slices.Concat(e.bucketsOf(p, buckets.Suffix), e.bucketsOf(p, buckets.Stored)) {
		if bucket.Bound() == "+Inf" && part(bucket).Key != "" {
			p.Bucket = part(bucket)
			p.Sum = part(key.WithSuffix("_count", "_sum"))
			p.Form = buckets.Form(bucket.Label(buckets.Label))
		}
	}
	return p
}

// restoredNaming marks the samples of a substitute point, whose original spelling is unknown.
var restoredNaming = &wire.Naming{}

// storeDeltaSenders updates settingDeltas where a series has changed its sender or its temporality.
func (x *index) storeDeltaSenders(ctx context.Context, receiver *tree.Context, batch *wire.Batch, found []*series) error {
	changed := map[wire.Key]*wire.Metric{}
	for i, s := range found {
		sent := &batch.Series[i]
		sender := x.batchDeltas[sent.Key]
		if s == nil || s.deltaSender == sender {
			continue
		}
		continues := slices.ContainsFunc(sent.Samples, func(sample wire.Sample) bool { return sample.Time > s.tail.Time })
		if !continues || sent.Quality != model.QualityGood {
			continue
		}

		if c, exists := x.cfg.Tree.Lookup(s.key.Path); exists {
			s.deltaSender = sender
			changed[sent.Key] = &wire.Metric{
				Name: sent.Key.Name(), Standard: s.standard,
				Type: history.SeriesDefault(c.Schema, devices.SettingSeriesType), Help: c.Schema.Variables[0].Description,
			}
		}
	}
	return x.describe(ctx, receiver, changed)
}
