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
	"banyan/server/internal/alerts/lifecycle"
	"banyan/server/internal/query"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
)

// Records are the recording rules of a node.
type Records interface {
	// Await returns when the rules that a query reads are evaluated for a time, or after a timeout.
	Await(ctx context.Context, s query.Selectors, at time.Time)
	// Behind returns the rules that a query reads, directly or through others.
	Behind(s query.Selectors) []Recording
}

// Recording is a recording rule.
type Recording struct {
	Name, Query string
	Labels      map[string]string
	Selectors   query.Selectors
}

// Observer runs the query of a definition, and finds out why a series has left its result. It is
// not safe for concurrent use.
type Observer struct {
	*Evaluator
	Query   *query.Engine
	Records Records
	Who     access.Principal
	Time    time.Time // of the latest observation; At is earlier by the rule's offset

	joins bool // the query has several selectors, so a result can depend on series with other labels
}

// Outcome is what one run of a query found.
type Outcome struct {
	Samples  []Sample
	Selected int
	notGood  []map[string]string
	// The sets are filled only when an alert begins or may end.
	Inputs, Good Set                // the variables that the query selects
	Values       map[string]float64 // of those series by their keys, if the query only compares them with a number
	Measured     Set                // the series that have data, whether or not the query's filter passes them
	Ended        Names              // of an alerting rule: the inputs that are not good
}

// Names is a set of series by all their labels.
type Names map[string]bool

// Tick returns the latest time, up to now, at which a rule is due. Rules with one interval are
// evaluated for the same times, however late they run, so that delays count whole intervals.
func Tick(now time.Time, every time.Duration) time.Time {
	return time.UnixMilli(now.UnixMilli() - now.UnixMilli()%every.Milliseconds())
}

// Clock returns the clock for the next observation. That of an alerting rule is of the latest Tick,
// apart from the first, which would else be of a time long past.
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

