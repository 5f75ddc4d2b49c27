package lineage

import (
	"maps"

	"github.com/prometheus/prometheus/promql/parser"
)

// Shown returns the routes by which a value or a label can get into the result.
func (routes Routes) Shown() Routes {
	shown := maps.Clone(routes)
	for position, r := range routes {
		if r.onlyFilters {
			delete(shown, position)
		}
	}
	return shown
}

// Keep reports whether every input can affect only series that have its value of a label.
func (routes Routes) Keep(label string) bool {
	const probe = "\x00"
	for _, r := range routes {
		if value, _ := r.follow(AtLeast(map[string]string{label: probe})).value(label); value != probe {
			return false
		}
	}
	return true
}

// Known returns the labels whose values the pattern lists.
func (p Pattern) Known() map[string]string {
	known := map[string]string{}
	for name, value := range p.labels {
		if value != unknown {
			known[name] = value
		}
	}
	return known
}

// onlyFilters reports whether an operator takes neither values nor labels from an operand.
func onlyFilters(operator, operand parser.Expr) bool {
	e, is := operator.(*parser.BinaryExpr)
	switch {
	case !is:
		return false
	case e.Op == parser.LAND, e.Op == parser.LUNLESS:
		return operand == e.RHS
	case !e.Op.IsComparisonOperator(), e.ReturnBool:
		return false
	case e.LHS.Type() != e.RHS.Type():
		return operand.Type() == parser.ValueTypeScalar
	}
	m := e.VectorMatching
	return operand == e.RHS && m.Card != parser.CardOneToMany && len(m.Include) == 0
}
