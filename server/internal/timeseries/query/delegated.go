package query

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/promql/parser/posrange"
	"github.com/prometheus/prometheus/storage"
	"github.com/prometheus/prometheus/util/annotations"
)

// A function is pushed down to the owners if its ranges have at least minReduction samples for each
// result, and the selector has at least 1/delegatedShare of the limit of samples. Below that, reading
// the samples costs less.
const minReduction, delegatedShare = 3, 50

// counterSuffixes are the endings of names that the engine considers to be counters.
var counterSuffixes = []string{"_total", "_sum", "_count", "_bucket"}

// delegated is a range function that is pushed down to the owners of the samples, so that only its
// results are sent and held in memory.
type delegated struct {
	request queryRequest // what to evaluate for each series, with offsets already applied to the times
	// counter is the position of the range in the query, if the function is meant for counters.
	counter *posrange.PositionRange
}

// delegation says which functions of a query are pushed down to the owners.
type delegation int

const (
	delegateLarge delegation = iota // those for which it pays, assuming that their series have the usual interval
	delegateAll
	delegateNone
)

// delegate decides whether to push down the function around a selector with a number of series. It
// returns nil if the engine is to evaluate the function.
func (s *source) delegate(u *selectorUse, hints *storage.SelectHints, series int) *delegated {
	q, possible := u.ownerRequest(hints)
	if !possible || s.delegation == delegateNone {
		return nil
	}

	results := int64(q.steps())
	samples := min(hints.End-hints.Start, results*min(hints.Range, lastTime)) / usualInterval
	pays := samples >= minReduction*results && samples*int64(series) >= int64(s.engine.cfg.MaxSamples/delegatedShare)
	if !pays && s.delegation == delegateLarge {
		s.couldDelegateMore = true
		return nil
	}
	s.delegates = true
	return u.replaceCall(q)
}

// ownerRequest returns the request that the owners would evaluate for each series.
func (u *selectorUse) ownerRequest(hints *storage.SelectHints) (q queryRequest, possible bool) {
	if u.matrix == nil || u.call == nil {
		return q, false
	}
	first := hints.Start + hints.Range - 1
	q = queryRequest{text: u.expression(), start: time.UnixMilli(first), end: time.UnixMilli(hints.End)}
	if first != hints.End {
		q.step = time.Duration(hints.Step) * time.Millisecond
	}
	if q.text == "" || !u.inSubquery {
		return q, q.text != ""
	}

	// The steps of a subquery are multiples of its interval. The time before the first of them is read
	// too, through a subquery of that length, so that the same gaps are found.
	grid := u.steps(hints)
	if grid.Step == 0 || grid.Phase != 0 || first < 0 {
		return q, false
	}
	if lead := grid.Next(first) - first; lead > 0 {
		q.text = fmt.Sprintf("last_over_time(%s[%dms:%dms])", q.text, lead, grid.Step)
		q.start = time.UnixMilli(first + lead)
	}
	return q, !q.end.Before(q.start) && q.steps()-1 <= maxSteps
}

// replaceCall rewrites the query for a delegated function. Its results will come as the samples of the
// selector, so the call becomes one that just passes on the only sample in a range of one millisecond.
func (u *selectorUse) replaceCall(q queryRequest) *delegated {
	d := &delegated{request: q}
	name := u.call.Func.Name
	if name == "rate" || name == "increase" {
		d.counter = new(u.matrix.PositionRange())
	}

	// These two stay: last_over_time alone keeps the metric's name, and absent_over_time looks at all
	// series together.
	if name != "last_over_time" && name != "absent_over_time" {
		u.call.Func = parser.Functions["max_over_time"]
	}
	u.call.Args = parser.Expressions{u.matrix}
	u.matrix.Range = time.Millisecond
	return d
}

