package query

import (
	"slices"

	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"
)

// reasonNoData is the reason of a gap for which a sender or an import has no readings.
const reasonNoData = "no-data"

// sums reports whether each missing reading makes the result too small.
func (w *window) sums() bool { return w.length > 0 && w.function == "sum_over_time" }

// counts reports whether a resent reading would make the result too large.
func (w *window) counts() bool { return w.sums() || w.length > 0 && w.function == "count_over_time" }

// isMissingData reports whether a gap point makes the result incomplete.
func (w *window) isMissingData(p *archive.Point, page *history.Series) bool {
	switch {
	case p.Code != archive.GapNoData:
		return p.Code != archive.GapClock
	case page.Metric: // such series come and go; if one returns, it has a hole
		return false
	case w.length == 0:
		return true
	}
	asksWhetherAny := slices.Contains([]string{"last_over_time", "present_over_time", "absent_over_time"}, w.function)
	return !asksWhetherAny && p.Time < w.until-1
}

// addHoles adds a gap for each hole, a time of missing readings, that no other gap explains.
func (s *series) addHoles(w window) {
	for _, h := range s.missed {
		explained := slices.ContainsFunc(s.gaps, func(g gap) bool { return g.from < h.Until && h.From < g.until })
		if !explained && len(s.gaps) < maxSeriesGaps {
			s.gaps = append(s.gaps, gap{reasonNoData, h.From, min(h.Until, w.until)})
		}
	}
}

// dropMissedPolls removes short failures that do not affect a counter's increase, because the window
// has readings on both sides of them. A failure at the end of the page is left to the next page. from
// is where the page began.
func dropMissedPolls(page *history.Series, from int64, w window) {
	if w.length == 0 || w.function != "increase" && w.function != "rate" {
		return
	}
	if allGood(page.Points) {
		return
	}

	longest := w.length / briefShare
	if w.until-w.from > w.length+1 { // with several steps, the failure is at the edge of some range
		longest /= briefShare
	}

	// good is the index in kept of the last good point, or -1.
	kept, good := page.Points[:0], -1
	for _, p := range page.Points {
		if p.Good() && good >= 0 && good < len(kept)-1 {
			continued := p.Number(page.Type) >= kept[good].Number(page.Type)
			if continued && p.Time-kept[good+1].Time <= longest {
				kept = kept[:good+1]
			}
		}

		switch kept = append(kept, p); {
		case p.Good() && p.Time >= w.from:
			good = len(kept) - 1
		case p.Usable(), p.IsGap() && p.Code != archive.GapNoData:
			good = -1
		}
	}

	undecided := good >= 0 && good < len(kept)-1
	if undecided && page.Next != 0 && kept[good].Time >= from {
		page.Next = kept[good+1].Time
		kept = kept[:good+1]
	}
	page.Points = kept
}

func allGood(points []archive.Point) bool {
	for i := range points {
		if points[i].Code != 0 {
			return false
		}
	}
	return true
}
