package history

import (
	"slices"
	"testing"

	"banyan/server/internal/timeseries/history/archive"
)

func TestTakeoverIsAGap(t *testing.T) {
	const from = 1500
	gap, early, late := archive.Point{Time: from, Code: archive.GapNotLeader}, archive.Point{Time: 900}, archive.Point{Time: 5100}
	fresh := &Series{Result: archive.Result{Points: []archive.Point{gap, late}}}
	for name, c := range map[string][2][]archive.Point{
		"a copy fills it":   {splicePoints(fresh.Points, []archive.Point{early}, from, 9000, isUnknownGap), {early, late}},
		"a copy fills part": {splicePoints(fresh.Points, []archive.Point{{Time: 3000}}, from, 9000, isUnknownGap), {gap, {Time: 3000}, late}},
	} {
		if !slices.Equal(c[0], c[1]) {
			t.Errorf("%s: %v, want %v", name, c[0], c[1])
		}
	}
}

func TestCopyThatGotFurtherMovesTheGapOfAFailover(t *testing.T) {
	first, second, resumed := archive.Point{Time: 1000}, archive.Point{Time: 2000}, archive.Point{Time: 5000}
	failover, end := archive.Point{Time: 1500, Code: archive.GapFailover}, archive.Point{Time: 2500, Code: archive.GapNotCopied}
	own := []archive.Point{first, failover, resumed}
	for name, c := range map[string][2][]archive.Point{
		"it got further":  {{first, second, end}, {first, second, end, resumed}},
		"it begins later": {{second, end}, {first, failover, second, end, resumed}},
		"it has the gap":  {own, own},
		"it has no more":  {{first, resumed}, own},
	} {
		if got := splicePoints(own, c[0], 1, 9000, isUnknownGap); !slices.Equal(got, c[1]) {
			t.Errorf("%s: %v, want %v", name, got, c[1])
		}
	}
}
