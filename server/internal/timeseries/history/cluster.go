package history

import "banyan/server/internal/timeseries/history/archive"

// withoutTakeover returns points without a first gap which says only that a cluster's leader has yet to
// copy that time from the other members.
func withoutTakeover(points []archive.Point) []archive.Point {
	if len(points) > 0 && points[0].Code == archive.GapNotLeader {
		return points[1:]
	}
	return points
}
