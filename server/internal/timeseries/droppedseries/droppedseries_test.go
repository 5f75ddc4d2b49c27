package droppedseries

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"banyan/devices"
)

func TestReportsBecomePeriods(t *testing.T) {
	var got []Period
	for _, r := range []Report{{"", 1, 1}, {"a", 3, 3}, {"a", 2, 4}, {"a", 5, 5}, {"b", 6, 7}, {"", 8, 9}, {"", 10, 10}, {"b", 11, 11}} {
		got = r.addTo(got)
	}
	if want := []Period{{2, 7, "a"}, {6, 9, "b"}, {11, 0, "b"}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestMergedPeriodsCoverEveryReport(t *testing.T) {
	for _, padding := range []string{"", strings.Repeat("x", 5000), strings.Repeat("<", 10_000)} {
		var periods []Period
		for at := range int64(100) {
			series := devices.NewLeftOut([]string{fmt.Sprint("m", at), "z" + padding}, map[string]string{"job": fmt.Sprint(at)})
			periods = compact(Report{series, at, at}.addTo(periods))
		}
		if size := len(encode(periods)); len(periods) > maxPeriods || size > maxBytes {
			t.Errorf("%d periods have %d bytes", len(periods), size)
		}

		for at := range int64(100) {
			p := periods[slices.IndexFunc(periods, func(p Period) bool { return p.Until == 0 || at < p.Until })]
			named := p.Series == "*" || slices.Contains(slices.Collect(p.Series.Metrics()), fmt.Sprint("m", at))
			job := p.Series.Labels()["job"]
			if otherJob := job != "" && job != fmt.Sprint(at); p.From > at || !named || otherJob {
				t.Errorf("report %d is not covered", at)
			}
		}
	}
}

func TestOnlyTheLastPeriodSaysWhetherAllHaveEnded(t *testing.T) {
	const misleading = `{"from":1,"until":2}`
	for _, periods := range [][]Period{{{1, 0, "a"}}, {{1, 2, "a"}}, {{1, 2, "a"}, {3, 0, misleading}}, {{1, 2, "a"}, {3, 4, `{"from":5}`}}} {
		if got := hasEnded(encode(periods)); got != (periods[len(periods)-1].Until != 0) {
			t.Errorf("%v has ended: %v", periods, got)
		}
	}
}
