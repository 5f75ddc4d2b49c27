package zabbixtemplate

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// operation is what an override of a discovery rule does to the prototypes with certain names.
type operation struct {
	*node
	selects func(name string) bool
	rows    value // the condition that selects the rows to which it applies
}

// operationsOf returns the operations of a rule's overrides, in the order in which Zabbix applies them.
func (t *template) operationsOf(rule *node, s *scope) (all []operation, err error) {
	position := func(n *node) int {
		step, _ := strconv.Atoi(n.get("step"))
		return step
	}
	reached := truth(true) // the rows that no earlier override has stopped
	for _, o := range slices.SortedStableFunc(slices.Values(rule.list("overrides")), func(a, b *node) int { return cmp.Compare(position(a), position(b)) }) {
		o.child("step") // mark it as used, since sorting a single override does not read it
		name, rows := title(o, "override"), truth(true)
		filter, err := t.filterOf(o.child("filter"), s)
		if err != nil {
			return nil, fmt.Errorf("the filter of its %s: %w", name, err)
		} else if filter != "" {
			rows = value{cel: filter, typ: isTruth, compound: true, operator: "||"}
		}
		for _, n := range o.list("operations") {
			selects, err := selector(n)
			if err != nil {
				return nil, fmt.Errorf("its %s: %w", name, err)
			}
			all = append(all, operation{n, selects, logic(false, reached, rows)})
		}
		if o.get("stop") == "STOP" {
			reached = logic(false, reached, rows.negated())
		}
		if len(all) > maxOperations || len(reached.cel) > maxText {
			return nil, errTooManyOverrides
		}
		t.remark(o, "override", "it selects the rows of checks, by the names of prototypes as they are written; all rows are still read")
	}
	return all, nil
}

const maxOperations = 200

var errTooManyOverrides = fmt.Errorf("its overrides are too long, or have more than %d operations", maxOperations)

// selector returns an operation's test for the names of prototypes.
func selector(n *node) (func(name string) bool, error) {
	text := n.raw("value")
	operator, not := strings.CutPrefix(cmp.Or(n.get("operator"), "EQUAL"), "NOT_")
	switch operator {
	case "EQUAL":
		return func(name string) bool { return name == text != not }, nil
	case "LIKE":
		return func(name string) bool { return strings.Contains(name, text) != not }, nil
	case "REGEXP":
		pattern, err := compile(text)
		return func(name string) bool { return pattern.MatchString(name) != not }, err
	}
	return nil, fmt.Errorf("the operator %.40q is unknown", operator)
}

// rowsOf returns the condition that selects the rows for which Zabbix creates and enables a
// prototype. object is ITEM_PROTOTYPE or TRIGGER_PROTOTYPE.
func (g *group) rowsOf(n *node, object string) value {
	rows := truth(true)
	for _, setting := range [][2]string{{"discover", "NO_DISCOVER"}, {"status", "DISABLED"}} {
		on := truth(n.enum(setting[0], "", "- "+setting[1]) != setting[1])
		for _, o := range g.operations {
			switch to := o.get(setting[0]); {
			case to == "" || cmp.Or(o.get("operationobject"), "ITEM_PROTOTYPE") != object || !o.selects(n.get("name")):
			case len(on.cel) > maxText: // too long for a check already
			case to == setting[1]:
				on = logic(false, on, o.rows.negated())
			default:
				on = logic(true, on, o.rows)
			}
		}
		rows = logic(false, rows, on)
	}
	return rows
}
