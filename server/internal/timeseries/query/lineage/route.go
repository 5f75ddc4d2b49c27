package lineage

import (
	"regexp"
	"slices"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/promql/parser/posrange"
)

// Route is the chain of operators from one selector to the result of its query.
type Route struct {
	steps    []step // from the selector outwards
	matchers []*labels.Matcher
	absences int // calls of absent() on the way
	// Whether an operator mixes its operand with other series: before the first absent(), and after it.
	mixes, mixesAbsence bool
	// monotone is set if all operators on the way satisfy keepsDirection.
	monotone bool
	// onlyFilters is set if the selector only decides which other series pass.
	onlyFilters bool
}

// step maps a pattern of affected series in an operand to the affected series in the operator's result.
type step func(Pattern) Pattern

// Routes has the route of each selector of a query, by the selector's position in the text.
type Routes map[posrange.Pos]*Route

// RoutesOf analyses an expression as it was parsed.
func RoutesOf(expression parser.Expr) Routes {
	routes := Routes{}
	parser.Inspect(expression, func(node parser.Node, above []parser.Node) error {
		if selector, is := node.(*parser.VectorSelector); is {
			routes[selector.PosRange.Start] = routeOf(selector, above)
		}
		return nil
	})
	return routes
}

// Follow returns the series of the result that a series of a metric can affect, for each selector
// that may select it. An empty name is that of any metric.
func (routes Routes) Follow(metric string, p Pattern) (found []Pattern) {
	for _, r := range routes {
		if r.maySelect(metric, p) {
			found = append(found, r.follow(p))
		}
	}
	return found
}

func (r *Route) follow(p Pattern) Pattern {
	for _, next := range r.steps {
		p = next(p)
	}
	return p
}

func (r *Route) maySelect(metric string, p Pattern) bool {
	return !slices.ContainsFunc(r.matchers, func(m *labels.Matcher) bool {
		if m.Name == labelName {
			return metric != "" && !m.Matches(metric)
		}
		value, known := p.value(m.Name)
		spelledOtherwise := m.Name == labels.BucketLabel || m.Name == "quantile" // 1.0 selects 1
		return known && !spelledOtherwise && !m.Matches(value)
	})
}

// showsAbsence reports whether the result has a series precisely because an input is missing. already says
// that the same is true of the selected series.
func (r *Route) showsAbsence(already bool) bool {
	if already {
		return r.absences == 0 && !r.mixes
	}
	return r.absences == 1 && !r.mixesAbsence
}

func routeOf(selector *parser.VectorSelector, above []parser.Node) *Route {
	r := &Route{matchers: selector.LabelMatchers, monotone: true}
	var operand parser.Expr = selector
	for _, node := range slices.Backward(above) {
		operator, is := node.(parser.Expr)
		if !is {
			continue
		}
		if next := stepOf(operator, operand); next != nil {
			r.steps = append(r.steps, next)
		}

		switch call, is := operator.(*parser.Call); {
		case is && isAbsent(call):
			r.absences++
		case r.absences == 0:
			r.mixes = r.mixes || mixes(operator, operand)
		default:
			r.mixesAbsence = r.mixesAbsence || mixes(operator, operand)
		}
		r.onlyFilters = r.onlyFilters || onlyFilters(operator, operand)
		r.monotone = r.monotone && keepsDirection(operator, r.absences > 0)
		operand = operator
	}
	return r
}

func isAbsent(call *parser.Call) bool {
	return call.Func.Name == "absent" || call.Func.Name == "absent_over_time"
}

// keepsDirection reports whether an operator preserves the property that less data can only make absent()
// give more series. around says whether the operator encloses the absent(), or is inside it.
func keepsDirection(operator parser.Expr, around bool) bool {
	switch e := operator.(type) {
	case *parser.ParenExpr, *parser.MatrixSelector:
		return true
	case *parser.Call:
		return isAbsent(e)
	case *parser.BinaryExpr:
		if around {
			return e.Op == parser.LOR
		}
		filters := e.Op.IsComparisonOperator() && !e.ReturnBool
		return filters && e.RHS.Type() == parser.ValueTypeScalar && len(parser.ExtractSelectors(e.RHS)) == 0
	}
	return false
}

// mixes reports whether an operator can produce a series for another reason than that the operand has it.
func mixes(operator, operand parser.Expr) bool {
	switch e := operator.(type) {
	case *parser.AggregateExpr:
		return true
	case *parser.Call:
		return e.Type() == parser.ValueTypeScalar
	case *parser.BinaryExpr:
		m := e.VectorMatching
		subtracted := e.Op == parser.LUNLESS && operand == e.RHS
		orWithMatching := e.Op == parser.LOR && (m.On || len(m.MatchingLabels) > 0)
		return subtracted || orWithMatching
	}
	return false
}

