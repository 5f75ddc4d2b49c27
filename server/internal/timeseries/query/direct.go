package query

import (
	"context"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
)

// samplesPerCheck is how many samples functions may read before the next check for a cancellation.
const samplesPerCheck = 1 << 20

// direct is a fast path for the most common expressions of a batch: a selector, or a function of one
// range. The engine would copy each sample through an iterator and two buffers, which costs more than
// most functions do. Here a window is a slice of the series, passed to the engine's own function.
type direct struct {
	statement *parser.EvalStmt
	selector  *parser.VectorSelector
	call      *parser.Call // nil for a bare selector
	length    int64        // of the range
	unchecked int          // samples that were read since the last check for a cancellation
}

// directOf returns nil if only the engine can evaluate a query. Call it before the query runs, because
// running it turns subqueries into selectors.
func directOf(prepared promql.Query) *direct {
	statement, is := prepared.Statement().(*parser.EvalStmt)
	if !is || statement.Interval < time.Millisecond {
		return nil
	}

	d, selector := &direct{statement: statement}, statement.Expr
	if call, is := selector.(*parser.Call); is && len(call.Args) == 1 && slices.Contains(perSeriesFunctions, call.Func.Name) {
		if matrix, is := call.Args[0].(*parser.MatrixSelector); is {
			d.call, d.length = call, matrix.Range.Milliseconds()
			selector = matrix.VectorSelector
		}
	}

	d.selector, is = selector.(*parser.VectorSelector)
	if !is {
		return nil
	}
	hasModifier := d.selector.Timestamp != nil || d.selector.Anchored || d.selector.Smoothed
	if hasModifier {
		return nil
	}
	return d
}

// evaluate appends the results of one series, and may overwrite its samples. The engine must have
// run the query, which gives the selector its offset.
func (d *direct) evaluate(ctx context.Context, results, samples []promql.FPoint) ([]promql.FPoint, error) {
	if d.call == nil {
		return d.appendLatest(results, samples), nil
	}
	samples = slices.DeleteFunc(samples, func(p promql.FPoint) bool { return value.IsStaleNaN(p.F) })
	return d.appendCalls(ctx, results, samples)
}

// times returns the first and the last evaluation time, the step, and the selector's offset.
func (d *direct) times() (first, last, step, offset int64) {
	s := d.statement
	return s.Start.UnixMilli(), s.End.UnixMilli(), s.Interval.Milliseconds(), d.selector.Offset.Milliseconds()
}

func (d *direct) appendLatest(results, samples []promql.FPoint) []promql.FPoint {
	first, last, step, offset := d.times()
	until := 0
	for at := first; at <= last; at += step {
		for until < len(samples) && samples[until].T <= at-offset {
			until++
		}
		if until == 0 {
			continue
		}

		if latest := samples[until-1]; latest.T > at-offset-lookback.Milliseconds() && !value.IsStaleNaN(latest.F) {
			results = append(results, promql.FPoint{T: at, F: latest.F})
		}
	}
	return results
}

func (d *direct) appendCalls(ctx context.Context, results, samples []promql.FPoint) ([]promql.FPoint, error) {
	first, last, step, offset := d.times()
	function := promql.FunctionCalls[d.call.Func.Name]
	window := make(promql.Matrix, 1)
	helper := &promql.EvalNodeHelper{Out: make(promql.Vector, 0, 1), LookbackDelta: lookback}
	from, until := 0, 0
	for at := first; at <= last; at += step {
		for until < len(samples) && samples[until].T <= at-offset {
			until++
		}
		for from < until && samples[from].T <= at-offset-d.length {
			from++
		}
		if from == until {
			continue
		}

		d.unchecked += until - from
		if d.unchecked >= samplesPerCheck {
			d.unchecked = 0
			if err := ctx.Err(); err != nil {
				return nil, err
			}
		}

		window[0].Floats, helper.Ts = samples[from:until], at
		if out, _ := function(nil, window, d.call.Args, helper); len(out) > 0 { // a batch passes on no annotations
			results = append(results, promql.FPoint{T: at, F: out[0].F})
		}
	}
	return results, nil
}
