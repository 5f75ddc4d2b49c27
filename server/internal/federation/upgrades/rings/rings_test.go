package rings

import "testing"

func TestRingsGrowWhileTheUpgradedStayHealthy(t *testing.T) {
	for _, c := range []struct{ healthy, unhealthy, want int }{{0, 0, 3}, {2, 0, 1}, {3, 0, 12}, {15, 0, 60}, {0, 1, 0}, {2, 1, 0}, {12, 3, 48}, {11, 4, 0}} {
		tally := Tally{Healthy: c.healthy, Unhealthy: c.unhealthy}
		for tally.Admits(3) == "" && tally.UnderWay < 500 {
			tally.UnderWay++
		}
		if tally.UnderWay != c.want {
			t.Errorf("%+v, want %d under way", tally, c.want)
		}
	}
}