func everything(Pattern) Pattern { return Pattern{} }

// stepOf returns nil for an operator that treats each series alone and keeps its labels.
func stepOf(operator, operand parser.Expr) step {
	if operand.Type() == parser.ValueTypeScalar { // it applies to all series of the other operands
		return everything
	}

	switch e := operator.(type) {
	case *parser.AggregateExpr:
		return aggregationStep(e)
	case *parser.BinaryExpr:
		return binaryStep(e, operand == e.LHS)
	case *parser.Call:
		return callStep(e)
	}
	return nil
}

func aggregationStep(e *parser.AggregateExpr) step {
	switch e.Op {
	case parser.TOPK, parser.BOTTOMK, parser.LIMITK: // one series can displace any other of its group
		return func(p Pattern) Pattern { return p.peers(e.Grouping, e.Without) }
	case parser.LIMIT_RATIO:
		return nil
	case parser.COUNT_VALUES:
		return func(p Pattern) Pattern { return p.group(e.Grouping, e.Without).with(unknown, Literal(e.Param)) }
	}
	return func(p Pattern) Pattern { return p.group(e.Grouping, e.Without) }
}

func binaryStep(e *parser.BinaryExpr, left bool) step {
	m := e.VectorMatching
	if m == nil || e.LHS.Type() != e.RHS.Type() {
		return nil
	}

	matched := func(p Pattern) Pattern { return p.peers(m.MatchingLabels, !m.On) }
	switch {
	case e.Op == parser.LOR && left: // the right side fills in for what the left lacks
		return matched
	case e.Op == parser.LOR, e.Op.IsSetOperator() && left:
		return nil
	case e.Op.IsSetOperator():
		return matched
	case m.Card == parser.CardOneToOne:
		return func(p Pattern) Pattern { return p.group(m.MatchingLabels, !m.On) }
	case left == (m.Card == parser.CardManyToOne): // the "many" side
		return func(p Pattern) Pattern { return p.with(unknown, m.Include...) }
	}
	return func(p Pattern) Pattern { return matched(p).with(unknown, m.Include...) }
}

func callStep(e *parser.Call) step {
	switch name := e.Func.Name; {
	case isAbsent(e):
		result := absentLabels(e.Args[0])
		return func(Pattern) Pattern { return result }
	case name == "histogram_quantile", name == "histogram_fraction":
		return func(p Pattern) Pattern { return p.with("", labels.BucketLabel) }
	case name == "label_replace":
		return replaceStep(Literal(e.Args[1]), Literal(e.Args[2]), Literal(e.Args[3]), Literal(e.Args[4]))
	case name == "label_join":
		return joinStep(Literal(e.Args[1]), Literal(e.Args[2]), e.Args[3:])
	case e.Type() == parser.ValueTypeScalar:
		return everything
	}
	return nil
}

// absentLabels returns the one series that absent() can give. It has the labels that its selector
// names with one value.
func absentLabels(argument parser.Expr) Pattern {
	switch e := argument.(type) {
	case *parser.ParenExpr:
		return absentLabels(e.Expr)
	case *parser.MatrixSelector:
		return absentLabels(e.VectorSelector)
	case *parser.VectorSelector:
		p, seen := Exactly(nil), map[string]bool{}
		for _, m := range e.LabelMatchers {
			switch {
			case seen[m.Name]:
				p = p.with(unknown, m.Name)
			case m.Type == labels.MatchEqual:
				p = p.with(m.Value, m.Name)
			}
			seen[m.Name] = true
		}
		return p
	}
	return Exactly(nil)
}

func replaceStep(target, replacement, source, pattern string) step {
	expression, err := regexp.Compile("^(?s:" + pattern + ")$")
	return func(p Pattern) Pattern {
		value, known := p.value(source)
		if !known || err != nil {
			return p.with(unknown, target)
		}

		match := expression.FindStringSubmatchIndex(value)
		if match == nil {
			return p
		}
		return p.with(string(expression.ExpandString(nil, replacement, value, match)), target)
	}
}

func joinStep(target, separator string, sources parser.Expressions) step {
	return func(p Pattern) Pattern {
		joined := ""
		for i, source := range sources {
			value, known := p.value(Literal(source))
			if !known {
				return p.with(unknown, target)
			}
			if i > 0 {
				joined += separator
			}
			joined += value
		}
		return p.with(joined, target)
	}
}

// Literal returns the text of a string, and nothing for any other expression.
func Literal(expression parser.Expr) string {
	switch e := expression.(type) {
	case *parser.ParenExpr:
		return Literal(e.Expr)
	case *parser.StringLiteral:
		return e.Val
	}
	return ""
}