// expression returns the call as text, with a placeholder for the selector and without @ and offset. It
// returns "" if the owner's results or warnings could differ from those of the local engine.
func (u *selectorUse) expression() string {
	name := u.call.Func.Name
	if name == "absent_over_time" {
		name = "present_over_time"
	}
	shifted := u.selector.OriginalOffset != 0 || u.selector.Timestamp != nil
	if !slices.Contains(perSeriesFunctions, name) || name == "predict_linear" && shifted {
		return ""
	}

	var arguments []string
	for _, argument := range u.call.Args {
		number, isNumber := constant(argument)
		switch {
		case argument == parser.Expr(u.matrix):
			arguments = append(arguments, fmt.Sprintf("x[%dms]", u.matrix.Range.Milliseconds()))
		case !isNumber, name == "quantile_over_time" && !isFraction(number):
			return ""
		default:
			arguments = append(arguments, fmt.Sprint(number))
		}
	}
	return name + "(" + strings.Join(arguments, ", ") + ")"
}

// constant returns the value of a number, or of a product or quotient of numbers, such as 4 * 3600.
func constant(expression parser.Expr) (number float64, is bool) {
	switch e := expression.(type) {
	case *parser.NumberLiteral:
		return e.Val, true
	case *parser.StepInvariantExpr:
		return constant(e.Expr)
	case *parser.ParenExpr:
		return constant(e.Expr)
	case *parser.BinaryExpr:
		left, hasLeft := constant(e.LHS)
		right, hasRight := constant(e.RHS)
		if e.Op == parser.DIV {
			return left / right, hasLeft && hasRight
		}
		return left * right, hasLeft && hasRight && e.Op == parser.MUL
	}
	return 0, false
}

func isFraction(v float64) bool { return v >= 0 && v <= 1 }

// readDelegated has the owners evaluate the function, and returns its results as series.
func (p *pending) readDelegated(ctx context.Context) ([]*series, error) {
	s, q := p.source, p.delegated.request
	found, earlier := joinTwins(p.found, p.from, p.until)
	all, groups := make([]*series, len(found)), make([]int32, len(found))
	for i := range groups {
		groups[i] = int32(i)
	}

	template := batch{request: q, operation: "max", earlier: earlier, ungrouped: true}
	parts := &batches{reader: s.reader, template: template, span: p.until - p.from, found: found, groupOf: groups}
	parts.collect = func(members []int, _ []int32, result *batchResult) error {
		held := 0
		for n, i := range members {
			m := &result.members[n]
			all[i] = &series{floats: result.totals[n].points(&q), gaps: m.gaps, failure: m.failure, sameTime: m.sameTime, evaluated: !m.empty}
			held += len(all[i].floats)
		}
		return s.reserve(held)
	}
	if err := eachOwner(ctx, found, parts.evaluate); err != nil {
		return nil, err
	}

	all = s.label(all, found, p.window, p.at)
	p.warnOfGauges(all)
	return all, nil
}

// warnOfGauges adds the notes that the engine would have given about the rates of these series.
func (p *pending) warnOfGauges(all []*series) {
	for i := 0; i < len(all) && p.delegated.counter != nil; i++ {
		name := all[i].metric.Get(labelName)
		isCounter := slices.ContainsFunc(counterSuffixes, func(suffix string) bool { return strings.HasSuffix(name, suffix) })
		if name != "" && !isCounter && len(all[i].floats) > 0 {
			p.warnings.Add(annotations.NewPossibleNonCounterInfo(name, *p.delegated.counter))
		}
	}
}

// points returns the values of a single series, at the steps that have one.
func (t *total) points(q *queryRequest) []promql.FPoint {
	start := q.start.UnixMilli()
	step := q.step.Milliseconds()
	points := make([]promql.FPoint, 0, len(t.counts))
	for i, count := range t.counts {
		if count > 0 {
			points = append(points, promql.FPoint{T: start + int64(i)*step, F: t.result("max", i)})
		}
	}
	if len(points) < len(t.counts)/2 { // free the spare capacity, which the limit does not count
		return slices.Clone(points)
	}
	return points
}
