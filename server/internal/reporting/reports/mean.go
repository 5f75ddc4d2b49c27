package reports

import (
	"context"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"banyan/model"
	"banyan/server/internal/reporting/reports/tally"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/query"
)

// maxMeans bounds the variables times the steps of a query report's means.
const maxMeans = 2_000_000

// weigher computes time-weighted means for a query. PromQL would average the samples, regardless of
// how long each was valid.
type weigher struct {
	run *run

	mu        sync.Mutex                     // guards the rest
	stepMeans map[model.Address][]tally.Mean // the means of all steps, so that a variable is read only once
	doubts    map[doubtKey]tally.Doubts
	lacking   map[string]bool // the variables that should have had a mean, and had none
}

// doubtKey selects the means of one step: all of them, those of a context, or those of a variable.
type doubtKey struct {
	step       int
	path, name string
}

// forStep returns the Weigher for the query at the end of a step.
func (w *weigher) forStep(step int) query.Weigher {
	return func(ctx context.Context, address model.Address, ends []int64, length time.Duration) (map[int64]float64, error) {
		ranges := make([]tally.Period, len(ends))
		for i, end := range ends {
			ranges[i] = tally.Period{From: time.UnixMilli(end).Add(-length), Until: time.UnixMilli(end)}
		}
		means, err := w.means(ctx, address, step, ranges)

		values := map[int64]float64{}
		var doubts tally.Doubts
		for i, mean := range means {
			doubts |= mean.Doubts
			if mean.Held > 0 {
				values[ends[i]] = mean.Value
			}
		}

		w.mu.Lock()
		defer w.mu.Unlock()
		for _, key := range []doubtKey{{step, "", ""}, {step, address.Path.String(), ""}, {step, address.Path.String(), address.Name}} {
			w.doubts[key] |= doubts
		}
		if slices.ContainsFunc(means, func(m tally.Mean) bool { return m.Held == 0 && m.Doubts != 0 }) {
			w.lacking[address.String()] = true
		}
		return values, err
	}
}

func (w *weigher) means(ctx context.Context, address model.Address, step int, ranges []tally.Period) (means []tally.Mean, err error) {
	steps := w.run.steps
	isStep := len(ranges) == 1 && ranges[0].From.Equal(steps[step].From) && ranges[0].Until.Equal(steps[step].Until)
	if !isStep {
		return w.run.means(ctx, address, ranges)
	}

	w.mu.Lock()
	means = w.stepMeans[address]
	w.mu.Unlock()
	if means == nil {
		if means, err = w.run.means(ctx, address, steps); err != nil {
			return nil, err
		}
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	w.stepMeans[address] = means
	if len(w.stepMeans)*len(steps) > maxMeans {
		return nil, model.Errorf(model.KindExhausted, "the report needs more than %d means: select fewer series or a longer step", maxMeans)
	}
	return means[step : step+1], nil
}

// mark adds the doubts of a step's means to the results, and clears w.doubts. perSeries means that
// each result comes from one series.
func (w *weigher) mark(results map[string]*resultSeries, step int, perSeries bool) {
	for _, a := range results {
		doubts, known := w.doubts[doubtKey{step, a.labels["path"], a.labels["__name__"]}]
		if !known || !perSeries {
			doubts = w.doubts[doubtKey{step: step}]
		}
		a.doubts[step] |= doubts
	}
	clear(w.doubts)
}

// means returns a variable's mean weighted by time in each of some ranges, which may overlap.
func (r *run) means(ctx context.Context, at model.Address, ranges []tally.Period) ([]tally.Mean, error) {
	c, v, _, err := r.cfg.History.Resolve(ctx, r.who, "report", at)
	if model.KindOf(err) == model.KindNotFound { // it has just been hidden
		return make([]tally.Mean, len(ranges)), nil
	} else if err != nil {
		return nil, err
	}

	s := &series{subject: &subject{Context: c, owner: r.cfg.History.Owner(&c)}, Variable: v}
	m := &meanFeed{Means: &tally.Means{Steps: ranges}, typ: v.Type, begins: math.MaxInt64}
	from := ranges[0].From.UnixMilli()
	until := min(ranges[len(ranges)-1].Until.UnixMilli(), r.cfg.Now().UnixMilli())

	parts, err := r.readRollups(ctx, s, from, wholeHoursUntil(ranges, until), archive.Hour)
	for i := 0; i < len(parts) && err == nil; i++ {
		from, err = parts[i].until, m.rollups(parts[i])
	}
	if err != nil {
		return nil, err
	}
	end, err := r.replay(ctx, s, from, until, m)
	m.Gap(time.UnixMilli(end))

	// A selector also matches the variables of /system, which are not meant to be recorded.
	switchedOff := s.notInPolicy && !strings.Contains(at.Path.String()+"/", "/system/")
	unavailable := s.unanswered || s.unrecorded || switchedOff
	means := m.Result()
	for i := range means {
		mayLackData := unavailable || s.keptFrom > ranges[i].From.UnixMilli()
		if !mayLackData && ranges[i].Until.UnixMilli() <= m.begins { // a series that did not exist yet is not missing
			means[i].Doubts = 0
		}
	}
	return means, err
}

// wholeHoursUntil returns the time up to which all ranges begin and end on whole hours. Rollups are
// exact up to there, and much smaller than the samples.
func wholeHoursUntil(ranges []tally.Period, until int64) int64 {
	until = min(until, ranges[0].From.UnixMilli()+farDays*archive.Day) // what one read can return
	for _, p := range ranges {
		for _, boundary := range []int64{p.From.UnixMilli(), p.Until.UnixMilli()} {
			if boundary%archive.Hour != 0 {
				until = min(until, boundary)
			}
		}
	}
	return until - until%archive.Hour
}

// meanFeed is a replayer that weighs values by time.
type meanFeed struct {
	*tally.Means
	typ    model.Type
	begins int64 // the time of the earliest point
}

func (m *meanFeed) point(p archive.Point, since int64) error {
	m.begins = min(m.begins, p.Time)
	if v := p.Number(m.typ); p.Good() && finite(v) {
		m.Value(time.UnixMilli(since), v)
	} else {
		m.Gap(time.UnixMilli(since))
	}
	return nil
}

func (m *meanFeed) rollups(part rollups) error {
	if len(part.buckets) > 0 {
		m.begins = min(m.begins, part.buckets[0].Begin)
	}
	for _, b := range part.filled() {
		if b.Held > 0 {
			period := tally.Period{From: time.UnixMilli(b.Time), Until: time.UnixMilli(b.Time + part.step)}
			m.Summary(period, b.Mean(), time.Duration(b.Held)*time.Millisecond, b.Estimated)
		}
	}
	return nil
}
