package query

import (
	"fmt"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/promql/parser/posrange"
)

const maxUnitWarnings = 10

// measure is the unit of a series in a result.
type measure struct {
	metric labels.Labels
	unit   string
	// scale records the arithmetic applied to the values. Units are compared only where it is the same, so
	// that a user can convert by hand: kilowatts * 1000 + watts.
	scale string
}

// unitCheck follows the units of the selected series through an expression.
type unitCheck struct {
	selected map[posrange.Pos][]measure
	warnings []string
}

// mixedUnits returns a warning for each place where an expression combines different units.
func mixedUnits(expression parser.Expr, selected map[posrange.Pos][]measure) []string {
	unit := ""
	for _, list := range selected {
		for i := range list {
			if unit != "" && list[i].unit != unit {
				c := &unitCheck{selected: selected}
				c.measuresOf(expression)
				return c.warnings
			}
			unit = list[i].unit
		}
	}
	return nil
}

// measuresOf returns the units of the series that an expression gives, and warns where it mixes them.
func (c *unitCheck) measuresOf(expression parser.Expr) []measure {
	switch e := expression.(type) {
	case *parser.VectorSelector:
		return slices.Clone(c.selected[e.PosRange.Start])
	case *parser.MatrixSelector:
		return c.measuresOf(e.VectorSelector)
	case *parser.SubqueryExpr:
		return c.measuresOf(e.Expr)
	case *parser.ParenExpr:
		return c.measuresOf(e.Expr)
	case *parser.UnaryExpr:
		return c.measuresOf(e.Expr)
	case *parser.Call:
		return c.ofCall(e)
	case *parser.AggregateExpr:
		return c.ofAggregation(e)
	case *parser.BinaryExpr:
		return c.ofOperation(e)
	}
	return nil
}

func scaled(list []measure, by string) []measure {
	for i := range list {
		list[i].scale += by
	}
	return list
}

func (c *unitCheck) ofCall(e *parser.Call) (list []measure) {
	for _, argument := range e.Args {
		if found := c.measuresOf(argument); argument.Type() != parser.ValueTypeScalar {
			list = append(list, found...)
		}
	}
	switch name := e.Func.Name; name {
	case "rate", "irate", "deriv":
		return scaled(list, "/s")
	case "count_over_time", "present_over_time", "absent_over_time", "stdvar_over_time":
		return nil
	case "scalar", "vector":
		for i := range list {
			list[i].metric = labels.EmptyLabels()
		}
		return list
	default:
		keeps := strings.Fields("abs ceil floor round clamp clamp_min clamp_max increase delta idelta predict_linear sort sort_desc label_replace label_join")
		if strings.HasSuffix(name, "_over_time") || slices.Contains(keeps, name) {
			return list
		}
		return nil
	}
}

// grouped returns the labels that an aggregation keeps, or by which an operation matches.
func grouped(metric labels.Labels, names []string, without bool) labels.Labels {
	if without {
		return labels.NewBuilder(metric).Del(names...).Del(labelName).Labels()
	}
	return labels.NewBuilder(metric).Keep(names...).Labels()
}

func (c *unitCheck) ofAggregation(e *parser.AggregateExpr) []measure {
	list := c.measuresOf(e.Expr)
	if e.Op == parser.COUNT || e.Op == parser.GROUP || e.Op == parser.COUNT_VALUES {
		return nil
	}
	groups := regrouped(list, e.Grouping, e.Without)
	c.compare(e.Op.String(), groups, groups)
	if e.Op == parser.TOPK || e.Op == parser.BOTTOMK {
		return list
	}
	return groups
}

func regrouped(list []measure, names []string, without bool) []measure {
	list = slices.Clone(list)
	for i := range list {
		list[i].metric = grouped(list[i].metric, names, without)
	}
	return list
}

func (c *unitCheck) ofOperation(e *parser.BinaryExpr) []measure {
	left, right := c.measuresOf(e.LHS), c.measuresOf(e.RHS)
	name := "the operator " + e.Op.String()
	compares := e.Op.IsComparisonOperator()
	additive := compares || e.Op == parser.ADD || e.Op == parser.SUB
	number := e.RHS
	if e.LHS.Type() == parser.ValueTypeScalar && e.RHS.Type() != parser.ValueTypeScalar {
		left, right, number = right, left, e.LHS
	}
	switch withNumber := number.Type() == parser.ValueTypeScalar; {
	case e.Op == parser.LOR:
		return append(left, right...)
	case e.Op.IsSetOperator():
		return left
	case withNumber && compares && number.String() != "0": // one threshold for all series
		all := regrouped(slices.Concat(left, right), nil, false)
		c.compare(name, all, all)
	case withNumber && additive && len(right) > 0:
		c.compare(name, regrouped(left, nil, false), right)
	case withNumber && !compares:
		left = scaled(left, e.Op.String()+number.String())
	case withNumber:
	case additive && e.VectorMatching != nil:
		m := e.VectorMatching
		c.compare(name, regrouped(left, m.MatchingLabels, !m.On), regrouped(right, m.MatchingLabels, !m.On))
	default: // a product or a ratio has a unit of its own
		return nil
	}
	if e.ReturnBool {
		return nil
	}
	return left
}

// compare warns if a series on the left has another unit than one with its labels on the right.
func (c *unitCheck) compare(operation string, left, right []measure) {
	type key struct {
		metric uint64
		scale  string
	}
	units := map[key]string{}
	for _, m := range right {
		units[key{m.metric.Hash(), m.scale}] = m.unit
	}
	for _, m := range left {
		if other := units[key{m.metric.Hash(), m.scale}]; other != "" && other != m.unit {
			text := fmt.Sprintf("mixed units: %s combines %q and %q, which PromQL does not convert", operation, min(m.unit, other), max(m.unit, other))
			if len(c.warnings) < maxUnitWarnings && !slices.Contains(c.warnings, text) {
				c.warnings = append(c.warnings, text)
			}
			return
		}
	}
}
