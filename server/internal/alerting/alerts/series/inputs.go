package series

import (
	"context"
	"maps"
	"math"
	"slices"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/timeseries/query"
	"banyan/server/internal/timeseries/query/lineage"
)

// maxFeeds limits the paths along which one input is traced through recording rules.
const maxFeeds = 64

// badInput is an input whose quality is not good.
type badInput struct {
	labels map[string]string
	failed bool              // it has failed, as opposed to merely ended
	feeds  []lineage.Pattern // the series of the result that it can affect
}

// affects reports whether the input can have fed a series. With an operator such as topk, or a
// join, the input's labels can differ from the series'. Prometheus series come and go, so such an
// input counts only if it has failed.
func (m *badInput) affects(seriesLabels map[string]string) bool {
	return (m.failed || agree(seriesLabels, m.labels)) && m.reaches(seriesLabels)
}

// reaches reports whether the structure of the query lets the input affect a series.
func (m *badInput) reaches(seriesLabels map[string]string) bool {
	return slices.ContainsFunc(m.feeds, func(p lineage.Pattern) bool { return p.Agrees(seriesLabels) })
}

// inputTracer traces inputs to the result of a query, also through recording rules.
type inputTracer struct {
	routes lineage.Routes
	rules  []Recording
}

// feeds returns patterns for the series of the result that an input can affect. If that cannot be
// determined, they match all series.
func (f *inputTracer) feeds(input map[string]string) (found []lineage.Pattern) {
	type series struct {
		name string
		lineage.Pattern
	}
	queue := []series{{input[labelName], lineage.AtLeast(input)}}
	for i := 0; i < len(queue); i++ {
		if len(queue) > maxFeeds { // the rules may read each other
			return []lineage.Pattern{{}}
		}

		s := queue[i]
		found = append(found, f.routes.Follow(s.name, s.Pattern)...)
		for _, r := range f.rules {
			for _, p := range r.Routes.Follow(s.name, s.Pattern) {
				queue = append(queue, series{r.Name, p.Recorded(r.Labels)})
			}
		}
	}
	if len(found) == 0 {
		return []lineage.Pattern{lineage.AtLeast(input)}
	}
	return found
}

// findInputs lists the variables that the query selects. For an alerting rule they include the
// inputs of recorded series, since a recorded series continues when one of its inputs ends.
func (v *Observer) findInputs(ctx context.Context, o *Outcome, selectors query.Selectors) error {
	routes, err := v.Query.Routes(v.rule.Query)
	if err != nil {
		return err
	}
	inputs, err := v.Query.AllInputs(v.Who, selectors)
	if err != nil {
		return err
	}

	o.Inputs = Set{}
	o.Good = Set{}
	o.Measured = Set{}
	o.dropped = Set{}
	f := inputTracer{routes: routes}
	rules := v.Records.Behind(selectors)
	if v.rule.Alerting != nil {
		f.rules = rules
		if inputs, err = v.addRecordedInputs(ctx, o, inputs, rules); err != nil {
			return err
		}
	} else if left := v.findDropped(ctx, inputs, rules); len(left) > 0 {
		o.notGood = slices.DeleteFunc(o.notGood, func(m badInput) bool { return left[fullName(m.labels)] })
	}

	for i := range inputs {
		in := &inputs[i]
		o.Inputs.Add(in.Labels)
		switch {
		case in.Quality.Level == model.Good:
			o.Good.Add(in.Labels)
		case isDropped(in):
			o.dropped.Add(in.Labels)
		case in.Quality.Reason != model.ReasonUnsupported:
			o.Unusable = append(o.Unusable, in.Address)
		}
	}
	for i := range o.notGood {
		o.notGood[i].feeds = f.feeds(o.notGood[i].labels)
	}
	return nil
}

