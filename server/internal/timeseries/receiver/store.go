package receiver

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"banyan/devices"
	"banyan/internal/units"
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/receiver/wire"
	"banyan/tree"

	"github.com/prometheus/prometheus/model/value"
)

// maxAhead is how far a sender's clock may be ahead. A sample from further in the future would make
// all others of its series late until then.
const maxAhead = 10 * time.Minute

// maxScratch is the size in points up to which the buffers of a batch are reused for the next.
const maxScratch = 20_000

// scratch holds the reusable buffers for storing a batch.
type scratch struct {
	found     []*series // for each series of the batch
	points    []archive.Point
	additions []archive.Addition
	changed   []change // for each addition
}

// change records the state of a series before an append, so that a failure can restore it.
type change struct {
	*series
	sent       int // its index in the batch
	before     archive.Tail
	lastBefore lastPoint
}

// lateSamples holds the samples that are older than the newest sample of their series.
type lateSamples map[*series][]archive.Point

// ingest stores a batch, and counts the rejected samples in the batch. Here and below, hold is
// stale_after in milliseconds.
func (x *index) ingest(ctx context.Context, receiver *tree.Context, batch *wire.Batch) error {
	x.awaitPredecessor(ctx, batch)
	hold := receiver.SettingNamed("stale_after").Duration().Milliseconds()
	late := lateSamples{}
	if err := x.store(ctx, receiver, batch, hold, late); err != nil || len(late) == 0 {
		return err
	}

	// A backfill rewrites stored blocks, so it runs without the lock: current samples must not wait.
	additions := make([]archive.Addition, 0, len(late))
	for s, points := range late {
		additions = append(additions, archive.Addition{Key: &s.key, Points: points})
	}
	done, err := x.cfg.Archive.Backfill(ctx, additions, hold)
	if err != nil {
		return err
	}

	before := batch.Rejected
	batch.Reject(done.Conflicting, "a series already has another value at the time of a sample")
	if done.Why != nil {
		batch.Reject(done.Expired, done.Why.Error())
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.count(int64(done.Added), batch.Rejected-before, batch.Reason)
	x.publish(receiver, &tree.Batch{})
	return nil
}

func (x *index) count(samples int64, rejected int, reason string) {
	x.samples, x.rejected = x.samples+samples, x.rejected+int64(rejected)
	if rejected > 0 {
		x.detail = reason
	}
}

// find returns the stored series for each series of a batch, and creates the new ones. The result
// is nil for a series that exceeds the limits.
func (x *index) find(ctx context.Context, receiver *tree.Context, batch *wire.Batch, now, hold int64) ([]*series, error) {
	found := x.scratch.found[:0]
	var unknown []int
	for i := range batch.Series {
		if found = append(found, x.series[batch.Series[i].Key]); found[i] == nil {
			unknown = append(unknown, i)
		}
	}
	x.scratch.found = found
	if unknown == nil {
		return found, nil
	}
	err := x.create(ctx, receiver, x.admit(receiver, batch, unknown, now, hold))
	for i := range found { // a series that was continued has lost its former key
		found[i] = x.series[batch.Series[i].Key]
	}
	for _, i := range unknown {
		if found[i] != nil {
			found[i].last = noPoint
			x.register(batch.Series[i].Key)
		}
	}
	return found, err
}

// store stores all of a batch but its late samples.
func (x *index) store(ctx context.Context, receiver *tree.Context, batch *wire.Batch, hold int64, late lateSamples) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	now := x.cfg.Now().UnixMilli()
	if err := x.prepare(ctx, receiver); err != nil {
		return err
	}

	found, err := x.resolve(ctx, receiver, batch, now, hold)
	if err == nil {
		err = x.storeDeltaSenders(ctx, receiver, batch, found)
	}
	if err == nil {
		err = x.appendBatch(ctx, receiver, batch, found, now, hold, late)
	}
	if err != nil {
		x.invalidate()
		return err
	}
	return x.endTargets(ctx, receiver, now, hold)
}

// appendBatch appends to history the samples that continue their series, and publishes them.
func (x *index) appendBatch(ctx context.Context, receiver *tree.Context, batch *wire.Batch, found []*series, now, hold int64, late lateSamples) (err error) {
	points := x.scratch.points[:0]
	additions := x.scratch.additions[:0]
	changed := x.scratch.changed[:0]
	for i, s := range found {
		if s == nil {
			x.rejectOverLimit(receiver, batch, &batch.Series[i], now)
			continue
		}
		if !s.convert(&batch.Series[i]) {
			batch.Reject(len(batch.Series[i].Samples), s.inconvertibleReason(&batch.Series[i]))
			continue
		}
		tail := s.tail
		last := s.last
		first := len(points)
		if points = s.advance(points, &batch.Series[i], now, hold, batch, late); len(points) > first {
			additions = append(additions, archive.Addition{Key: &s.key, Points: points[first:], Through: s.tail.Through})
			changed = append(changed, change{s, i, tail, last})
		}
	}
	x.scratch = (scratch{found, points, additions, changed})
	if max(len(points), len(found)) > maxScratch {
		x.scratch = scratch{}
	}
	if err = x.storeLeftOut(ctx, receiver, now); err == nil {
		err = x.cfg.Archive.Append(ctx, additions)
	}
	if err != nil {
		for _, c := range slices.Backward(changed) {
			c.tail = c.before // the sender will try again
			c.last = c.lastBefore
		}
		return err
	}

	var live tree.Batch
	var samples int64
	for i, c := range changed {
		samples += c.publish(additions[i].Points, now, hold, &live)
		x.setActive(c.series, c.latest.Quality != model.QualityStale && !c.isAbsent())
		if c.latest.Quality == model.QualityStale {
			x.noteStale(batch.Series[c.sent].Key, c.series, batch.IsOTLP() && c.isMarked())
		}
	}
	x.count(samples, batch.Rejected, batch.Reason)
	x.publish(receiver, &live)
	return nil
}

