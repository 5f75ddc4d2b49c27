package query

import (
	"testing"

	"banyan/model"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"
)

func TestMissedPollCostsAnIncreaseNothing(t *testing.T) {
	for name, c := range map[string]struct {
		function      string
		first, last   int64 // the hours whose polls fail
		reset, marked bool
	}{
		"one poll":     {"increase", 12, 12, false, false},
		"six hours":    {"increase", 12, 17, false, true},
		"with a reset": {"increase", 12, 12, true, true},
		"the first":    {"increase", 1, 1, false, true},
		"the last":     {"increase", 24, 24, false, true},
		"in a sum":     {"sum_over_time", 12, 12, false, true},
	} {
		page := history.Series{Type: model.TypeInt64}
		for hour := int64(0); hour <= 24; hour++ {
			count, quality := hour, model.QualityGood
			if hour >= c.first && hour <= c.last {
				quality = model.QualityNoReply
			} else if c.reset && hour > c.last {
				count -= c.last
			}
			page.Points = append(page.Points, archive.PointOf(archive.Day+hour*archive.Hour, model.Int64(count), quality))
		}

		w := window{from: archive.Day + 1, until: 2*archive.Day + 1, length: archive.Day, function: c.function}
		s := series{next: w.from}
		s.add(&page, w)
		if (s.bad.reason != "") != c.marked {
			t.Errorf("%s: the gap is %v", name, s.bad)
		}
	}
}
