package history

import "banyan/server/internal/timeseries/history/archive"

// lostAsStopped renames gaps for a consumer of 0.2.0, which fills only those that it knows from its copy.
func lostAsStopped(points []archive.Point) []archive.Point {
	for i := range points {
		if points[i].Code == archive.GapLost {
			points[i].Code = archive.GapStopped
		}
	}
	return points
}