// addRecordedInputs adds the inputs of the recording rules that an alerting rule reads, and
// recomputes o.notGood and o.Ended from the whole list. A recorded series that is absent only
// because its rule's comparison filters it out counts as good.
func (v *Observer) addRecordedInputs(ctx context.Context, o *Outcome, inputs []query.Input, rules []Recording) ([]query.Input, error) {
	filtered := map[string]Set{} // by name: the series that a rule would record but for its comparisons
	recorded := map[string]bool{}
	gaps := slices.Clone(v.lastGaps)
	for _, r := range rules {
		more, _ := v.Query.AllInputs(v.Who, r.Selectors) // an aggregate of too many is taken as it is
		inputs = append(inputs, more...)
		recorded[r.Name] = true
		// An input that has only just returned is not in the recorded value yet.
		if slices.ContainsFunc(more, func(in query.Input) bool { return in.Time > model.TimeOf(v.At) }) {
			then, _ := v.Query.Range(ctx, v.Who, r.Query, v.At, v.At, time.Second) // a rule that fails records nothing
			gaps = append(gaps, then.GetGaps()...)
		}
		if text, _, err := v.Query.Unfiltered(r.Query); err == nil && filters(r.Query) {
			found, err := v.instant(ctx, text)
			if err != nil {
				return nil, err
			}
			filtered[r.Name] = filtered[r.Name].with(slices.DeleteFunc(found, func(s *apiv1.QuerySeries) bool { return math.IsNaN(s.GetValues()[0]) }))
		}
	}

	recentlyBad := Set{} // inputs that were bad at the evaluation time, which is slightly in the past
	for _, gap := range gaps {
		if gap.GetReason() == query.ReasonBad && gap.GetUntil() > v.At.UnixMilli() {
			recentlyBad.Add(gap.GetLabels())
		}
	}

	v.findDropped(ctx, inputs, rules)
	left, staying := Set{}, Set{} // of the inputs that are not recorded
	for i := range inputs {
		switch in := &inputs[i]; {
		case recorded[in.Labels[labelName]]:
		case isDropped(in):
			left.Add(withoutOrigin(in.Labels))
		default:
			staying.Add(withoutOrigin(in.Labels))
		}
	}

	o.notGood = nil
	o.Ended = Names{}
	for i := range inputs {
		in := &inputs[i]
		name := in.Labels[labelName]
		own := withoutOrigin(in.Labels)
		switch {
		case in.Quality.Level == model.Good && !recentlyBad.has(in.Labels), in.Quality.Reason == model.ReasonUnsupported:
		case !in.Failed() && filtered[name].Agreeing(own) > 0:
			in.Quality = model.QualityGood
			o.Measured.Add(own)
		case recorded[name] && in.Quality.Reason == model.ReasonStale && staying.Agreeing(own) == 0:
			if left.Agreeing(own) > 0 { // otherwise its inputs were removed, and their number says so
				in.Quality = qualityDropped
			}
		default:
			o.notGood = append(o.notGood, badInput{labels: in.Labels, failed: in.Failed()})
			o.Ended[fullName(in.Labels)] = true
		}
	}
	return inputs, nil
}

// Missed reports whether an input that is not good keeps the alert on a series from clearing.
// Prometheus series come and go, so for an alerting rule only inputs that ended after the alert
// began count. before holds those that had ended earlier. It is nil after a restart, and then
// Usable alone decides.
func (o *Outcome) Missed(seriesLabels map[string]string, before Names) bool {
	if o.Ended != nil && before == nil {
		return false
	}
	return slices.ContainsFunc(o.notGood, func(m badInput) bool {
		return m.affects(seriesLabels) && (len(before) == 0 || !before[fullName(m.labels)])
	})
	// Usable counts the good inputs that agree with a series, plus the agreeing ones that are not good
	// but cannot affect it. The latter are included because the count taken when the alert began
	// included them too.
}

// Usable is Good.Agreeing, with the inputs added that are not good but cannot affect the series.
// They were counted when its alert began, if its labels do not tell them from its own.
func (o *Outcome) Usable(seriesLabels map[string]string, before Names) int {
	unrelated := Names{}
	for i := range o.notGood {
		if m := &o.notGood[i]; agree(seriesLabels, m.labels) && !m.reaches(seriesLabels) {
			unrelated[fullName(m.labels)] = true
		}
	}
	maps.DeleteFunc(unrelated, func(name string, _ bool) bool { return before[name] })
	return o.Good.Agreeing(seriesLabels) + len(unrelated)
	// Left reports whether a series has fewer than the needed inputs only because their sources, which
	// still answer, have dropped them.
}

// Left reports whether a series lacks some of the inputs that it needed only because their sources,
// which answer, no longer have them.
func (o *Outcome) Left(seriesLabels map[string]string, before Names, needed int) bool {
	left := o.dropped.Agreeing(seriesLabels)
	if left == 0 {
		return false
	}

	needed = max(needed, 1) // a range outlasts its target, so an alert can begin without a good input
	usable := o.Usable(seriesLabels, before)
	otherCause := slices.ContainsFunc(o.notGood, func(m badInput) bool { return m.affects(seriesLabels) && !before[fullName(m.labels)] })
	return usable < needed && usable+left >= needed && !otherCause
}
