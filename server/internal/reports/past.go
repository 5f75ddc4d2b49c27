package reports

import (
	"context"
	"time"

	"banyan/model"
	"banyan/server/internal/history/archive"

	"golang.org/x/sync/errgroup"
)

const (
	maxSeries    = 10_000
	seriesAtOnce = 8
	// window is how much of a series is in memory at a time.
	window = 4 * 24 * time.Hour
)

// series is a variable whose past is read.
type series struct {
	*subject
	*model.Variable
	silent bool // its owner did not answer
}

func (s *series) address() model.Address { return model.Address{Path: s.Path, Name: s.Name} }

func (r *run) seriesOf(entries func(*model.Schema) []string) (all []*series, err error) {
	subjects, err := r.subjects(entries)
	for i := range subjects {
		s := &subjects[i]
		for _, name := range s.names {
			all = append(all, &series{subject: s, Variable: &s.Schema.Variables[s.Schema.VariableIndex(name)]})
		}
	}
	if len(all) > maxSeries {
		return nil, model.Errorf(model.KindExhausted, "the report has %d variables, and the limit is %d: narrow paths", len(all), maxSeries)
	}
	return all, err
}

// inParallel calls do for each index below count, a few at a time.
func inParallel(ctx context.Context, count int, do func(ctx context.Context, i int) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(seriesAtOnce)
	for i := range count {
		group.Go(func() error { return do(ctx, i) })
	}
	return group.Wait()
}

// replay visits the samples of the period in order, beginning with the one that held at its start.
// It returns when the data ends: at the end of the period, or at the last sample of a copy if the
// owner did not answer.
func (r *run) replay(ctx context.Context, s *series, visit func(archive.Point) error) (end time.Time, err error) {
	last, until := int64(0), r.period.Until.Add(time.Millisecond) // a reading at the very end belongs to the period
	for from := r.period.From; from.Before(until); from = from.Add(window) {
		if r.timedOut(s) {
			s.silent = true
			break
		}
		past, err := r.cfg.History.Read(ctx, r.who, s.address(), from, from.Add(min(window, until.Sub(from))), 0)
		if model.KindOf(err) == model.KindNotFound { // it has just been removed or hidden
			return time.UnixMilli(last), nil
		} else if err != nil {
			return end, err
		}
		if past.Missing != nil {
			r.miss(past.Missing)
			s.silent = true
		} else if s.silent { // it is back, but what happened in the window before is not known
			break
		}
		for _, p := range past.Points {
			if p.Time > last {
				if err := visit(p); err != nil {
					return end, err
				}
				last = p.Time
			}
		}
	}
	if s.silent {
		return time.UnixMilli(last), nil
	}
	return r.period.Until, nil
}

// timedOut reports whether the owner has already made the report wait in vain.
func (r *run) timedOut(s *series) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.missing[s.owner.Node.String()].GetReason() == "timeout"
}
