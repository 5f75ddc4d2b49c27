package reports

import (
	"context"
	"slices"
	"time"

	"banyan/server/internal/reporting/reports/tally"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"
)

// clockSkip holds the times of the two gaps around a forward jump of the clock, or zeros.
type clockSkip struct{ from, until int64 }

// firstSkip returns the time that was skipped when a clock, which had dated the first samples of a
// series too early, was set forward. The series did not exist during that time. Any later skip
// covers time that really passed, and whose samples have other timestamps.
func (r *run) firstSkip(ctx context.Context, s *series) (clockSkip, error) {
	page, err := r.fetch(ctx, s, 1, r.cfg.Now().UnixMilli()+1, 0, history.MaxSamples)
	if err != nil || s.keptFrom != 0 || page.SamplesFrom != 0 {
		return clockSkip{}, err
	}
	return firstSkipOf(page.Points), nil
}

func firstSkipOf(points []archive.Point) clockSkip {
	first := slices.IndexFunc(points, archive.Point.IsGap)
	if first < 1 || points[first].Code != archive.GapClock {
		return clockSkip{}
	}
	for _, p := range points[first+1:] {
		if p.Code == archive.GapClock {
			return clockSkip{points[first].Time, p.Time}
		} else if !p.IsGap() {
			break
		}
	}
	return clockSkip{}
}

// handleSkip reports whether a point lies within the series' first skip, and if so records the
// series as absent.
func (o *observer) handleSkip(p archive.Point, since int64) (bool, error) {
	mayBeSkip := p.IsGap() && (p.Code == archive.GapClock || !o.begun)
	if mayBeSkip && o.findSkip != nil {
		var err error
		if o.skip, err = o.findSkip(); err != nil {
			return false, err
		}
		o.findSkip = nil
	}
	if p.Time < o.skip.from || p.Time > o.skip.until {
		return false, nil
	}

	o.begun = true
	o.starting = true
	o.added = o.skip.until + 1
	o.Observe(time.UnixMilli(since), tally.Absent)
	return true, nil
}
