package models

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/series"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/tags"
	"banyan/server/internal/timeseries/query/lineage"
	"banyan/server/internal/workflows/models/formula"
	"banyan/tree"
)

// maxMatches limits the variables that one pattern selects.
const maxMatches = 100_000

// bindings caches the variables that each input selects, until contexts or rights change.
type bindings struct {
	change  uint64
	decider *access.Decider
	found   map[*input][]model.Address
}

// bind drops the bindings if they may be out of date.
func (r *runner) bind() {
	if change, d := r.m.Tree.ChangeHead(), r.m.Decider(); change != r.bindings.change || d != r.bindings.decider {
		r.bindings = bindings{change, d, map[*input][]model.Address{}}
	}
}

// matches lists what an input selects. A context that is mounted twice counts once.
func (r *runner) matches(in *input) []model.Address {
	found, known := r.bindings.found[in]
	if known {
		return found
	}
	type identity struct {
		model.ContextID
		name string
	}

	var ids []identity
	in.selection.Each(r.m.Tree, r.bindings.decider, r.author.Principal, func(c *tree.Context, v *model.Variable) {
		if v.Type.IsScalar() || in.Sort == formula.Text && v.Type == model.TypeString {
			found = append(found, model.Address{Path: c.Path, Name: v.Name})
			ids = append(ids, identity{c.ID, v.Name})
		}
	})
	reader := tags.NewReader(r.m.Tree, r.bindings.decider, r.author.Principal)
	seen := map[identity]bool{}
	distinct := found[:0]
	for i, at := range found {
		if !seen[ids[i]] && (in.tags.IsZero() || in.tags.Matches(reader.At(at.Path))) {
			seen[ids[i]] = true
			distinct = append(distinct, at)
		}
	}
	r.bindings.found[in] = slices.Clip(distinct)
	return distinct
}

// fetch returns an input's value as formula.Eval takes it, and adds the unit of each of its numbers
// to units. Without a value the quality is not good.
func (r *runner) fetch(ctx context.Context, in *input, earlier []model.Sample, units *[]string) (any, model.Quality, error) {
	switch in.Sort {
	case formula.PromQL:
		return r.runQuery(ctx, in)
	case formula.Earlier:
		s := earlier[in.earlier]
		*units = []string{r.units[in.earlier]}
		return map[model.Type]any{model.TypeFloat64: s.Value.Float64(), model.TypeBool: s.Value.Bool(), model.TypeString: s.Value.Text()}[s.Value.Type()], s.Quality, nil
	}

	found := r.matches(in)
	switch {
	case len(found) == 0 && in.Sort == formula.Text:
		return nil, misconfigured, fmt.Errorf("%s matches no variable that the author may see", in.Text)
	case len(found) == 0:
		return nil, misconfigured, fmt.Errorf("%s matches no numeric variable that the author may see", in.Text)
	case len(found) > maxMatches:
		return nil, misconfigured, fmt.Errorf("%s matches more than %d variables", in.Text, maxMatches)
	case in.Sort == formula.Values || in.Sort == formula.Good:
		list, quality := r.list(found, in.Sort == formula.Good, units)
		return list, quality, nil
	}

	switch s, unit := r.latest(found[0]); {
	case s.Value.IsNone():
		return nil, s.Quality, nil
	case in.Sort == formula.Text:
		return s.Value.String(), s.Quality, nil
	default:
		*units = []string{unit}
		return number(s.Value), s.Quality, nil
	}
}

// latest returns a sample that has a value if its quality is good, and none if it is bad, with
// the unit of its number.
func (r *runner) latest(at model.Address) (model.Sample, string) {
	reading, _ := r.m.Tree.Read(at)
	s := reading.Sample
	switch {
	case s.Quality.Level == model.Bad:
		s.Value = model.Value{}
	case s.Value.IsNone():
		s.Quality = s.Quality.Worse(model.QualityNotRead)
	case s.Value.Type() == model.TypeDuration:
		return s, "s"
	}
	return s, reading.Unit
}