// convert converts samples to the unit of the series, and reports whether that is possible. Two
// unknown units, such as {request} and {requests}, need no conversion.
func (s *series) convert(sent *wire.Series) bool {
	switch {
	case sent.Unit == s.unit, sent.Unit == "", s.unit == "":
		return true
	case !units.Compatible(sent.Unit, s.unit):
		return !units.Known(sent.Unit) && !units.Known(s.unit)
	}

	for i, sample := range sent.Samples {
		if !value.IsStaleNaN(sample.Value) {
			sent.Samples[i].Value, _ = units.Convert(sample.Value, sent.Unit, s.unit)
		}
	}
	return true
}

func (s *series) inconvertibleReason(sent *wire.Series) string {
	return fmt.Sprintf("%s has the unit %q, to which %q cannot be converted: give the metric another name", s.key.Name, s.unit, sent.Unit)
}

func implausibleTimeReason(metric string) string {
	return "a sample of " + metric + " has no time, or one more than " + maxAhead.String() + " ahead of the node's clock"
}

// advance appends the points that continue a series, and moves its tail to the last of them. Older
// samples are added to late.
func (s *series) advance(points []archive.Point, sent *wire.Series, now, hold int64, batch *wire.Batch, late lateSamples) []archive.Point {
	samples := sent.Samples
	if len(samples) > 1 {
		slices.SortStableFunc(samples, func(a, b wire.Sample) int { return cmp.Compare(a.Time, b.Time) })
	}
	for _, sample := range samples {
		p := archive.Point{Time: sample.Time, Bits: model.Float64(sample.Value).Bits(), Code: sent.Quality.Code()}
		if value.IsStaleNaN(sample.Value) {
			p = archive.PointOf(sample.Time, model.Value{}, cmp.Or(sent.Quality, model.QualityStale))
		}
		switch {
		case !isPlausible(sample.Time, now):
			batch.Reject(1, implausibleTimeReason(s.key.Name))
			continue
		case sample.Time == s.tail.Time && s.last.isRepeatedBy(p): // sent again
			continue
		case sample.Time <= s.tail.Time: // as in Prometheus, another value for a stored time is rejected
			late[s] = append(late[s], p)
			continue
		case s.tail.Open && s.tail.Through > s.tail.Time && sample.Time > s.tail.Through:
			points = append(points, archive.Point{Time: s.tail.Through, Code: archive.GapNoData})
		}
		points = append(points, p)
		s.tail = archive.Tail{Time: p.Time, Open: true, Through: p.Time + hold}
		s.last = lastPoint{p.Bits, p.Code}
	}
	return points
}

// publish adds to live the points that are still valid, and the last point in any case. It returns
// how many of the points are samples.
func (s *series) publish(points []archive.Point, now, hold int64, live *tree.Batch) (samples int64) {
	for i, p := range points {
		if p.IsGap() {
			continue
		}
		if p.Code == codeAbsent { // no sender has sent it, and it does not expire
			s.latest.Quality = devices.QualityAbsent
			live.Add(s.slot, s.latest)
			continue
		}
		samples++
		s.seen = max(now, p.Time)
		s.latest.Quality = model.QualityStale
		if p.HasValue() {
			s.latest.Value = p.Value(model.TypeFloat64)
			s.latest.Source = model.Time(p.Time * 1e6)
		}
		if p.Time+hold > now {
			s.latest.Quality = model.QualityFromCode(p.Code &^ tree.NoValue)
		}
		if p.Time+hold > now || i == len(points)-1 {
			live.Add(s.slot, s.latest)
		}
	}
	return samples
}

// publish publishes a batch with the receiver's own variables, unless the receiver was removed.
func (x *index) publish(receiver *tree.Context, live *tree.Batch) {
	c, exists := x.cfg.Tree.Lookup(receiver.Path)
	if !exists || c.ID != receiver.ID {
		return
	}
	detail := x.detail
	if len(x.leftOut) > 0 { // the alert history-left-out quotes it
		detail = cmp.Or(x.cause, detail)
	}
	for i, v := range []model.Value{
		model.Int64(int64(len(x.series))), model.Int64(x.samples), model.Int64(x.rejected), model.String(detail),
		model.Int64(int64(x.active)), model.Int64(int64(len(x.leftOut))), model.String(string(x.leftOutMetrics())),
	} {
		was, _ := x.cfg.Tree.Read(model.Address{Path: c.Path, Name: schema.Variables[i].Name})
		if !was.Sample.Value.Equal(v) || was.Sample.Quality != model.QualityGood {
			live.Add(c.Slots.First+tree.Slot(i), model.Sample{Value: v, Source: model.TimeOf(x.cfg.Now())})
		}
	}
	x.cfg.Tree.Publish(live)
}
