package history

import "banyan/server/internal/timeseries/history/archive"

// withoutTakeover drops a leading GapNotLeader. That gap says only that a cluster's leader has not yet
// copied that time from the other members.
func withoutTakeover(points []archive.Point) []archive.Point {
	if len(points) > 0 && points[0].Code == archive.GapNotLeader {
		return points[1:]
	}
	return points
}
