package receiver

import (
	"context"
	"maps"
	"slices"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/receiver/wire"
	"banyan/tree"
)

// The codes of a sender's stale marker, and of the point that marks a series as absent on purpose.
var (
	codeMarker = model.QualityStale.Code() | tree.NoValue
	codeAbsent = devices.QualityAbsent.Code() | tree.NoValue
)

// lastPoint is the point at the tail of a series.
type lastPoint struct {
	bits uint64
	code uint16
}

// isRepeatedBy reports whether p, which has the same time, repeats the point. A recording rule may
// repeat a value with another quality.
func (l lastPoint) isRepeatedBy(p archive.Point) bool {
	bothValues := p.HasValue() && archive.Point{Code: l.code}.HasValue()
	return l.bits == p.Bits && (l.code == p.Code || bothValues)
}

// noPoint stands for a last point that does not exist, or was deleted.
var noPoint = lastPoint{code: archive.GapNoData}

func (s *series) isAbsent() bool { return s.last.code == codeAbsent }

// prepare loads the index, with the last point of each series, unless that was done.
func (x *index) prepare(ctx context.Context, receiver *tree.Context) error {
	if x.series != nil {
		return x.catchUp(ctx, receiver)
	}
	x.holes = x.cfg.Archive.Replica().Holes()
	if err := x.load(ctx, receiver); err != nil {
		return err
	}

	x.targets = targets{map[target]map[wire.Key]bool{}, map[target]map[wire.Key]bool{}, map[wire.Key]bool{}}
	x.streams = streams{map[wire.Key]*stream{}, map[uint64]map[wire.Key]bool{}, map[wire.Key]bool{}, map[wire.Key]uint64{}}
	for keys := range slices.Chunk(slices.Collect(maps.Keys(x.series)), perCommit) {
		x.restoreLastPoints(ctx, receiver, keys)
	}
	if ctx.Err() != nil {
		x.series = nil
		return ctx.Err()
	}
	return x.catchUp(ctx, receiver)
}

// restoreLastPoints reads the last points of some series from history. If that fails they remain
// unknown, because a read error must not stop the receiver.
func (x *index) restoreLastPoints(ctx context.Context, receiver *tree.Context, keys []wire.Key) {
	stored := make([]archive.Key, len(keys))
	ranges := make([]archive.Range, len(keys))
	for i, key := range keys {
		s := x.series[key]
		stored[i] = s.key
		ranges[i] = archive.Range{From: max(s.tail.Time, 1), Until: s.tail.Time + 2, Limit: 2}
	}
	results, err := x.cfg.Archive.ReadMany(ctx, stored, ranges, 0)
	if err != nil {
		x.cfg.Log.Warn("cannot read which pushed series have ended", "receiver", receiver.Path, "error", err)
		results = make([]archive.Result, len(keys))
	}

	var live tree.Batch
	for i, key := range keys {
		s := x.series[key]
		s.last = noPoint
		for _, p := range results[i].Points {
			if p.Time == s.tail.Time && !p.IsGap() {
				s.last = lastPoint{p.Bits, p.Code}
			}
		}

		x.register(key)
		if s.deltaSender != 0 {
			x.noteDelta(s.deltaSender, key)
		}
		x.setActive(s, s.active && s.last.code != codeMarker && !s.isAbsent())
		if !s.isAbsent() && s.latest.Quality == devices.QualityAbsent { // another member has received new samples of it
			s.latest.Quality = model.QualityStale
			live.Add(s.slot, s.latest)
		}
		if s.isAbsent() {
			s.latest.Quality = devices.QualityAbsent
			live.Add(s.slot, s.latest)
		} else if !s.active {
			x.noteStale(key, s, false)
		}
	}
	x.publish(receiver, &live)
}
