package plan

import (
	"testing"
	"time"
)

func TestReach(t *testing.T) {
	for _, test := range []struct {
		name string
		load Load
		days [Levels]int
	}{
		{"both compete", Load{BytesPerDay: [Levels]float64{25, 3, 0.125}}, [Levels]int{14, 400, 800}},
		{"rollups are small", Load{BytesPerDay: [Levels]float64{100, 0.01, 0.001}}, [Levels]int{15, 3650, 3650}},
		{"samples expire", Load{BytesPerDay: [Levels]float64{100, 1, 1}, Retention: [Levels]time.Duration{5 * day}}, [Levels]int{3650, 1050, 1100}},
		{"nothing grows", Load{}, [Levels]int{3650, 3650, 3650}},
	} {
		var got [Levels]int
		for level, reach := range Reach(1600, []Load{test.load}) {
			got[level] = int((reach + time.Hour) / day)
		}
		if got != test.days {
			t.Errorf("%s: got %v days, want %v", test.name, got, test.days)
		}
	}
}
