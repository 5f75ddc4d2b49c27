package receiver

import (
	"fmt"
	"strings"
	"testing"

	"banyan/server/internal/timeseries/receiver/wire"
)

func TestGaugesOfTwoProcessesAreNotMerged(t *testing.T) {
	for name, c := range map[string]struct {
		starts, times []int64 // in seconds
		want          string  // x for a rejected point
	}{
		"two processes":      {[]int64{1, 9, 1, 9, 1}, []int64{20, 21, 30, 31, 40}, "..x.x"},
		"restarts":           {[]int64{1, 25, 25, 45}, []int64{20, 30, 40, 50}, "...."},
		"a late retry":       {[]int64{1, 25, 1}, []int64{20, 30, 20}, "..."},
		"a calculated start": {[]int64{1, 2, 1, 2}, []int64{20, 30, 40, 50}, "...."},
		"twice in an export": {[]int64{1, 9, 1, 9}, []int64{20, 20, 30, 30}, "...."},
		"no start":           {[]int64{0, 0, 0}, []int64{20, 21, 30}, "..."},
	} {
		for _, typ := range []string{`"gauge": {`, `"sum": {"aggregationTemporality": 2,`} {
			x, got := &index{}, ""
			s := &series{active: true}
			s.latest.Source = 1
			x.series = map[wire.Key]*series{"g": s}
			for i, at := range c.times {
				batch, err := wire.DecodeOTLPAs(fmt.Appendf(nil, `{"resourceMetrics": [{"scopeMetrics": [{"metrics": [{"name": "g", %s
					"dataPoints": [{"startTimeUnixNano": %d, "timeUnixNano": %d, "asInt": 1}]}}]}]}]}`, typ, c.starts[i]*1e9, at*1e9), true, wire.Options{Standard: true})
				if err != nil {
					t.Fatal(err)
				}
				x.rejectDuplicateSenders(batch)
				if strings.Contains(batch.Reason, "its own service.instance.id") {
					got += "x"
					continue
				}
				got += "."
				x.claim(s, &batch.Series[0], at*1000)
				s.tail.Time = max(s.tail.Time, at*1000)
			}
			if got != c.want {
				t.Errorf("%s, %s: got %s, want %s", name, typ, got, c.want)
			}
		}
	}
}
