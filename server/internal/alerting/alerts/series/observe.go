package series

import (
	"context"
	"math"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/timeseries/query"
	"banyan/server/internal/timeseries/query/lineage"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
)

// Records are the recording rules and the other models of a node.
type Records interface {
	// Await returns when the rules that a query reads are evaluated for a time, or after a timeout.
	Await(ctx context.Context, s query.Selectors, at time.Time)
	// Behind returns the recording rules that a query reads, directly or through others.
	Behind(s query.Selectors) []Recording
	// Lacking returns what the rules that a query reads lacked when they were last evaluated.
	Lacking(who access.Principal, s query.Selectors) []lineage.Recorded
	// Sources returns the variables that a result of a model is computed from.
	Sources(who access.Principal, result model.Address) []ModelSource
}

// ModelSource is a variable that a model reads.
type ModelSource struct {
	Address  model.Address
	Kind     string // of its context
	Wildcard bool   // the formula does not name it in full
	Optional bool   // the formula leaves it out while it is not good
}

// Recording is a recording rule.
type Recording struct {
	Name, Query string
	Labels      map[string]string
	Selectors   query.Selectors
	Routes      lineage.Routes
}

// Observer runs the query of a definition, and finds out why a series has left its result. It is
// not safe for concurrent use.
type Observer struct {
	*Evaluator
	Query   *query.Engine
	Records Records
	Who     access.Principal
	Time    time.Time // of the latest observation; At is earlier by the rule's offset

	listed struct { // when the sources of alerts were last listed
		at       time.Time
		selected int
	}
}

// Outcome is what one run of a query found.
type Outcome struct {
	Samples  []Sample
	Selected int
	SameTime bool // as in Evaluator
	notGood  []badInput
	sources  Set          // the inputs; nil unless findSources has listed them
	shown    *shownInputs // nil likewise
	// The sets are filled only when an alert begins or may end.
	Inputs, Good Set                // the variables that the query selects
	Values       map[string]float64 // of those series by their keys, if the query only compares them with a number
	Measured     Set                // the series that have data, whether or not the query's filter passes them
	dropped      Set                // the inputs that their sources have dropped
	Unusable     []model.Address    // the other inputs that are not good
	Ended        Names              // of an alerting rule: the inputs that are not good
}

// Names is a set of series by all their labels.
type Names map[string]bool

// Tick returns the latest time, up to now, at which a rule is due. Rules with one interval are
// evaluated for the same times, however late they run, so that delays count whole intervals.
func Tick(now time.Time, every time.Duration) time.Time {
	return time.UnixMilli(now.UnixMilli() - now.UnixMilli()%every.Milliseconds())
}

// Clock returns the clock for the next observation. For an alerting rule it is fixed at the latest
// Tick, except for the first observation, whose Tick may be long past.
func (v *Observer) Clock(now func() time.Time) func() time.Time {
	if tick := Tick(now(), v.rule.Every); v.rule.Alerting != nil && !v.Time.IsZero() && tick.After(v.Time) {
		return func() time.Time { return tick }
	}
	return now
}

// Await waits for the recording rules that an alerting rule reads.
func (v *Observer) Await(ctx context.Context, now time.Time) {
	if selectors, err := v.Query.Selectors(v.rule.Query); err == nil && v.rule.Alerting != nil {
		v.Records.Await(ctx, selectors, now)
	}
}

// Observe runs the query. followed holds the keys of the series whose alerts are active or pending;
// Observe deletes those that are in the result.
func (v *Observer) Observe(ctx context.Context, clock func() time.Time, followed map[string]bool) (o Outcome, err error) {
	v.Time = clock().Truncate(time.Millisecond)
	v.Await(ctx, v.Time) // they may have become due again while this one waited for its turn
	selectors, err := v.Query.Selectors(v.rule.Query)
	// Inputs are looked at before and after: one that fails or recovers meanwhile must not clear an alert.
	for round := 0; round < 2 && err == nil; round++ {
		n, inputs, failed := v.Query.AlertInputs(v.Who, selectors)
		for i := range inputs {
			o.notGood = append(o.notGood, badInput{labels: inputs[i].Labels, failed: inputs[i].Failed()})
		}
		o.Selected = n
		err = failed
		if round == 0 && err == nil {
			o.Samples, err = v.evaluate(ctx, clock, selectors)
			o.SameTime = v.SameTime
		}
	}

	// Find out whether any alert begins or may end. Only then are the inputs examined.
	changes, alerting := false, v.rule.Alerting != nil
	for i := range o.Samples {
		key := lifecycle.Digest(o.Samples[i].Name)
		verdict := o.Samples[i].Verdict
		ends := verdict == lifecycle.Clear && followed[key]
		begins := verdict == lifecycle.Raise && !followed[key]
		changes = changes || ends || begins
		delete(followed, key)
	}
	if err == nil {
		err = v.findSources(&o, selectors, changes)
	}
	if err != nil || !changes && len(followed) == 0 {
		return o, err
	}

	text, sameValues, err := v.Query.Unfiltered(v.rule.Query)
	if err == nil && alerting { // inputs that only absent() or unless reads cannot clear an alert by going missing
		selectors, err = v.Query.Selectors(text)
	}
	if err == nil {
		err = v.findInputs(ctx, &o, selectors)
	}
	if err != nil || len(followed) == 0 {
		return o, err
	}
	return o, v.measure(ctx, &o, text, sameValues, selectors)
}

