package history

import (
	"slices"

	"banyan/server/internal/history/archive"
)

// markTakeover begins an answer with a gap if it reaches back before this member of a cluster
// became the leader, and the member has nothing that early. History is not replicated, so the
// answer would otherwise look complete. Times are Unix milliseconds.
func (s *Series) markTakeover(from, leading int64) {
	if from >= leading || s.Failure != "" || s.Next == from || !s.Recording && len(s.Points)+len(s.Buckets) == 0 {
		return
	}
	if s.Step == 0 {
		if len(s.Points) == 0 || s.Points[0].Time > from {
			s.Points = slices.Insert(s.Points, 0, archive.Point{Time: from, Code: archive.GapNotLeader})
		}
		return
	}
	switch first := from - from%s.Step; {
	case len(s.Buckets) == 0 || s.Buckets[0].Time > first:
		s.Buckets = slices.Insert(s.Buckets, 0, archive.Bucket{Time: first, LastTime: from, Gap: true})
	case s.Buckets[0].Time == first:
		s.Buckets[0].Gap = true
	}
}

// withoutTakeover returns points without the gap that markTakeover adds.
func withoutTakeover(points []archive.Point) []archive.Point {
	if len(points) > 0 && points[0].Code == archive.GapNotLeader {
		return points[1:]
	}
	return points
}
