package archive

import (
	"cmp"
	"context"
	"slices"
	"sort"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/runs"
	"banyan/tree"
)

// Loss records a start at which a node that had run before found no history. It is stored in node.db.
type Loss struct {
	From  int64 `json:"from"`
	Until int64 `json:"until"`
	// Epoch is the ordinal of that start. Contexts that were created since have lost nothing.
	Epoch uint64 `json:"epoch"`
	// Member is set if it was the leader of a cluster that found no history, so another member may
	// still have it.
	Member bool `json:"member,omitempty"`
	// Imported is just before the oldest import, or 0. An import can be older than its device.
	Imported int64 `json:"imported,omitempty"`
}

// SetAdded sets when devices were added, by their IDs. They have lost nothing before.
func (a *Archive) SetAdded(added map[model.ContextID]int64) { a.added.Store(&added) }

// lostFrom returns when a loss begins for the series at a path.
func (a *Archive) lostFrom(loss Loss, path model.Path) int64 {
	for added := a.added.Load(); added != nil && !path.IsRoot(); path = path.Parent() {
		c, _ := a.cfg.Tree.Lookup(path)
		if at, known := (*added)[c.ID]; known && at < loss.Until { // or else its clock was ahead
			return max(loss.From, min(at-1, cmp.Or(loss.Imported, at)))
		}
	}
	return loss.From
}

// SetLosses sets the losses, oldest first. Reads show them as GapLost where a series has no data.
func (a *Archive) SetLosses(losses []Loss) { a.losses.Store(&losses) }

// Open opens history.db if it exists and is not open yet.
func (a *Archive) Open(ctx context.Context) error {
	return a.withDisk(ctx, false, func() error { return nil })
}

// Found reports whether the lost history has turned up: another member of the cluster has it, or a
// file from before the loss was restored. The answer is valid once the file is open.
func (a *Archive) Found(l Loss) bool {
	if !l.Member {
		stopped := a.lastAlive.Load()
		return l.From < stopped && stopped < l.Until
	}
	known := a.Replica().Runs()
	return len(known) > 0 && known[0].Start < l.Until
}

// RecordsBefore reports whether any own context created before an epoch has a recorded variable.
func (a *Archive) RecordsBefore(epoch uint64) (found bool) {
	settings := a.settings.Load()
	a.cfg.Tree.Walk(model.Root, nil, func(c *tree.Context) bool {
		ownAndEarlier := len(c.Route) == 0 && c.ID.Epoch.Ordinal < epoch
		for i := 0; ownAndEarlier && !found && i < len(c.Schema.Variables); i++ {
			found = c.Schema.Kind == KindReceived || settings.wants(KeyOf(c, &c.Schema.Variables[i]))
		}
		return !found
	})
	return found
}

// LatestLoss returns the latest loss whose history has not turned up, or the zero Loss.
func (a *Archive) LatestLoss() (loss Loss) {
	if losses := a.losses.Load(); losses != nil {
		for _, l := range *losses {
			if !a.Found(l) {
				loss = l
			}
		}
	}
	return loss
}

// markLost marks the range of the latest loss in a result. Like holes, losses are not stored in the
// series, so imports and late readings fill them as they fill any empty range.
func (a *Archive) markLost(key Key, r Range, result *Result) {
	if key.IsCopy() || nothingToMark(r, result) {
		return
	}
	loss := a.LatestLoss()
	if key.Context.Epoch.Ordinal >= loss.Epoch || r.From >= loss.Until || len(runs.Between(a.Replica().Holes(), 0, 2)) > 0 {
		return // a hole that early means that another member has not reported its data yet
	}
	loss.From = a.lostFrom(loss, key.Path)
	until := min(loss.Until, cmp.Or(result.Next, r.Until))
	if result.Step == 0 {
		result.Points = lostPoints(result.Points, max(loss.From, result.SamplesFrom), until, r.From)
	} else {
		result.Buckets = lostBuckets(result.Buckets, Periods{Step: result.Step, Zone: r.Zone}, max(loss.From, result.KeptFrom, r.From), until)
	}
}

// lostPoints marks the parts of [from, until) that have no data as GapLost. The points are the
// result for a range that begins at rangeStart, and only the first of them may precede that range.
func lostPoints(points []Point, from, until, rangeStart int64) []Point {
	if from >= until {
		return points
	}
	i := sort.Search(len(points), func(i int) bool { return points[i].Time > from })
	for n := i; n < len(points) && points[n].Time < until; n++ {
		if points[n].Code == GapNoData {
			points[n].Code = GapLost
		}
	}
	switch gap := (Point{Time: from, Code: GapLost}); {
	case i > 0 && points[i-1].Code != GapNoData, i < len(points) && points[i].Time < rangeStart:
		// Something else holds at from, or ends the loss before the range begins.
	case i > 0 && (from < rangeStart || points[i-1].Time == from):
		points[i-1] = gap
	default:
		points = slices.Insert(points, i, gap)
	}
	return points
}

// lostBuckets is lostPoints for rollups. from must lie within the range that was read.
func lostBuckets(buckets []Bucket, periods Periods, from, until int64) []Bucket {
	if from >= until {
		return buckets
	}
	start := periods.Start(from)
	i := sort.Search(len(buckets), func(i int) bool { return buckets[i].Time >= start })
	held := i > 0 && buckets[i-1].Holds
	if !held && (i == len(buckets) || buckets[i].Time > start) {
		buckets = slices.Insert(buckets, i, Bucket{Time: start, Begin: from, LastTime: from})
	}
	for ; i < len(buckets) && buckets[i].Time < until; i++ {
		b := &buckets[i]
		gapAtStart := !held && b.Begin > max(from, b.Time)
		gapAtEnd := !b.Holds && b.LastTime < until
		b.Gap = b.Gap || gapAtStart || gapAtEnd
		held = b.Holds
	}
	return buckets
}

// nothingToMark reports whether a result can have no gaps marked in it: its series is neither
// recorded nor has any data, or none of the range was read.
func nothingToMark(r Range, result *Result) bool {
	noHistory := !result.Recording && len(result.Points)+len(result.Buckets) == 0
	return noHistory || result.Next == r.From
}
