package archive

import (
	"cmp"
	"slices"
	"sort"

	"banyan/server/internal/timeseries/history/archive/runs"
)

// markHoles adds gaps to a result where a leader of the cluster stopped, and where this member has
// not copied the data yet. Holes are not stored in series, because they shrink when a member returns.
func (a *Archive) markHoles(key Key, r Range, result *Result) {
	holes := a.Replica().Holes()
	// A copy has its own end, and the next leader fetches the rest from the owner.
	if len(holes) == 0 || key.IsCopy() || nothingToMark(r, result) {
		return
	}
	from, until := r.From, cmp.Or(result.Next, r.Until)
	if len(result.Points) > 0 {
		from = min(from, result.Points[0].Time)
	} else if len(result.Buckets) > 0 {
		from = min(from, result.Buckets[0].LastTime)
	}
	for _, hole := range runs.Between(holes, from, until) {
		switch {
		case key.Via != "" && hole.Final: // senders were refused then, and have resent their samples
		case result.Step == 0:
			result.Points = markPoints(result.Points, hole, r.From)
		default:
			result.Buckets = hole.Mark(result.Buckets, Periods{Step: result.Step, Zone: r.Zone}, r.From, a.now())
		}
	}
}

// markPoints adds the gap for a hole to the points of a range that begins at from. Only the first
// point may precede the range.
func markPoints(points []Point, hole runs.Hole, from int64) []Point {
	gap := Point{Time: hole.From, Code: GapFailover}
	if hole.Lacking {
		gap.Code = GapNotLeader
		// After a point, the gap's time must not depend on the range. Otherwise each poll of a sink
		// would find a new gap.
		if len(points) > 0 && points[0].Time < from {
			gap.Time = max(gap.Time, points[0].Time+1)
		} else {
			gap.Time = max(gap.Time, from)
		}
	}

	i := sort.Search(len(points), func(i int) bool { return points[i].Time >= gap.Time })
	for ; i < len(points) && points[i].Time == gap.Time; i++ {
		gap.Time++
	}
	switch {
	case gap.Time >= hole.Until, !hole.Lacking && (i == 0 || points[i-1].IsGap()):
		return points
	case i > 0 && gap.Time < from:
		points[i-1] = gap
		return points
	}
	return slices.Insert(points, i, gap)
}
