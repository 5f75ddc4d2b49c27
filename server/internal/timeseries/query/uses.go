package query

import (
	"slices"

	"banyan/server/internal/timeseries/history/archive/steps"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/storage"
)

// selectorUse describes how a query uses a selector.
type selectorUse struct {
	selector *parser.VectorSelector
	// matrix is the range around the selector, and call is the function around that. Either may be nil.
	matrix *parser.MatrixSelector
	call   *parser.Call

	start      int64 // of the query
	inSubquery bool
}

// usesOf returns the selectors of a query by their first matchers, which is all that Select is given.
func usesOf(prepared promql.Query) map[*labels.Matcher]*selectorUse {
	all := map[*labels.Matcher]*selectorUse{}
	statement, is := prepared.Statement().(*parser.EvalStmt)
	if !is {
		return all
	}

	parser.Inspect(statement.Expr, func(node parser.Node, above []parser.Node) error {
		selector, is := node.(*parser.VectorSelector)
		if !is {
			return nil
		}
		u := &selectorUse{selector: selector, start: statement.Start.UnixMilli(), inSubquery: slices.ContainsFunc(above, isSubquery)}
		if n := len(above); n >= 2 {
			u.matrix, _ = above[n-1].(*parser.MatrixSelector)
			u.call, _ = above[n-2].(*parser.Call)
		}
		all[selector.LabelMatchers[0]] = u
		return nil
	})
	return all
}

func isSubquery(node parser.Node) bool {
	_, is := node.(*parser.SubqueryExpr)
	return is
}

// steps returns the times at which the engine looks at the selector's series.
func (u *selectorUse) steps(hints *storage.SelectHints) steps.Grid {
	if u.selector.Timestamp != nil || hints.Step <= 0 || hints.Step > lastTime { // it is evaluated only once
		return steps.Grid{}
	}

	first := u.start
	if u.inSubquery { // its steps are counted from 1970
		first = 0
	}
	g := steps.Grid{Step: hints.Step, Phase: first - u.selector.OriginalOffset.Milliseconds(), Length: min(hints.Range, hints.Step)}
	g.Phase = g.Next(0)
	return g
}