// Observe runs the query. followed has the keys of the series that were over the limit.
func (v *Observer) Observe(ctx context.Context, clock func() time.Time, followed map[string]bool) (o Outcome, err error) {
	v.Time = clock().Truncate(time.Millisecond)
	selectors, err := v.Query.Selectors(v.rule.Query)
	v.joins = len(selectors) > 1
	// Inputs are looked at before and after: one that fails or recovers meanwhile must not clear an alert.
	for round := 0; round < 2 && err == nil; round++ {
		n, inputs, failed := v.Query.AlertInputs(v.Who, selectors)
		for i := range inputs {
			o.notGood = append(o.notGood, inputs[i].Labels)
		}
		if o.Selected, err = n, failed; round == 0 && err == nil {
			o.Samples, err = v.evaluate(ctx, clock)
		}
	}
	changes, alerting := false, v.rule.Alerting != nil
	for i := range o.Samples {
		key, verdict := lifecycle.Digest(o.Samples[i].Name), o.Samples[i].Verdict
		changes = changes || followed[key] && verdict == lifecycle.Clear || !followed[key] && verdict == lifecycle.Raise
		delete(followed, key)
	}
	if err != nil || !changes && len(followed) == 0 {
		return o, err
	}
	text, sameValues, err := v.Query.Unfiltered(v.rule.Query)
	if err == nil && alerting { // what only absent() or unless reads cannot clear an alert by missing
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

func (v *Observer) evaluate(ctx context.Context, clock func() time.Time) ([]Sample, error) {
	a := v.rule.Alerting
	if a == nil {
		return v.Evaluate(ctx, clock)
	}
	samples, err := v.Evaluate(ctx, func() time.Time { return v.Time.Add(-a.Offset) })
	if err == nil {
		err = a.name(samples, v.rule.isFilter())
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

func (v *Observer) instant(ctx context.Context, text string) ([]*apiv1.QuerySeries, error) {
	answer, err := v.Query.Range(ctx, v.Who, text, v.At, v.At, time.Second)
	return slices.DeleteFunc(answer.GetSeries(), func(s *apiv1.QuerySeries) bool { return len(s.GetValues()) == 0 }), err
}

// findInputs lists the variables that the query selects. For an alerting rule they include those
// behind recorded series, which go on without a member that is missing.
func (v *Observer) findInputs(ctx context.Context, o *Outcome, selectors query.Selectors) error {
	inputs, err := v.Query.AllInputs(v.Who, selectors)
	o.Inputs, o.Good, o.Measured = Set{}, Set{}, Set{}
	if err == nil && v.rule.Alerting != nil {
		inputs, err = v.lookBehind(ctx, o, inputs, selectors)
	}
	for i := range inputs {
		if o.Inputs.Add(inputs[i].Labels); inputs[i].Quality.Level == model.Good {
			o.Good.Add(inputs[i].Labels)
		}
	}
	return err
}

func (v *Observer) lookBehind(ctx context.Context, o *Outcome, inputs []query.Input, selectors query.Selectors) ([]query.Input, error) {
	filtered := map[string]Set{} // by name: the series that a rule would record but for its comparisons
	for _, r := range v.Records.Behind(selectors) {
		more, _ := v.Query.AllInputs(v.Who, r.Selectors) // an aggregate of too many is taken as it is
		inputs = append(inputs, more...)
		if text, _, err := v.Query.Unfiltered(r.Query); err == nil && filters(r.Query) {
			found, err := v.instant(ctx, text)
			if err != nil {
				return nil, err
			}
			filtered[r.Name] = filtered[r.Name].with(slices.DeleteFunc(found, func(s *apiv1.QuerySeries) bool { return math.IsNaN(s.GetValues()[0]) }))
		}
	}
	lately := Names{} // the evaluation is of a time just past, at which they were not good
	for _, gap := range v.lacking {
		if gap.GetReason() == query.ReasonBad && gap.GetUntil() > v.At.UnixMilli() {
			lately[fullName(withoutOrigin(gap.GetLabels()))] = true
		}
	}
	o.notGood, o.Ended = nil, Names{}
	for i := range inputs {
		in := &inputs[i]
		switch own := withoutOrigin(in.Labels); {
		case in.Quality.Level == model.Good && (len(lately) == 0 || !lately[fullName(own)]), in.Quality.Reason == model.ReasonUnsupported:
		case filtered[in.Labels[labelName]].Agreeing(own) > 0:
			in.Quality = model.QualityGood
			o.Measured.Add(own)
		default:
			o.notGood, o.Ended[fullName(in.Labels)] = append(o.notGood, in.Labels), true
		}
	}
	return inputs, nil
}

// measure runs the query without its comparisons.
func (v *Observer) measure(ctx context.Context, o *Outcome, text string, sameValues bool, selectors query.Selectors) error {
	found, err := v.instant(ctx, text)
	names, alerting := NamesOf(found), v.rule.Alerting != nil
	var meaningless Set
	o.Values = map[string]float64{}
	for i, s := range found {
		value := s.GetValues()[0]
		if alerting {
			names[i] = identity(s.GetLabels())
		}
		// In Prometheus 0/0, as in the error ratio of an idle service, ends an alert. That is an
		// observation, unless an input is itself not a number.
		if math.IsNaN(value) && alerting && meaningless == nil && err == nil {
			meaningless, err = v.notNumbers(ctx, selectors)
		}
		if !math.IsNaN(value) || alerting && meaningless.Agreeing(s.GetLabels()) == 0 {
			if o.Measured.Add(s.GetLabels()); sameValues {
				o.Values[lifecycle.Digest(names[i])] = value
			}
		}
	}
	return err
}

func (v *Observer) notNumbers(ctx context.Context, selectors query.Selectors) (Set, error) {
	all := Set{}
	for _, matchers := range selectors {
		var texts []string
		for _, m := range matchers {
			texts = append(texts, m.String())
		}
		found, err := v.instant(ctx, "{"+strings.Join(texts, ",")+"}")
		if err != nil {
			return all, err
		}
		all.with(slices.DeleteFunc(found, func(s *apiv1.QuerySeries) bool { return !math.IsNaN(s.GetValues()[0]) }))
	}
	return all, nil
}

// Subject returns the context that a series is about: that of its label path, or for a series with
// an instance the one device that its inputs are scraped by. It is the root if there is none.
func (o *Outcome) Subject(of map[string]string, isDevice func(model.Path) bool) model.Path {
	subject, _ := model.ParsePath(pathOf(of))
	if !subject.IsRoot() || of["instance"] == "" {
		return subject
	}
	sources := map[model.Path]bool{}
	// A range outlasts its target, so an alert can begin when none of its inputs is good.
	for _, inputs := range []Set{o.Good, o.Inputs} {
		inputs.each(of, func(input map[string]string) {
			if source, _ := model.ParsePath(input[labelSource]); input["instance"] != "" && !sources[source] && isDevice(source) {
				subject, sources[source] = source, true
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

// NotGood returns the inputs that keep an alert from clearing. Prometheus's series come and go, so
// for an alerting rule these are only those that ended after the alert began. before has the
// others; it is nil after a restart, and then the number of good inputs decides alone.
func (o *Outcome) NotGood(before Names) []map[string]string {
	switch {
	case o.Ended == nil:
		return o.notGood
	case before == nil:
		return nil
	}
	return slices.DeleteFunc(slices.Clone(o.notGood), func(of map[string]string) bool { return before[fullName(of)] })
}
