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
	// A series is read in windows whose length follows its density, to bound memory and requests.
	firstWindow, maxWindow = 12 * time.Hour, 8 * 24 * time.Hour
	windowSamples          = 200_000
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
// It returns when the data ends, which is before the end of the period if the owner stops answering.
// A copy may answer instead; it ends in a gap of its own.
func (r *run) replay(ctx context.Context, s *series, visit func(archive.Point) error) (end time.Time, err error) {
	last, until := int64(0), r.period.Until.Add(time.Millisecond) // a reading at the very end belongs to the period
	for from, window := r.period.From, firstWindow; from.Before(until); {
		if s.silent = r.timedOut(s); s.silent {
			return from, nil
		}
		past, err := r.cfg.History.Read(ctx, r.who, s.address(), from, from.Add(min(window, until.Sub(from))), 0)
		if model.KindOf(err) == model.KindNotFound { // it has just been removed or hidden
			return from, nil
		} else if err != nil {
			return end, err
		}
		if s.silent = past.Missing != nil; s.silent {
			if r.miss(past.Missing); len(past.Points) == 0 && last != 0 {
				return from, nil
			}
		}
		for _, p := range past.Points {
			if p.Time > last {
				if err := visit(p); err != nil {
					return end, err
				}
				last = p.Time
			}
		}
		from = from.Add(window)
		window = min(max(window/time.Duration(len(past.Points)+1), time.Millisecond), maxWindow/windowSamples) * windowSamples
	}
	return r.period.Until, nil
}

// timedOut reports whether the owner has already made the report wait in vain.
func (r *run) timedOut(s *series) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.missing[s.owner.Node.String()].GetReason() == "timeout"
}
