package history

import (
	"slices"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"
)

// recentBudget returns the memory for the recent copy. It is 0 for a node that has no mounts, or that
// has history switched off.
func (h *History) recentBudget() int64 {
	limits, exists := h.cfg.Tree.Lookup(storagePath)
	if !exists || !controller.Own(&limits) || limits.Schema.Kind != kindStorage {
		limits = tree.Context{Schema: &storageSchema}
	}
	if mounts, _ := h.cfg.Tree.Children(controller.MountsPath, "", 1); len(mounts) == 0 || limits.SettingNamed("max_series").Int64() == 0 {
		return 0
	}
	return limits.SettingNamed("recent_bytes").Int64()
}

// useRecent answers from the recent copy if the owner cannot be reached and no history-copy has data.
// If the owner answers, it adds the data that the owner has lost. It finds only variables that are
// still mounted, so narrowing an export hides them at once.
func (h *History) useRecent(q *Request, key archive.Key, from int64, s *Series) (used bool) {
	isDown := s.Failure == failedDown || s.Failure == TimedOut
	if s.Copied {
		return false
	}
	needed := isDown || s.Failure == "" && s.mayHaveLost(q, from)
	if !needed {
		return false
	}
	c, exists := h.cfg.Tree.Lookup(key.Path)
	if !exists || c.ID != key.Context {
		return false
	}

	points := h.recent.Points(&c, key.Name)
	if isDown {
		s.Result = h.resultOf(q, points, key.Type, from, q.Step)
		s.Copied = len(s.Points)+len(s.Buckets) > 0
		s.Partial = s.Copied
		return s.Copied
	}
	return h.fillLost(q, points, from, s)
}

// resultOf returns the result for a range from the points of the recent copy.
func (h *History) resultOf(q *Request, points []archive.Point, t model.Type, from, step int64) archive.Result {
	if step != 0 {
		buckets := archive.BucketsOf(points, t, archive.Range{From: from, Until: q.Until, Step: step, Zone: q.Zone}, h.cfg.Now().UnixMilli())
		for i := range buckets {
			buckets[i].Estimated = true
		}
		return archive.Result{Buckets: buckets, Step: step}
	}

	points = slices.DeleteFunc(points, func(p archive.Point) bool { return p.Time >= q.Until })
	for len(points) > 1 && points[1].Time < from {
		points = points[1:]
	}
	return archive.Result{Points: points}
}

func isLost(p archive.Point) bool { return p.Code == archive.GapLost }

// mayHaveLost reports whether an answer begins with a time that its owner has lost. Rollups do not
// say why they have a gap.
func (s *Series) mayHaveLost(q *Request, from int64) bool {
	if q.Step != 0 {
		return len(s.Buckets) > 0 && s.Buckets[0].Gap && s.Buckets[0].Count == 0
	}
	return s.Next != from && slices.ContainsFunc(s.Points, isLost)
}

// fillLost adds the recent points from before the owner's first sample, as after its restore from a backup.
func (h *History) fillLost(q *Request, points []archive.Point, from int64, s *Series) (used bool) {
	if first, has := s.firstSample(); has {
		points = slices.DeleteFunc(points, func(p archive.Point) bool { return p.Time >= first })
	}
	recent := h.resultOf(q, points, s.Type, from, s.Step)

	if q.Step != 0 {
		s.Partial = slices.ContainsFunc(recent.Buckets, func(b archive.Bucket) bool { return b.Count > 0 && b.ReadTime >= from })
	} else {
		s.Partial = slices.ContainsFunc(recent.Points, func(p archive.Point) bool { return !p.IsGap() })
	}
	if s.Partial {
		s.splice(q, from, &recent, isUnknownGap)
	}
	return s.Partial
}

// firstSample returns the time of the first point that is not a gap.
func (s *Series) firstSample() (at int64, has bool) {
	if i := slices.IndexFunc(s.Points, func(p archive.Point) bool { return !p.IsGap() }); i >= 0 {
		return s.Points[i].Time, true
	}
	if i := slices.IndexFunc(s.Buckets, func(b archive.Bucket) bool { return b.Count > 0 }); i >= 0 {
		return s.Buckets[i].FirstTime, true
	}
	return 0, false
}
