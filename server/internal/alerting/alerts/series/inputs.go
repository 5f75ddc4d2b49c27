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

// maxFeeds bounds the ways on which one input is followed through recording rules.
const maxFeeds = 64

// missed is an input that is not good.
type missed struct {
	labels map[string]string
	failed bool              // it has not just ended
	feeds  []lineage.Pattern // the series of the result that it can affect
}

// affects reports whether the input can have fed a series. That of an operator such as topk, or of
// a join, can have other labels. Prometheus's series come and go, so only a failure counts for those.
func (m *missed) affects(of map[string]string) bool {
	return (m.failed || agree(of, m.labels)) && m.reaches(of)
}

func (m *missed) reaches(of map[string]string) bool {
	return slices.ContainsFunc(m.feeds, func(p lineage.Pattern) bool { return p.Agrees(of) })
}

// feeder follows inputs to the result of a query, also through recording rules.
type feeder struct {
	routes lineage.Routes
	rules  []Recording
}

// feeds returns the series of the result that an input can affect: all, if that cannot be told.
func (f *feeder) feeds(input map[string]string) (found []lineage.Pattern) {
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

// findInputs lists the variables that the query selects. For an alerting rule they include those
// behind recorded series, which go on without a member that has ended.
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
	o.left = Set{}
	f, rules := feeder{routes: routes}, v.Records.Behind(selectors)
	if v.rule.Alerting != nil {
		f.rules = rules
		if inputs, err = v.lookBehind(ctx, o, inputs, rules); err != nil {
			return err
		}
	} else if left := v.findLeft(ctx, inputs, rules); len(left) > 0 {
		o.notGood = slices.DeleteFunc(o.notGood, func(m missed) bool { return left[fullName(m.labels)] })
	}

	for i := range inputs {
		in := &inputs[i]
		o.Inputs.Add(in.Labels)
		switch {
		case in.Quality.Level == model.Good:
			o.Good.Add(in.Labels)
		case hasLeft(in):
			o.left.Add(in.Labels)
		}
	}
	v.findAdded(o, inputs, selectors)
	for i := range o.notGood {
		o.notGood[i].feeds = f.feeds(o.notGood[i].labels)
	}
	return nil
}

func (v *Observer) lookBehind(ctx context.Context, o *Outcome, inputs []query.Input, rules []Recording) ([]query.Input, error) {
	filtered := map[string]Set{} // by name: the series that a rule would record but for its comparisons
	recorded := map[string]bool{}
	gaps := slices.Clone(v.gapsNow)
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

	lately := Set{} // the evaluation is of a time just past, at which they were not good
	for _, gap := range gaps {
		if gap.GetReason() == query.ReasonBad && gap.GetUntil() > v.At.UnixMilli() {
			lately.Add(gap.GetLabels())
		}
	}

	v.findLeft(ctx, inputs, rules)
	left, staying := Set{}, Set{} // of the inputs that are not recorded
	for i := range inputs {
		switch in := &inputs[i]; {
		case recorded[in.Labels[labelName]]:
		case hasLeft(in):
			left.Add(withoutOrigin(in.Labels))
		default:
			staying.Add(withoutOrigin(in.Labels))
		}
	}

	o.notGood = nil
	o.Ended = Names{}
	for i := range inputs {
		in := &inputs[i]
		name, own := in.Labels[labelName], withoutOrigin(in.Labels)
		switch {
		case in.Quality.Level == model.Good && !lately.has(in.Labels), in.Quality.Reason == model.ReasonUnsupported:
		case !in.Failed() && filtered[name].Agreeing(own) > 0:
			in.Quality = model.QualityGood
			o.Measured.Add(own)
		case recorded[name] && in.Quality.Reason == model.ReasonStale && staying.Agreeing(own) == 0:
			if left.Agreeing(own) > 0 { // otherwise its inputs were removed, and their number says so
				in.Quality = qualityLeft
			}
		default:
			o.notGood = append(o.notGood, missed{labels: in.Labels, failed: in.Failed()})
			o.Ended[fullName(in.Labels)] = true
		}
	}
	return inputs, nil
}

// Missed reports whether an input that is not good keeps the alert on a series from clearing.
// Prometheus's series come and go, so for an alerting rule these are only those that ended after the
// alert began. before has the others; it is nil after a restart, and then Usable decides alone.
func (o *Outcome) Missed(of map[string]string, before Names) bool {
	if o.Ended != nil && before == nil {
		return false
	}
	return slices.ContainsFunc(o.notGood, func(m missed) bool { return m.affects(of) && (len(before) == 0 || !before[fullName(m.labels)]) })
}

// Usable is Good.Agreeing, with the inputs added that are not good but cannot affect the series.
// They were counted when its alert began, if its labels do not tell them from its own.
func (o *Outcome) Usable(of map[string]string, before Names) int {
	unrelated := Names{}
	for i := range o.notGood {
		if m := &o.notGood[i]; agree(of, m.labels) && !m.reaches(of) {
			unrelated[fullName(m.labels)] = true
		}
	}
	maps.DeleteFunc(unrelated, func(name string, _ bool) bool { return before[name] })
	return o.Good.Agreeing(of) + len(unrelated)
}

// Left reports whether a series lacks some of the inputs that it needed only because their sources,
// which answer, no longer have them.
func (o *Outcome) Left(of map[string]string, before Names, needed int) bool {
	left := o.left.Agreeing(of)
	if left == 0 {
		return false
	}

	needed = max(needed, 1) // a range outlasts its target, so an alert can begin without a good input
	usable := o.Usable(of, before)
	otherCause := slices.ContainsFunc(o.notGood, func(m missed) bool { return m.affects(of) && !before[fullName(m.labels)] })
	return usable < needed && usable+left >= needed && !otherCause
}
