package query

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/promql/parser/posrange"
)

// aggregation is a part of a query whose series can be evaluated one by one, on any node, and then
// combined. It never needs all of them in memory.
type aggregation struct {
	operation  string
	grouping   []string
	without    bool
	expression string // for each series; its selector is a placeholder
	matchers   []*labels.Matcher
	position   posrange.Pos // of the selector
	from       int64        // about the earliest time that it reads
	until      int64
}

var operations = []string{"sum", "count", "min", "max", "avg"}

// perSeriesFunctions compute the result of each series from that series alone, and keep all its labels
// except the name.
var perSeriesFunctions = strings.Fields(`abs ceil floor round sgn sqrt exp ln log2 log10 clamp clamp_min clamp_max timestamp
	rate irate increase delta idelta deriv predict_linear changes resets
	avg_over_time min_over_time max_over_time sum_over_time count_over_time quantile_over_time
	stddev_over_time stdvar_over_time last_over_time present_over_time`)

// soleSelector returns the only selector of an expression that evaluates each series independently, or
// nil for any other expression.
func soleSelector(expression parser.Expr) *parser.VectorSelector {
	switch e := expression.(type) {
	case *parser.VectorSelector:
		return e
	case *parser.MatrixSelector:
		return soleSelector(e.VectorSelector)
	case *parser.SubqueryExpr:
		return soleSelector(e.Expr)
	case *parser.ParenExpr:
		return soleSelector(e.Expr)
	case *parser.UnaryExpr:
		return soleSelector(e.Expr)
	case *parser.BinaryExpr:
		return soleOperand(e.LHS, e.RHS)
	case *parser.Call:
		if slices.Contains(perSeriesFunctions, e.Func.Name) {
			return soleOperand(e.Args...)
		}
	}
	return nil
}

// soleOperand is soleSelector for operands, of which all but one must be numbers without selectors.
func soleOperand(operands ...parser.Expr) *parser.VectorSelector {
	operands = slices.DeleteFunc(slices.Clone(operands), func(e parser.Expr) bool {
		return e.Type() == parser.ValueTypeScalar && len(parser.ExtractSelectors(e)) == 0
	})
	if len(operands) != 1 {
		return nil
	}
	return soleSelector(operands[0])
}

// plan replaces the aggregations of a prepared query that can be evaluated in batches by selectors for
// their results. It returns the expression as it was written.
func (s *source) plan(ctx context.Context, prepared promql.Query) (written parser.Expr, err error) {
	q := &s.request
	statement, is := prepared.Statement().(*parser.EvalStmt)
	if !is {
		return nil, errors.New("the query is not an expression")
	}
	if written, err = s.engine.parser.ParseExpr(q.text); err != nil {
		return nil, err
	}

	s.cost = costOf(written, q)
	s.aggregations = map[*labels.Matcher]*aggregation{}
	s.naming = namingOf(written)
	s.mentions = s.naming.mentions()
	s.alerts.since, _ = promql.FindMinMaxTime(&parser.EvalStmt{Expr: statement.Expr, Start: q.start, End: q.end, Interval: q.step, LookbackDelta: time.Millisecond})
	planned, err := s.engine.parser.ParseExpr(q.text)
	if err != nil {
		return nil, err
	}
	s.planMeans(statement.Expr)
	if len(s.weighted) == 0 { // owners would not weight by time
		s.replaceAggregations(ctx, &planned)
	}
	if len(s.aggregations) > 0 {
		if statement.Expr, err = promql.PreprocessExpr(planned, q.start, q.end, q.step); err != nil {
			return nil, err
		}
	}
	s.uses = usesOf(prepared)
	return written, nil
}

// replaceAggregations replaces the aggregations in an expression by placeholders. It skips subqueries,
// which have other steps than the query.
func (s *source) replaceAggregations(ctx context.Context, at *parser.Expr) {
	switch e := (*at).(type) {
	case *parser.ParenExpr:
		s.replaceAggregations(ctx, &e.Expr)
	case *parser.UnaryExpr:
		s.replaceAggregations(ctx, &e.Expr)
	case *parser.BinaryExpr:
		s.replaceAggregations(ctx, &e.LHS)
		s.replaceAggregations(ctx, &e.RHS)
	case *parser.Call:
		for i := range e.Args {
			s.replaceAggregations(ctx, &e.Args[i])
		}
	case *parser.AggregateExpr:
		selector := soleSelector(e.Expr)
		if selector != nil && s.selectsNative(selector.LabelMatchers) {
			return // a bucket cannot be evaluated without the others
		}
		if selector != nil && s.generatesAlerts(ctx, selector.LabelMatchers) {
			return // no owner has those series
		}
		if a := aggregationOf(e, &s.request); a != nil {
			matchers := placeholder()
			*at = &parser.VectorSelector{LabelMatchers: matchers, PosRange: e.PosRange}
			s.aggregations[matchers[0]] = a
		} else {
			s.replaceAggregations(ctx, &e.Expr)
		}
	}
}

func placeholder() []*labels.Matcher {
	return []*labels.Matcher{labels.MustNewMatcher(labels.MatchEqual, labelName, "x")}
}

// aggregationOf returns nil if the engine has to evaluate an aggregation. Otherwise it also replaces the
// selector in e by a placeholder.
func aggregationOf(e *parser.AggregateExpr, q *queryRequest) *aggregation {
	selector := soleSelector(e.Expr)
	if selector == nil || !slices.Contains(operations, e.Op.String()) {
		return nil
	}
	if !e.Without && slices.Contains(e.Grouping, labelName) && e.Expr != parser.Expr(selector) { // a function may drop the name
		return nil
	}
	a := &aggregation{operation: e.Op.String(), grouping: e.Grouping, without: e.Without, matchers: selector.LabelMatchers, position: selector.PosRange.Start}
	selector.Name = "x"
	selector.LabelMatchers = placeholder()
	a.expression = e.Expr.String()
	inner, err := promql.PreprocessExpr(e.Expr, q.start, q.end, q.step)
	a.from, a.until = 1, lastTime
	if err == nil {
		a.from, a.until = promql.FindMinMaxTime(&parser.EvalStmt{Expr: inner, Start: q.start, End: q.end, Interval: q.step, LookbackDelta: time.Millisecond})
		a.until++
	}
	return a
}
