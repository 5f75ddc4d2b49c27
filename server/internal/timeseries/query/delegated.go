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

// A function is left to the owners if its ranges have at least minReduction samples for each result,
// and the selector has a delegatedShare of the limit. Below that, reading the samples costs less.
const minReduction, delegatedShare = 3, 50

// counterSuffixes end the names that the engine takes for those of counters.
var counterSuffixes = []string{"_total", "_sum", "_count", "_bucket"}

// delegated is a function of a range that is evaluated part by part where the samples are, so that
// only its results are sent and held.
type delegated struct {
	question question // for each series, in the times of its samples
	// counter is where the range stands in the query, if the function is meant for counters.
	counter *posrange.PositionRange
}

// delegate returns nil if the engine is to evaluate the function around the selector. Otherwise it
// replaces the function by one that passes on the only sample of a millisecond.
func (u *use) delegate(hints *storage.SelectHints, series, limit int) *delegated {
	if u.matrix == nil || u.call == nil || u.inSubquery {
		return nil
	}
	q := question{start: time.UnixMilli(hints.Start + hints.Range - 1), end: time.UnixMilli(hints.End)}
	if !q.start.Equal(q.end) {
		q.step = time.Duration(hints.Step) * time.Millisecond
	}

	results := int64(q.steps())
	samples := min(hints.End-hints.Start, results*min(hints.Range, lastTime)) / usualInterval
	pays := samples >= minReduction*results && samples*int64(series) >= int64(limit/delegatedShare)
	if q.text = u.expression(); q.text == "" || !pays {
		return nil
	}

	d := &delegated{question: q}
	if name := u.call.Func.Name; name == "rate" || name == "increase" {
		d.counter = new(u.matrix.PositionRange())
	}
	if u.call.Func.Name != "last_over_time" { // it alone keeps the metric's name
		u.call.Func = parser.Functions["max_over_time"]
	}
	u.call.Args = parser.Expressions{u.matrix}
	u.matrix.Range = time.Millisecond
	return d
}

// expression writes the call for a placeholder, without @ and offset. It is empty if the owner's
// results or warnings could differ from those of the engine here.
func (u *use) expression() string {
	name := u.call.Func.Name
	shifted := u.selector.OriginalOffset != 0 || u.selector.Timestamp != nil
	if !slices.Contains(perSeriesFunctions, name) || name == "predict_linear" && shifted {
		return ""
	}

	var arguments []string
	for _, argument := range u.call.Args {
		if invariant, is := argument.(*parser.StepInvariantExpr); is {
			argument = invariant.Expr
		}
		number, isNumber := argument.(*parser.NumberLiteral)
		switch {
		case argument == parser.Expr(u.matrix):
			arguments = append(arguments, fmt.Sprintf("x[%dms]", u.matrix.Range.Milliseconds()))
		case !isNumber, name == "quantile_over_time" && !isFraction(number.Val):
			return ""
		default:
			arguments = append(arguments, fmt.Sprint(number.Val))
		}
	}
	return name + "(" + strings.Join(arguments, ", ") + ")"
}

func isFraction(v float64) bool { return v >= 0 && v <= 1 }

func (p *pending) readDelegated(ctx context.Context) ([]*series, error) {
	s, q := p.source, p.delegated.question
	found, earlier := joinTwins(p.found, p.from, p.until)
	all, groups := make([]*series, len(found)), make([]int32, len(found))
	for i := range groups {
		groups[i] = int32(i)
	}

	template := batch{question: q, operation: "max", earlier: earlier, apart: true}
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
func (t *total) points(q *question) []promql.FPoint {
	start, step := q.start.UnixMilli(), q.step.Milliseconds()
	points := make([]promql.FPoint, 0, len(t.counts))
	for i, count := range t.counts {
		if count > 0 {
			points = append(points, promql.FPoint{T: start + int64(i)*step, F: t.result("max", i)})
		}
	}
	if len(points) < len(t.counts)/2 { // the limit counts only these
		return slices.Clone(points)
	}
	return points
}
