package receiver

import (
	"context"
	"fmt"
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/history/archive"
	"banyan/server/internal/receiver/wire"
	"banyan/store"
	"banyan/tree"

	"github.com/prometheus/prometheus/model/value"
)

// maxAhead is how far a sender's clock may be ahead. A sample from further in the future would have
// all others of its series rejected until then.
const maxAhead = 10 * time.Minute

// store appends a batch to history and publishes it. It counts in the batch what it rejects.
func (x *index) store(ctx context.Context, receiver *tree.Context, batch *wire.Batch) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if err := x.load(ctx, receiver); err != nil {
		return err
	}
	if err := x.create(ctx, receiver, batch); err != nil {
		return err
	}
	now, hold := x.cfg.Now().UnixMilli(), receiver.SettingNamed("stale_after").Duration().Milliseconds()
	additions, changed := make([]archive.Addition, 0, len(batch.Series)), make([]*series, 0, len(batch.Series))
	before := make([]archive.Tail, 0, len(batch.Series))
	for _, pushed := range batch.Series {
		s := x.series[pushed.Key]
		if s == nil {
			batch.Reject(len(pushed.Samples), fmt.Sprintf("%s has %d series, which is its max_series", receiver.Path, len(x.series)))
			continue
		}
		tail := s.tail
		if points := s.advance(pushed.Samples, now, hold, batch); len(points) > 0 {
			additions = append(additions, archive.Addition{Key: &s.key, Points: points, Through: s.tail.Through})
			changed, before = append(changed, s), append(before, tail)
		}
	}
	if err := x.cfg.Archive.Append(ctx, additions); err != nil {
		for i, s := range slices.Backward(changed) {
			s.tail = before[i] // the sender will try again
		}
		return err
	}
	var live tree.Batch
	for i, s := range changed {
		x.samples += s.publish(additions[i].Points, now, hold, &live)
	}
	if x.rejected += int64(batch.Rejected); batch.Rejected > 0 {
		x.detail = batch.Reason
	}
	x.publish(receiver, &live)
	return nil
}

// advance returns the points that continue a series, and moves its tail behind them.
func (s *series) advance(samples []wire.Sample, now, hold int64, batch *wire.Batch) []archive.Point {
	points := make([]archive.Point, 0, len(samples))
	for _, sample := range samples {
		switch {
		case sample.Time < 1 || sample.Time > now+maxAhead.Milliseconds():
			batch.Reject(1, "a sample of "+s.key.Name+" has no time, or one more than "+maxAhead.String()+" ahead of the node's clock")
			continue
		case sample.Time < s.tail.Time:
			batch.Reject(1, "a sample of "+s.key.Name+" is older than the newest one of its series")
			continue
		case sample.Time == s.tail.Time: // sent again
			continue
		case s.tail.Open && s.tail.Through > s.tail.Time && sample.Time > s.tail.Through:
			points = append(points, archive.Point{Time: s.tail.Through, Code: archive.GapNoData})
		}
		p := archive.PointOf(sample.Time, model.Float64(sample.Value), model.QualityGood)
		if value.IsStaleNaN(sample.Value) {
			p = archive.PointOf(sample.Time, model.Value{}, model.QualityStale)
		}
		points, s.tail = append(points, p), archive.Tail{Time: p.Time, Open: true, Through: p.Time + hold}
	}
	return points
}

// publish adds the current points to a batch, and the last in any case. It returns how many of the
// points are samples.
func (s *series) publish(points []archive.Point, now, hold int64, live *tree.Batch) (samples int64) {
	for i, p := range points {
		if p.IsGap() {
			continue
		}
		samples, s.seen, s.latest.Quality = samples+1, max(now, p.Time), model.QualityStale
		if p.Good() {
			s.latest.Value, s.latest.Source = p.Value(model.TypeFloat64), model.Time(p.Time*1e6)
		}
		if p.Good() && p.Time+hold > now {
			s.latest.Quality = model.QualityGood
		}
		if p.Time+hold > now || i == len(points)-1 {
			live.Add(s.slot, s.latest)
		}
	}
	return samples
}

// publish publishes a batch with the receiver's own variables, unless the receiver was removed.
func (x *index) publish(receiver *tree.Context, live *tree.Batch) {
	c, there := x.cfg.Tree.Lookup(receiver.Path)
	if !there || c.ID != receiver.ID {
		return
	}
	for i, v := range []model.Value{model.Int64(int64(len(x.series))), model.Int64(x.samples), model.Int64(x.rejected), model.String(x.detail)} {
		was, _ := x.cfg.Tree.Read(model.Address{Path: c.Path, Name: schema.Variables[i].Name})
		if !was.Sample.Value.Equal(v) || was.Sample.Quality != model.QualityGood {
			live.Add(c.Slots.First+tree.Slot(i), model.Sample{Value: v, Source: model.TimeOf(x.cfg.Now())})
		}
	}
	x.cfg.Tree.Publish(live)
}

// sweep marks the series stale whose last sample is no longer valid, and removes some of those that
// have been silent for forget_after.
func (x *index) sweep(ctx context.Context, receiver *tree.Context) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if err := x.load(ctx, receiver); err != nil {
		return err
	}
	var live tree.Batch
	var removals []store.Change
	now, forget := x.cfg.Now().UnixMilli(), receiver.SettingNamed("forget_after").Duration().Milliseconds()
	for key, s := range x.series {
		if now-s.seen > forget && len(removals) < perCommit {
			removals = append(removals, store.Remove{Target: store.ByID(s.key.Context)})
			delete(x.series, key)
		} else if s.latest.Quality == model.QualityGood && s.tail.Through <= now {
			s.latest.Quality = model.QualityStale
			live.Add(s.slot, s.latest)
		}
	}
	if x.publish(receiver, &live); len(removals) == 0 {
		return nil
	}
	err := x.commit(ctx, receiver, removals)
	if err != nil {
		x.series = nil
	}
	return err
}
