package cabling

import (
	"slices"
	"testing"

	"banyan/model"
)

func TestOnlyCurrentTrafficIsBusiest(t *testing.T) {
	n := model.Float64
	want := []*traffic{
		{link: "saturated outbound", quality: trafficGood, in: n(1), inPercent: n(1), out: n(98), outPercent: n(98)},
		{link: "faster", quality: trafficGood, in: n(5e9), inPercent: n(50)},
		{link: "slower", quality: trafficGood, in: n(5e6), inPercent: n(50)},
		{link: "idle", quality: trafficGood, in: n(0), inPercent: n(0)},
		{link: "without a speed", quality: trafficGood, in: n(7e9)},
		{link: "stale", quality: trafficStale, in: n(1e9), inPercent: n(100)},
		{link: "unknown", quality: trafficUnknown},
	}
	got := slices.Clone(want)
	slices.Reverse(got)
	slices.SortFunc(got, busierFirst)
	for i := range got {
		if got[i] != want[i] {
			t.Errorf("place %d has the port %q, want %q", i, got[i].link, want[i].link)
		}
	}
}
