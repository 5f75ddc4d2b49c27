package query

import (
	"cmp"
	"time"

	"banyan/model"

	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/promql/parser/posrange"
)

const (
	// subqueryStep is the step of a subquery that does not name one.
	subqueryStep = time.Minute
	// maxSubquerySteps exists because the engine allocates by steps before it counts samples.
	maxSubquerySteps = 1_000_000
	// maxWork bounds the values that functions read from subqueries. At a few nanoseconds each, more
	// would not end within maxDuration.
	maxWork = 10_000_000_000
	// maxUnwatched bounds the milliseconds in all windows of a series, and so its samples, up to which
	// the series is evaluated without checking for cancellation.
	maxUnwatched = 200_000_000
)

// cost is a lower bound for the work of a query, estimated from its text.
type cost struct {
	steps     float64                  // of the subquery that has the most
	work      float64                  // values that functions read from subqueries, for one series
	perSeries map[posrange.Pos]float64 // the part of work that each series of a selector adds
	windows   float64                  // the milliseconds that all windows of one series cover
}

func costOf(expression parser.Expr, q *queryRequest) *cost {
	c := &cost{perSeries: map[posrange.Pos]float64{}}
	c.add(expression, float64(q.end.UnixMilli()-q.start.UnixMilli()), float64(q.steps()), 0)
	return c
}

// add adds the cost of a node that is evaluated at a number of steps, over a span in milliseconds. above
// is the work that each series of its result causes in the enclosing subqueries.
func (c *cost) add(node parser.Node, span, steps, above float64) {
	switch n := node.(type) {
	case *parser.SubqueryExpr:
		window := float64(n.Range.Milliseconds())
		step := float64(max(1, cmp.Or(n.Step, subqueryStep).Milliseconds()))
		work := steps * window / step
		if n.Timestamp != nil || n.StartOrEnd != 0 { // it is evaluated once
			work = window / step
		}
		span += window
		steps, above = span/step, above+work
		c.steps, c.work = max(c.steps, steps), c.work+work
	case *parser.MatrixSelector:
		c.windows = max(c.windows, (steps-1)*float64(n.Range.Milliseconds()))
	case *parser.VectorSelector:
		c.perSeries[n.PosRange.Start] = above
	case *parser.AggregateExpr, *parser.BinaryExpr: // there may be fewer series in the result
		above = 0
	}
	for _, child := range parser.Children(node) {
		c.add(child, span, steps, above)
	}
}

func (c *cost) check() error {
	if c.steps > maxSubquerySteps {
		return model.Errorf(model.KindInvalid, "a subquery has more than %d steps: use a longer step", maxSubquerySteps)
	}
	return checkWork(c.work, model.KindInvalid)
}

func checkWork(work float64, kind model.ErrorKind) error {
	if work > maxWork {
		return model.Errorf(kind, "the query is too costly: its subqueries would read %.2g values, and the limit is %.0g; use longer steps, shorter ranges or fewer series", work, float64(maxWork))
	}
	return nil
}

// mayRunLong reports whether the evaluation of a single series could take seconds.
func (c *cost) mayRunLong() bool { return c.windows > maxUnwatched || c.work > maxUnwatched/100 }
