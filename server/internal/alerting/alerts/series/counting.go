package series

import (
	"time"

	"github.com/prometheus/prometheus/promql/parser"
)

// countingRange returns the range of a query that asks whether events have happened lately, such as
// sum(increase(errors[1h])) > 3. It is 0 for any other query, whose result may stand for a lasting state.
func countingRange(query string) time.Duration {
	expression, _ := parser.NewParser(parser.Options{}).ParseExpr(query) // nil if it is malformed
	comparison, is := expression.(*parser.BinaryExpr)
	if !is || comparison.ReturnBool || comparison.Op != parser.GTR && comparison.Op != parser.GTE {
		return 0
	}
	limit, is := comparison.RHS.(*parser.NumberLiteral)
	if !is {
		return 0
	}

	counted := comparison.LHS
	if sum, is := counted.(*parser.AggregateExpr); is && (sum.Op == parser.SUM || sum.Op == parser.MAX) {
		counted = sum.Expr
	}
	call, is := counted.(*parser.Call)
	if !is {
		return 0
	}
	name := call.Func.Name
	if counts := name == "increase" || name == "changes" || name == "resets" || name == "rate" && limit.Val == 0; counts {
		if selector, is := call.Args[0].(*parser.MatrixSelector); is {
			return selector.Range
		}
	}
	return 0
}
