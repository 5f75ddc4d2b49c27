package query

import (
	"slices"

	"banyan/access"
	"banyan/model"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"
)

// Selectors are the series selectors of a query.
type Selectors [][]*labels.Matcher

// Selectors checks a query whose result must be numbers, and returns what it selects.
func (e *Engine) Selectors(text string) (Selectors, error) {
	result, err := e.Check(text)
	if err != nil {
		return nil, err
	}
	if result != string(parser.ValueTypeVector) && result != string(parser.ValueTypeScalar) {
		return nil, model.Errorf(model.KindInvalid, "the query gives a %s, not numbers: wrap a range in a function such as avg_over_time", result)
	}
	expression, err := e.parser.ParseExpr(text)
	return parser.ExtractSelectors(expression), err
}

// MaySelect reports whether a series with these labels can be selected, whatever others it has.
func (s Selectors) MaySelect(known map[string]string) bool {
	return slices.ContainsFunc(s, func(matchers []*labels.Matcher) bool {
		return !slices.ContainsFunc(matchers, func(m *labels.Matcher) bool {
			value, has := known[m.Name]
			return has && !m.Matches(value)
		})
	})
}

// Input is a variable that a query selects, with its current quality.
type Input struct {
	Labels  map[string]string
	Quality model.Quality
}

// Inputs counts the variables that a query selects, and lists those that are not good now. PromQL
// leaves these out without notice, so a result may be incomplete. A variable that its device does
// not support is not missed.
func (e *Engine) Inputs(who access.Principal, s Selectors) (count int, notGood []Input, err error) {
	found, err := e.find(who, maxSeries, s...)
	for i := range found {
		r, _ := e.cfg.Tree.Read(model.Address{Path: found[i].path, Name: found[i].Name})
		if q := r.Sample.Quality; q.Level != model.Good && q.Reason != model.ReasonUnsupported {
			notGood = append(notGood, Input{found[i].labels().Map(), q})
		}
	}
	return len(found), notGood, err
}
