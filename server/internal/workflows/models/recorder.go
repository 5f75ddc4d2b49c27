package models

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"sync"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/series"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/timeseries/query/lineage"
	"banyan/tree"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/value"
)

// clockCheckEvery is how soon a recorder notices that the clock was changed.
const clockCheckEvery = 500 * time.Millisecond

// maxNeverRecorded is how many series one evaluation may create only to mark them as held back. A
// rule that filters may otherwise fill its receiver with series that would never have had a value.
const maxNeverRecorded = 1000

// recorder evaluates the recording rules of one model, in order and for the same time, so that each
// reads the results of those before it. A series that a rule no longer returns is marked stale,
// unless missing input may be the cause: see qualityOf.
type recorder struct {
	*runner
	current []map[string]map[string]string // for each rule, the labels of its series by their text

	mu     sync.Mutex // guards the fields below
	done   time.Time  // of the latest complete evaluation
	latest []series.Evaluation
	lacks  map[*series.Recording]*lineage.Lacks // of the latest evaluation of each rule
}

func newRecorder(r *runner) *recorder {
	n := len(r.records.rules)
	return &recorder{
		runner: r, current: make([]map[string]map[string]string, n), latest: make([]series.Evaluation, n),
		lacks: map[*series.Recording]*lineage.Lacks{},
	}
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
			backoff.Sleep(ctx, min(clockCheckEvery, last.Add(r.interval).Sub(now)))
		}
	}
}

// result is one series of a rule at one time.
type result struct {
	labels  map[string]string
	value   float64 // noValue if it is held back, or has ended
	quality model.Quality
}

var noValue = math.Float64frombits(value.StaleNaN)

// record evaluates one rule. If its query fails, its series end: an old value must not stay good.
func (r *recorder) record(ctx context.Context, i int, at time.Time) error {
	receiver, err := r.open()
	if err != nil {
		return err
	}

	rule := &r.records.rules[i]
	results, lacks, failed := r.query(ctx, rule, at)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	r.mu.Lock()
	r.lacks[rule] = lacks
	r.mu.Unlock()

	if !lacks.Empty() {
		failed = r.markIncomplete(ctx, &receiver, i, results, lacks)
	}
	return cmp.Or(failed, r.store(ctx, &receiver, i, at, results))
}

// query returns the series of a rule by the text of their labels, and what they lack.
func (r *recorder) query(ctx context.Context, rule *series.Recording, at time.Time) (map[string]result, *lineage.Lacks, error) {
	who := r.author.Principal
	answer, lacks, err := r.m.Query.Trace(r.m.Query.ForAlert(ctx, r.path), who, rule.Query, at, r.m.lacking(who, rule.Selectors, rule))
	if err := cmp.Or(err, series.CheckSize(answer)); err != nil {
		return nil, nil, err
	}
	r.noteWarnings(answer)

	results := map[string]result{}
	for _, s := range answer.GetSeries() {
		if len(s.GetValues()) == 0 {
			continue
		}
		b := labels.NewBuilder(labels.FromMap(s.GetLabels())).Set(labelName, rule.Name)
		for name, text := range rule.Labels {
			b.Set(name, text)
		}

		set := b.Labels()
		if _, twice := results[set.String()]; twice {
			return nil, nil, fmt.Errorf("several series of the result become %s", set)
		}
		results[set.String()] = result{labels: set.Map(), value: s.GetValues()[0]}
	}
	return results, lacks.Labelled(rule.Labels), nil
}

// markIncomplete sets the quality of the results that lack input. It also adds the series that may be
// missing from the results for that reason, so that no reader concludes that they have ended. That
// includes those that it has never recorded, since the nodes above see nothing but its series.
func (r *recorder) markIncomplete(ctx context.Context, receiver *tree.Context, i int, results map[string]result, lacks *lineage.Lacks) (err error) {
	rule := &r.records.rules[i]
	if r.m.reads(rule, rule) { // it would find its own marks, and never recover
		maps.DeleteFunc(results, func(_ string, s result) bool { return qualityOf(lacks.Of(s.labels)) == model.QualityHeldBack })
		return nil
	}

	before := r.current[i]
	if before == nil {
		before, err = r.earlierSeries(ctx, receiver, rule)
	}
	expected := map[string]map[string]string{}
	for _, set := range lacks.Determined() {
		set = labels.NewBuilder(labels.FromMap(set)).Set(labelName, rule.Name).Labels().Map()
		if qualityOf(lacks.Of(set)) == model.QualityHeldBack {
			expected[labels.FromMap(set).String()] = set
		}
	}
	for key, s := range results {
		if s.quality = qualityOf(lacks.Of(s.labels)); s.quality == model.QualityHeldBack {
			expected[key] = s.labels
			delete(results, key)
		} else {
			results[key] = s
		}
	}

	maps.DeleteFunc(expected, func(key string, _ map[string]string) bool { return before[key] != nil })
	if len(expected) > maxNeverRecorded {
		clear(expected)
	}
	maps.Copy(expected, before)
	for key, set := range expected {
		if _, has := results[key]; has {
			continue
		}
		if quality := qualityOf(lacks.Of(set)); quality != model.QualityGood {
			results[key] = result{set, noValue, quality}
		}
	}
	return err
}

// store records the series of a rule, and marks as stale those that it no longer returns.
func (r *recorder) store(ctx context.Context, receiver *tree.Context, i int, at time.Time, results map[string]result) error {
	var all []map[string]string
	var values []float64
	var qualities []model.Quality
	add := func(s result) {
		all = append(all, s.labels)
		values = append(values, s.value)
		qualities = append(qualities, s.quality)
	}

	now := make(map[string]map[string]string, len(results))
	for key, s := range results {
		now[key] = s.labels
		add(s)
	}
	for key, set := range r.current[i] {
		if now[key] == nil {
			add(result{set, noValue, model.QualityStale})
		}
	}
	r.current[i] = now
	if all == nil {
		return nil
	}
	return r.m.Receivers.Record(ctx, receiver, at, all, values, qualities)
}

// end marks all series stale after the model was changed or removed, just after their last samples.
// If that fails, they become stale by the receiver's stale_after. r may be nil.
func (r *recorder) end(ctx context.Context) {
	if r == nil {
		return
	}
	receiver, err := r.m.Receivers.Open(r.author.Principal, r.records.receiver)
	for i := 0; i < len(r.current) && err == nil; i++ {
		err = r.store(ctx, &receiver, i, r.latest[i].Time.Add(time.Millisecond-r.records.offset), nil)
	}
}