// list returns the values of some variables. It omits those without a usable value, which makes the
// list uncertain; if none is left, it returns nil. With onlyGood, it omits all that are not good
// without lowering the quality, unless they may be waiting for their first value since the start.
func (r *runner) list(found []model.Address, onlyGood bool, units *[]string) (any, model.Quality) {
	list, quality := make([]float64, 0, len(found)), model.QualityGood
	for _, at := range found {
		s, unit := r.latest(at)
		if s.Quality.Reason == model.ReasonUnsupported {
			continue
		}
		if onlyGood && r.awaitsFirstValue(at, s.Quality) {
			quality = model.QualityNotRead
		}
		if onlyGood && s.Quality.Level != model.Good {
			continue
		}
		quality = worse(quality, s.Quality)
		if !s.Value.IsNone() {
			list = append(list, number(s.Value))
			*units = append(*units, unit)
		}
	}
	if len(list) == 0 && !onlyGood {
		if quality.Level == model.Good {
			quality = model.Quality{Level: model.Bad, Reason: model.ReasonUnsupported}
		}
		return nil, quality
	}
	quality.Level = min(quality.Level, model.Uncertain)
	return list, quality
}

// awaitsFirstValue reports whether a variable may lack a good value only because the node has just
// started. A variable that has been good since the start has really failed.
func (r *runner) awaitsFirstValue(at model.Address, q model.Quality) bool {
	uptime := r.m.Now().Sub(r.m.started)
	switch {
	case uptime >= series.ReconnectWithin:
		r.seenGood = nil
		return false
	case q.Level == model.Good:
		if r.seenGood == nil {
			r.seenGood = map[model.Address]bool{}
		}
		r.seenGood[at] = true
		return false
	case r.seenGood[at], q != model.QualityStale && q != model.QualityNotRead:
		return false
	}

	c, exists := r.m.Tree.Lookup(at.Path)
	return uptime < series.FirstPollWithin || exists && !controller.Own(&c)
}

// number converts as queries do: booleans are 0 and 1, times and durations are seconds.
func number(v model.Value) float64 {
	switch v.Type() {
	case model.TypeFloat64:
		return v.Float64()
	case model.TypeTime, model.TypeDuration:
		return float64(int64(v.Bits())) / 1e9
	}
	return float64(int64(v.Bits()))
}

// worse is like Quality.Worse, but of two equal levels it prefers the one with a reason. A result
// that is uncertain without a reason raises alerts, so it must not hide that another input is stale.
func worse(a, b model.Quality) model.Quality {
	if a.Reason == model.NoReason {
		return b.Worse(a)
	}
	return a.Worse(b)
}

// runQuery runs a PromQL input. Its result is uncertain if a node is missing, a selected variable is
// not good, or the answer lacks series or time, is based on rollups, or mixes units.
func (r *runner) runQuery(ctx context.Context, in *input) (any, model.Quality, error) {
	defer func(began time.Time) { r.waited += time.Since(began) }(time.Now()) // queries have their own limits
	ctx = r.m.Query.ForRule(ctx, r.path)
	count, notGood, err := r.m.Query.Inputs(r.author.Principal, in.selectors)
	if err != nil {
		return nil, misconfigured, err
	}
	answer, lacks, err := r.m.Query.Trace(ctx, r.author.Principal, in.Text, r.m.Now(), r.m.Lacking(r.author.Principal, in.selectors))
	if err != nil {
		return nil, misconfigured, err
	}
	r.noteWarnings(answer)

	quality := model.QualityGood
	if len(answer.GetMissing()) > 0 || lacks.Has(lineage.Unanswered) {
		quality = model.QualityStale
	}
	if answer.GetIncomplete() || answer.GetEstimated() || !lacks.Empty() {
		quality = quality.Worse(model.Quality{Level: model.Uncertain})
	}
	for i := range notGood {
		quality = worse(quality, notGood[i].Quality)
	}

	switch series := answer.GetSeries(); {
	case len(series) > 1:
		return nil, misconfigured, fmt.Errorf("the query gives %d series: aggregate them, for example with sum or max", len(series))
	case len(series) == 0 && count == 0 && lacks.Empty():
		return nil, misconfigured, errors.New("the query selects no variable that the author may see")
	case len(series) == 0 || math.IsNaN(series[0].GetValues()[0]):
		return nil, worse(quality, model.QualityNotRead), nil
	default:
		quality.Level = min(quality.Level, model.Uncertain)
		return series[0].GetValues()[0], quality, nil
	}
}
