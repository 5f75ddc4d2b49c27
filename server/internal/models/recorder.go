package models

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"time"

	"banyan/internal/backoff"
	"banyan/proto/apiv1"
	"banyan/server/internal/alerts/series"
	"banyan/server/internal/controller"
	"banyan/tree"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/value"
)

// lookEvery is how soon a recorder notices that the clock was set.
const lookEvery = 500 * time.Millisecond

// recorder evaluates the recording rules of one model, in order and for the same time, so that each
// reads the results of those before it. A series that a rule no longer gives is marked stale.
type recorder struct {
	*runner
	current []map[string]map[string]string // for each rule, the labels of its series by their text

	mu     sync.Mutex // guards the fields below
	done   time.Time  // of the latest complete evaluation
	latest []series.Evaluation
}

func newRecorder(r *runner) *recorder {
	n := len(r.records.rules)
	return &recorder{runner: r, current: make([]map[string]map[string]string, n), latest: make([]series.Evaluation, n)}
}

func (r *recorder) isDue(now time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.done.Before(series.Tick(now, r.interval))
}

func (r *recorder) open() (tree.Context, error) {
	if !r.author.Present(r.m.Tree, r.m.Decider(), r.path, kind) {
		return tree.Context{}, errors.New("its author no longer has access; set its records again to take it over")
	}
	return r.m.Receivers.Open(r.author.Principal, r.records.receiver)
}

// run evaluates at once, and then for each multiple of the interval, until ctx ends.
func (r *recorder) run(ctx context.Context) {
	for at := r.m.Now().Truncate(time.Millisecond); ctx.Err() == nil; {
		problem := ""
		for i := range r.records.rules {
			began := time.Now()
			latest := series.Evaluation{Time: at}
			if err := r.record(ctx, i, at.Add(-r.records.offset)); ctx.Err() != nil {
				return
			} else if err != nil {
				latest.Problem = controller.Clip(series.WithoutLabels(err), maxProblem)
				problem = cmp.Or(problem, r.records.rules[i].Name+": "+latest.Problem)
			}
			latest.Took = time.Since(began)
			r.mu.Lock()
			r.latest[i] = latest
			r.mu.Unlock()
		}
		r.publish(nil, problem)
		r.mu.Lock()
		r.done = at
		r.mu.Unlock()
		for last := series.Tick(at, r.interval); ctx.Err() == nil; {
			now := r.m.Now()
			if at = series.Tick(now, r.interval); !at.Equal(last) {
				break
			}
			backoff.Sleep(ctx, min(lookEvery, last.Add(r.interval).Sub(now)))
		}
	}
}

// record evaluates one rule. If its query fails, its series end: an old value must not stay good.
func (r *recorder) record(ctx context.Context, i int, at time.Time) error {
	receiver, err := r.open()
	if err != nil {
		return err
	}
	now, values, failed := r.query(ctx, &r.records.rules[i], at)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return cmp.Or(failed, r.store(ctx, &receiver, i, at, now, values))
}

// query returns the series of a rule. It leaves out those that rest on incomplete history.
func (r *recorder) query(ctx context.Context, rule *series.Recording, at time.Time) (map[string]map[string]string, map[string]float64, error) {
	evaluator := series.NewEvaluator(&series.Rule{}, func(ctx context.Context, start, end time.Time, step time.Duration) (*apiv1.QueryResponse, error) {
		return r.m.Query.Range(ctx, r.author.Principal, rule.Query, start, end, step)
	})
	samples, err := evaluator.Evaluate(r.m.Query.ForAlert(ctx, r.path), func() time.Time { return at })
	if err != nil {
		return nil, nil, err
	}
	all, values := map[string]map[string]string{}, map[string]float64{}
	for _, s := range samples {
		b := labels.NewBuilder(labels.FromMap(s.Labels)).Set(labelName, rule.Name)
		for name, text := range rule.Labels {
			b.Set(name, text)
		}
		if of := b.Labels(); all[of.String()] != nil {
			return nil, nil, fmt.Errorf("several series of the result become %s", of)
		} else if evaluator.Doubt(s.Labels, nil) == "" {
			all[of.String()], values[of.String()] = of.Map(), s.Value
		}
	}
	return all, values, nil
}

// store records the series of a rule, and marks those stale that it gave last time and no longer does.
func (r *recorder) store(ctx context.Context, receiver *tree.Context, i int, at time.Time, now map[string]map[string]string, values map[string]float64) error {
	var all []map[string]string
	var numbers []float64
	for key, of := range now {
		all, numbers = append(all, of), append(numbers, values[key])
	}
	for key, of := range r.current[i] {
		if now[key] == nil {
			all, numbers = append(all, of), append(numbers, math.Float64frombits(value.StaleNaN))
		}
	}
	if r.current[i] = now; all == nil {
		return nil
	}
	return r.m.Receivers.Record(ctx, receiver, at, all, numbers)
}

// end marks all series stale after the model was changed or removed, just after their last samples.
// If that fails, they become stale by the receiver's stale_after. r may be nil.
func (r *recorder) end(ctx context.Context) {
	if r == nil {
		return
	}
	receiver, err := r.m.Receivers.Open(r.author.Principal, r.records.receiver)
	for i := 0; i < len(r.current) && err == nil; i++ {
		err = r.store(ctx, &receiver, i, r.latest[i].Time.Add(time.Millisecond-r.records.offset), nil, nil)
	}
}
