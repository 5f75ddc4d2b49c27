package condition

import (
	"strings"

	"banyan/model"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
)

// Term is an equality test that a condition requires: the condition is false unless the attribute
// has one of the values. Callers with many conditions index them by term, to find the few that can
// match.
type Term struct {
	Part   string // one of Names, or "fields." and a field name
	Values []TermValue
}

// TermValue is a string or a number, normalized for use as a map key: equal integers and floats are
// the same key.
type TermValue struct {
	text   string
	number float64
	kind   byte // 't' for text, 'n' for a number; 0 for a missing value
}

// Term returns the condition's most selective term, or nil if it has none.
func (c *Condition) Term() *Term { return c.term }

const fieldPart = "fields."

// bySelectivity lists the attributes from most to least selective.
var bySelectivity = []string{fieldPart, "source", "path", "node", "name", "message"}

// Part returns the value of an event's attribute or field.
func (s *Subject) Part(name string) TermValue {
	if field, ok := strings.CutPrefix(name, fieldPart); ok {
		v, _ := s.field(field)
		return termValue(v)
	}
	if part := getters[name]; part != nil {
		v, _ := part(s)
		return termValue(v)
	}
	return TermValue{}
}

// Text returns an attribute or field as text, for grouping events, and whether the event has it.
func (s *Subject) Text(name string) (string, bool) {
	text, exists := s.WholeText(name)
	return truncate(text), exists
}

// WholeText is Text without the limit of MostText bytes.
func (s *Subject) WholeText(name string) (string, bool) {
	if name == "message" {
		return s.Message, true
	}
	var v model.Value
	if field, ok := strings.CutPrefix(name, fieldPart); ok {
		v, _ = s.field(field)
	} else if part := getters[name]; part != nil {
		v, _ = part(s)
	}
	switch v.Type() {
	case model.TypeNone:
		return "", false
	case model.TypeString:
		return v.Text(), true
	}
	return v.String(), true
}

func termValue(v model.Value) TermValue {
	switch v.Type() {
	case model.TypeNone:
		return TermValue{}
	case model.TypeInt64:
		return TermValue{number: float64(v.Int64()), kind: 'n'}
	case model.TypeFloat64:
		return TermValue{number: v.Float64(), kind: 'n'}
	case model.TypeString:
		return TermValue{text: truncate(v.Text()), kind: 't'}
	}
	return TermValue{text: truncate(v.String()), kind: 't'}
}

// term returns the most selective term of an expression.
func (q *fastCompiler) term(e ast.Expr) *Term {
	if e.Kind() != ast.CallKind {
		return nil
	}
	call := e.AsCall()
	switch call.FunctionName() {
	case operators.LogicalAnd:
		return moreSelective(q.term(call.Args()[0]), q.term(call.Args()[1]))
	case operators.LogicalOr:
		a, b := q.term(call.Args()[0]), q.term(call.Args()[1])
		if a == nil || b == nil || a.Part != b.Part {
			return nil
		}
		return &Term{Part: a.Part, Values: append(append([]TermValue{}, a.Values...), b.Values...)}
	case operators.Equals:
		return q.termOf(call.Args()[0], []ref.Val{q.constant(call.Args()[1])})
	case operators.In:
		return q.termOf(call.Args()[0], q.constants(call.Args()[1]))
	}
	return nil
}

func (q *fastCompiler) termOf(e ast.Expr, constants []ref.Val) *Term {
	t := &Term{}
	if name, ok := q.field(e); ok {
		t.Part = fieldPart + name
	} else if e.Kind() == ast.IdentKind {
		name := e.AsIdent()
		selective := name != "severity" && name != "count"
		if getters[name] != nil && selective {
			t.Part = name
		}
	}
	for _, constant := range constants {
		switch c := constant.(type) {
		case types.String:
			t.Values = append(t.Values, TermValue{text: string(c), kind: 't'})
		case types.Int:
			t.Values = append(t.Values, TermValue{number: float64(c), kind: 'n'})
		case types.Double:
			t.Values = append(t.Values, TermValue{number: float64(c), kind: 'n'})
		default:
			return nil
		}
	}
	if t.Part == "" || len(t.Values) == 0 {
		return nil
	}
	return t
}

// moreSelective returns the more selective of two terms, either of which may be nil.
func moreSelective(a, b *Term) *Term {
	for _, part := range bySelectivity {
		for _, t := range []*Term{a, b} {
			if t != nil && strings.HasPrefix(t.Part, part) {
				return t
			}
		}
	}
	return nil
}
