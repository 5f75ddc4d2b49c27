package reports

import (
	"context"
	"slices"
	"time"

	"banyan/server/internal/reporting/reports/tally"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"
)

// skip is the times of the two gaps around what a clock has skipped, or zeros.
type skip struct{ from, until int64 }

// firstSkip returns the time that a clock skipped after it had dated the first samples of a series too
// early. The series did not exist then. Any later skip stands for time that really passed, and whose
// samples are elsewhere.
func (r *run) firstSkip(ctx context.Context, s *series) (skip, error) {
	page, err := r.fetch(ctx, s, 1, r.cfg.Now().UnixMilli()+1, 0, history.MaxSamples)
	if err != nil || s.keptFrom != 0 || page.SamplesFrom != 0 {
		return skip{}, err
	}
	return firstSkipOf(page.Points), nil
}

func firstSkipOf(points []archive.Point) skip {
	first := slices.IndexFunc(points, archive.Point.IsGap)
	if first < 1 || points[first].Code != archive.GapClock {
		return skip{}
	}
	for _, p := range points[first+1:] {
		if p.Code == archive.GapClock {
			return skip{points[first].Time, p.Time}
		} else if !p.IsGap() {
			break
		}
	}
	return skip{}
}

// skips takes a point that lies within the series' first skip, and reports whether it does.
func (o *observer) skips(p archive.Point, since int64) (bool, error) {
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

	o.begun, o.starting, o.added = true, true, o.skip.until+1
	o.Observe(time.UnixMilli(since), tally.Absent)
	return true, nil
}