// evaluate runs the query once, and renders the templates of an alerting rule.
func (v *Observer) evaluate(ctx context.Context, clock func() time.Time, selectors query.Selectors) ([]Sample, error) {
	trace := func(ctx context.Context, at time.Time) (*apiv1.QueryResponse, *lineage.Lacks, error) {
		return v.Query.Trace(ctx, v.Who, v.rule.Query, at, v.Records.Lacking(v.Who, selectors))
	}
	a := v.rule.Alerting
	if a == nil {
		return v.Evaluate(ctx, clock, trace)
	}
	samples, err := v.Evaluate(ctx, func() time.Time { return v.Time.Add(-a.Offset) }, trace)
	if err == nil {
		err = a.nameSamples(samples, v.rule.isFilter())
	}
	if err != nil {
		return nil, err
	}

	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	a.expand(ctx, samples, v.At, func(text string) (vector promql.Vector, err error) {
		found, err := v.instant(ctx, text)
		for _, s := range found {
			vector = append(vector, promql.Sample{Metric: labels.FromMap(s.GetLabels()), F: s.GetValues()[0]})
		}
		return vector, err
	})
	return samples, ctx.Err()
}

// instant runs an instant query at the time of the latest evaluation.
func (v *Observer) instant(ctx context.Context, text string) ([]*apiv1.QuerySeries, error) {
	answer, err := v.Query.Range(ctx, v.Who, text, v.At, v.At, time.Second)
	return slices.DeleteFunc(answer.GetSeries(), func(s *apiv1.QuerySeries) bool { return len(s.GetValues()) == 0 }), err
}

// measure runs the query without its comparisons.
func (v *Observer) measure(ctx context.Context, o *Outcome, text string, sameValues bool, selectors query.Selectors) error {
	found, err := v.instant(ctx, text)
	names := NamesOf(found)
	alerting := v.rule.Alerting != nil
	var nanSeries Set
	o.Values = map[string]float64{}
	for i, s := range found {
		value := s.GetValues()[0]
		if alerting {
			names[i] = identity(s.GetLabels())
		}
		// In Prometheus 0/0, as in the error ratio of an idle service, ends an alert. That is an
		// observation, unless an input is itself not a number.
		mayBeIdle := alerting && math.IsNaN(value)
		if mayBeIdle && nanSeries == nil && err == nil {
			nanSeries, err = v.nanInputs(ctx, selectors)
		}
		if !math.IsNaN(value) || alerting && nanSeries.Agreeing(s.GetLabels()) == 0 {
			o.Measured.Add(s.GetLabels())
			if sameValues {
				o.Values[lifecycle.Digest(names[i])] = value
			}
		}
	}
	return err
}

// nanInputs returns the selected series whose value is NaN.
func (v *Observer) nanInputs(ctx context.Context, selectors query.Selectors) (Set, error) {
	all := Set{}
	for _, matchers := range selectors {
		var texts []string
		for _, m := range matchers {
			texts = append(texts, m.String())
		}
		found, err := v.instant(ctx, "{"+strings.Join(texts, ",")+"} != 0") // which drops native histograms
		if err != nil {
			return all, err
		}
		all.with(slices.DeleteFunc(found, func(s *apiv1.QuerySeries) bool { return !math.IsNaN(s.GetValues()[0]) }))
	}
	return all, nil
}

// Subject returns the context that a series is about: the one in its label "path", or, for a series
// with an instance, the single device that scrapes its inputs. It is the root if there is none.
func (o *Outcome) Subject(seriesLabels map[string]string, isDevice func(model.Path) bool) model.Path {
	subject, _ := model.ParsePath(pathOf(seriesLabels))
	if !subject.IsRoot() || seriesLabels["instance"] == "" {
		return subject
	}
	sources := map[model.Path]bool{}
	// A range outlasts its target, so an alert can begin when none of its inputs is good.
	for _, inputs := range []Set{o.Good, o.Inputs} {
		inputs.each(seriesLabels, func(input map[string]string) {
			if source, _ := model.ParsePath(input[labelSource]); input["instance"] != "" && !sources[source] && isDevice(source) {
				subject = source
				sources[source] = true
			}
		})
		if len(sources) > 1 {
			return model.Root
		} else if len(sources) == 1 {
			break
		}
	}
	return subject
}
