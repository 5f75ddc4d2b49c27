package reports

import (
	"context"
	"time"

	"banyan/model"
	"banyan/server/internal/reporting/reports/document"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"

	"golang.org/x/sync/errgroup"
)

const seriesAtOnce = 8

// inParallel calls do for each index below count, a few at a time.
func inParallel(ctx context.Context, count int, do func(ctx context.Context, i int) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(seriesAtOnce)
	for i := range count {
		group.Go(func() error { return do(ctx, i) })
	}
	return group.Wait()
}

// fetch reads one page of a series. It is empty if neither the owner nor a copy answers.
func (r *run) fetch(ctx context.Context, s *series, from, until, step int64, limit int) (*archive.Result, error) {
	if from = max(from, 1); from >= until {
		return &archive.Result{}, nil
	} else if r.timedOut(s) {
		s.unanswered = true
		return &archive.Result{}, nil
	}
	q := &history.Request{Addresses: []model.Address{s.address()}, From: []int64{from}, Until: until, Step: step, Limit: limit}
	if s.succeeded {
		q.Left = s.ID
	}
	all, err := r.cfg.History.Fetch(ctx, r.who, q)
	if err != nil {
		return nil, err
	}

	got := &all[0]
	if got.Failure != "" {
		s.unanswered = true
		if got.Failure != history.NotFound { // NotFound means that it has just been hidden
			r.addMissing(history.Missing(s.owner, s.Path, got.Failure))
		}
		if !got.Copied {
			return &archive.Result{}, nil
		}
	}
	s.keptFrom = max(s.keptFrom, got.KeptFrom)
	s.unrecorded = s.unrecorded || got.Unrecorded
	s.sameTime = s.sameTime || got.SameTime != 0
	s.notInPolicy = !got.Recording && !got.Removed
	return &got.Result, nil
}

// rollups holds the buckets of a time range. The first bucket may be the last one before the range.
type rollups struct {
	buckets           []archive.Bucket
	step, from, until int64
}

// filled returns a bucket for each period, including the empty ones.
func (p rollups) filled() []archive.Bucket {
	return archive.Fill(p.buckets, archive.Periods{Step: p.step}, p.from, p.until)
}

func roundUp(at, step int64) int64 { return (at + step - 1) / step * step }

// readRollups returns the buckets of a time range. It uses daily ones where those of the step have
// expired.
func (r *run) readRollups(ctx context.Context, s *series, from, until, step int64) (parts []rollups, err error) {
	for from < until && archive.Numeric(s.Type) {
		got, err := r.fetch(ctx, s, from, until, step, history.MaxSamples)
		if err != nil || got.Step == 0 {
			return parts, err
		}
		part := rollups{got.Buckets, got.Step, from, roundUp(until, got.Step)}
		if got.Step > step && got.HoursFrom > from {
			part.until = min(part.until, roundUp(got.HoursFrom, got.Step))
		}
		for n := len(part.buckets); n > 0 && part.buckets[n-1].Time >= part.until; n-- {
			part.buckets = part.buckets[:n-1]
		}
		parts = append(parts, part)
		from = part.until
	}
	return parts, nil
}

// replayer receives the history of a series in time order.
type replayer interface {
	rollups(part rollups) error
	// point receives a sample or a gap that applies from since on. The first point may be older.
	point(p archive.Point, since int64) error
}

// replay passes a time range of a series to a replayer: first rollups, where the samples have expired,
// and then samples. It returns the time at which the data ends, which is before until if the owner
// stops answering. If a copy answers instead of the owner, its data ends with a gap.
func (r *run) replay(ctx context.Context, s *series, from, until int64, to replayer) (end int64, err error) {
	page, err := r.fetch(ctx, s, from, until, 0, history.MaxSamples)
	if err != nil {
		return 0, err
	}
	samplesFrom := until
	if len(page.Points) > 0 {
		samplesFrom = page.Points[0].Time - page.Points[0].Time%archive.Hour
	}

	parts, err := r.readRollups(ctx, s, from, min(max(samplesFrom, page.SamplesFrom), until), archive.Hour)
	for i := 0; i < len(parts) && err == nil; i++ {
		from, err = parts[i].until, to.rollups(parts[i])
	}
	if err == nil && len(parts) > 0 {
		page, err = r.fetch(ctx, s, from, until, 0, history.MaxSamples)
	}
	for last := int64(0); err == nil; page, err = r.fetch(ctx, s, from, until, 0, history.MaxSamples) {
		if s.unanswered && len(page.Points) == 0 {
			return min(from, until), nil
		}
		for _, p := range page.Points {
			if p.Time > last { // each page begins with the sample before it
				if err := to.point(p, max(p.Time, from)); err != nil {
					return 0, err
				}
				last = p.Time
			}
		}
		if from = page.Next; from == 0 {
			return until, nil
		}
	}
	return 0, err
}

// timedOut reports whether a request to the series' owner has already timed out in this report.
func (r *run) timedOut(s *series) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.missing[s.owner.Node.String()].GetReason() == "timeout"
}

// explainGaps warns of the series whose history is cut short, and says why.
func (r *run) explainGaps(all []*series) {
	var deleted, unrecorded, sameTime []string
	asked := map[model.NodeID]bool{}
	for _, s := range all {
		if !asked[s.owner.Node] {
			asked[s.owner.Node] = true
			if text := r.cfg.History.SkewWarning(s.Path); text != "" {
				r.doc.Warn("Unreliable, because %s.", text)
			}
		}
		if time.UnixMilli(s.keptFrom).After(r.period.From) {
			deleted = append(deleted, s.address().String())
		}
		if s.unrecorded {
			unrecorded = append(unrecorded, s.address().String())
		}
		if s.summed && s.sameTime {
			sameTime = append(sameTime, s.address().String())
		}
	}
	if len(sameTime) > 0 {
		r.doc.Warn("Readings that share a time were all added: %s. At its node, %s.", document.Some(sameTime), history.SameTimeHint)
	}
	if len(deleted) > 0 {
		r.doc.Warn("History no longer reaches back to the start of the period: %s.", document.Some(deleted))
	}
	if len(unrecorded) > 0 {
		r.doc.Warn("Not recorded now, because the node's limit of series is reached: %s.", document.Some(unrecorded))
	}
}
