package formula

import (
	"fmt"
	"slices"

	"banyan/internal/units"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
)

// term is a set of inputs that must have one unit, because they are added to or compared with each
// other. A product or a quotient ends a term: the author is responsible for its unit, as in W / 1000.
// Terms form a union-find structure.
type term struct {
	inputs []int
	merged *term // the term that it was merged into

	added    bool // it has a sum or a difference
	shifted  bool // a number that is not an input is added to it
	compared bool
	scaled   bool // it is combined with a number that is not an input, so its unit affects the result
}

func (t *term) root() *term {
	for t != nil && t.merged != nil {
		t = t.merged
	}
	return t
}

// join merges terms. A nil term stands for a number that is not an input.
func join(parts ...*term) (joined *term) {
	for _, t := range parts {
		t = t.root()
		if joined == nil {
			joined = t
		} else if t != nil && t != joined {
			t.merged = joined
			joined.inputs = append(joined.inputs, t.inputs...)
			joined.added = joined.added || t.added
			joined.shifted = joined.shifted || t.shifted
			joined.compared = joined.compared || t.compared
			joined.scaled = joined.scaled || t.scaled
		}
	}
	if joined != nil && slices.Contains(parts, nil) {
		joined.scaled = true
	}
	return joined
}

// findTerms sets the terms of a formula whose inputs are bound.
func (f *Formula) findTerms(root ast.Expr) {
	named := map[string]*term{}
	for i, in := range f.Inputs {
		named[in.name] = &term{inputs: []int{i}}
	}
	f.result = termOf(root, named).root()
	for _, in := range f.Inputs {
		if t := named[in.name].root(); !slices.Contains(f.terms, t) {
			f.terms = append(f.terms, t)
		}
	}
}

// termOf returns the term whose unit an expression has, or nil.
func termOf(e ast.Expr, named map[string]*term) *term {
	each := func(all []ast.Expr) (parts []*term) {
		for _, part := range all {
			parts = append(parts, termOf(part, named))
		}
		return parts
	}
	switch e.Kind() {
	case ast.IdentKind:
		return named[e.AsIdent()]
	case ast.ListKind:
		return join(each(e.AsList().Elements())...)
	case ast.ComprehensionKind:
		loop := e.AsComprehension()
		outerItem := named[loop.IterVar()]
		outerResult := named[loop.AccuVar()]
		named[loop.IterVar()] = termOf(loop.IterRange(), named)
		named[loop.AccuVar()] = &term{}
		result := termOf(loop.LoopStep(), named).root()
		named[loop.IterVar()], named[loop.AccuVar()] = outerItem, outerResult
		if result != nil && len(result.inputs) > 0 {
			return result
		}
	case ast.CallKind:
		call := e.AsCall()
		if call.IsMemberFunction() {
			termOf(call.Target(), named)
		}
		return termOfCall(call, each(call.Args()))
	}
	return nil
}

func termOfCall(call ast.CallExpr, parts []*term) *term {
	switch name := call.FunctionName(); name {
	case operators.Add, operators.Subtract, "sum":
		t := join(parts...)
		if t != nil && (name == "sum" || call.Args()[1].Kind() != ast.ListKind) { // not a concatenation
			t.added = true
			t.shifted = t.shifted || slices.Contains(parts, nil)
		}
		return t
	case "avg", "min", "max", "abs", "round", "floor", "double", operators.Negate:
		return join(parts...)
	case operators.Conditional:
		return join(parts[1:]...)
	case operators.Index:
		return parts[0]
	case operators.Less, operators.LessEquals, operators.Greater, operators.GreaterEquals, operators.Equals, operators.NotEquals, operators.In:
		if t := join(parts...); t != nil {
			t.compared = true
		}
	case "count", "size":
	default:
		for _, t := range parts {
			join(t, nil)
		}
	}
	return nil
}

// Reconcile converts the values of the Inputs in place, so that those which are added or compared
// have one unit. given has the unit of each number of each input. It returns the unit of the result
// of Eval, which Declared converts. Inputs that agree are left alone, so that the numbers in the
// formula are in their unit.
func (f *Formula) Reconcile(values []any, given [][]string) (unit string, err error) {
	unit = f.Unit
	for _, t := range f.terms {
		unitMatters := t.added || t.compared || t.scaled
		if t != f.result && !unitMatters {
			continue // it is only counted
		}
		common, err := f.unitOf(t, given)
		if err != nil {
			return "", err
		}
		for _, i := range t.inputs {
			values[i] = converted(values[i], given[i], common)
		}
		if t == f.result && common != "" {
			unit = common
		}
	}
	return unit, nil
}

// unitOf chooses the unit in which a term is computed. An input without a unit takes the others'.
func (f *Formula) unitOf(t *term, given [][]string) (string, error) {
	var names []string
	for _, i := range t.inputs {
		own := slices.Compact(slices.Sorted(slices.Values(given[i])))
		if len(own) > 1 && own[0] == "" {
			return "", fmt.Errorf("%s matches variables in %s and others without a unit", f.Inputs[i].Text, own[1])
		}
		names = append(names, own...)
	}

	names = slices.DeleteFunc(names, func(name string) bool { return name == "" })
	if len(names) == 0 {
		return "", nil
	}
	other := ""
	for _, name := range names {
		if one, ok := units.Convert(1, name, names[0]); !ok {
			return "", fmt.Errorf("it combines %s with %s, which cannot be converted", names[0], name)
		} else if one != 1 {
			other = name
		}
	}

	onlyCompared := t != f.result && t.compared && !t.scaled
	switch {
	case other != "" && t == f.result && units.Compatible(other, f.Unit):
		return f.Unit, nil
	case other == "" || onlyCompared:
		return names[0], nil
	}
	return "", fmt.Errorf("it combines %s with %s: do that on a line of its own that names a unit, like total [%[2]s] = sum(...)", names[0], other)
}

func converted(value any, from []string, to string) any {
	convert := func(v float64, i int) float64 {
		if result, ok := units.Convert(v, from[i], to); ok {
			return result
		}
		return v // it has no unit
	}
	switch v := value.(type) {
	case float64:
		if len(from) == 1 {
			return convert(v, 0)
		}
	case []float64:
		for i := range from {
			v[i] = convert(v[i], i)
		}
	}
	return value
}

// Declared converts a result from the unit that Reconcile returned to the variable's.
func (f *Formula) Declared(result float64, unit string) (float64, error) {
	if f.Unit == "" || f.Unit == unit {
		return result, nil
	}
	value, ok := units.Convert(result, unit, f.Unit)
	switch {
	case !ok:
		return 0, fmt.Errorf("its inputs are in %s, which cannot be converted to %s: correct the unit, or multiply by a factor", unit, f.Unit)
	case !f.result.added || units.Proportional(unit, f.Unit):
		return value, nil
	case f.result.shifted: // converted by hand, as in celsius + 273.15
		return result, nil
	}
	zero, _ := units.Convert(0, unit, f.Unit)
	return value - zero, nil // a difference of temperatures
}
