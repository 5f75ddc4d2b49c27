package history

import "banyan/server/internal/timeseries/history/archive"

// lostAsStopped replaces GapLost with GapStopped for a consumer of 0.2.0, which fills a gap from its
// copy only if it knows the code.
func lostAsStopped(points []archive.Point) []archive.Point {
	for i := range points {
		if points[i].Code == archive.GapLost {
			points[i].Code = archive.GapStopped
		}
	}
	return points
}
