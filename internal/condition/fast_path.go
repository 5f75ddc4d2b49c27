package condition

import (
	"regexp"
	"strings"

	"banyan/model"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
)

// verdict is the three-valued result of a subexpression. As in CEL, an undecided operand matters
// only if the others do not determine the result.
type verdict int8

const (
	no verdict = iota
	yes
	undecided
)

func verdictOf(holds bool) verdict {
	if holds {
		return yes
	}
	return no
}

// fastFunc evaluates an expression with the same result as CEL, about thirty times faster and
// without allocating.
type fastFunc func(*Subject) verdict

// maxMatches is the maximum number of regular expressions on the fast path, which does not track
// cost.
const maxMatches = 3

// fastCompiler compiles the common expressions to Go closures: comparisons with constants, string tests
// and logical operators. For anything else it returns nil, and CEL's interpreter is used.
type fastCompiler struct {
	ast     *ast.AST
	matches int
}

func (q *fastCompiler) compile() fastFunc {
	compiled := q.expression(q.ast.Expr())
	if q.matches > maxMatches {
		return nil
	}
	return compiled
}

// Costly reports whether evaluation may be slow, because it uses a regular expression or CEL's
// interpreter.
func (c *Condition) Costly() bool { return c != nil && (c.fast == nil || c.matches) }

func (q *fastCompiler) expression(e ast.Expr) fastFunc {
	if e.Kind() == ast.SelectKind && e.AsSelect().IsTestOnly() {
		name := e.AsSelect().FieldName()
		operand := e.AsSelect().Operand()
		if operand.Kind() != ast.IdentKind || operand.AsIdent() != "fields" {
			return nil
		}
		return func(s *Subject) verdict {
			_, exists := s.field(name)
			return verdictOf(exists)
		}
	}
	if e.Kind() != ast.CallKind {
		return nil
	}
	call := e.AsCall()
	switch call.FunctionName() {
	case operators.LogicalAnd:
		return q.logical(call.Args(), no)
	case operators.LogicalOr:
		return q.logical(call.Args(), yes)
	case operators.LogicalNot:
		operand := q.expression(call.Args()[0])
		if operand == nil {
			return nil
		}
		return func(s *Subject) verdict { return [...]verdict{no: yes, yes: no, undecided: undecided}[operand(s)] }
	}
	if call.IsMemberFunction() {
		return q.stringMethod(call)
	}
	return q.comparison(call)
}

// logical compiles && or ||. decides is the operand value that determines the result on its own.
func (q *fastCompiler) logical(operands []ast.Expr, decides verdict) fastFunc {
	parts := make([]fastFunc, len(operands))
	for i, e := range operands {
		if parts[i] = q.expression(e); parts[i] == nil {
			return nil
		}
	}
	return func(s *Subject) verdict {
		all := 1 - decides
		for _, part := range parts {
			switch part(s) {
			case decides:
				return decides
			case undecided:
				all = undecided
			}
		}
		return all
	}
}

// stringMethod compiles a string method with a constant argument.
func (q *fastCompiler) stringMethod(call ast.CallExpr) fastFunc {
	if len(call.Args()) != 1 {
		return nil
	}
	value := q.value(call.Target())
	constant, ok := q.constant(call.Args()[0]).(types.String)
	if value == nil || !ok {
		return nil
	}
	want, holds := string(constant), strings.Contains
	switch call.FunctionName() {
	case "contains":
	case "startsWith":
		holds = strings.HasPrefix
	case "endsWith":
		holds = strings.HasSuffix
	case "below":
		holds = isBelow
	case "matches":
		pattern, err := regexp.Compile(want)
		if err != nil {
			return nil
		}
		q.matches++
		holds = func(text, _ string) bool { return pattern.MatchString(text) }
	default:
		return nil
	}
	if text := stringGetters[nameOf(call.Target())]; text != nil {
		return func(s *Subject) verdict { return verdictOf(holds(text(s), want)) }
	}
	return func(s *Subject) verdict {
		v, exists := value(s)
		if exists && v.Type() == model.TypeString { // the common case
			return verdictOf(holds(truncate(v.Text()), want))
		}
		text, ok := native(v).(string)
		if !exists || !ok {
			return undecided
		}
		return verdictOf(holds(text, want))
	}
}

// value compiles a reference to an event attribute or field, and returns nil for any other
// expression. The closure also reports whether the event has it.
func (q *fastCompiler) value(e ast.Expr) func(*Subject) (model.Value, bool) {
	if name, ok := q.field(e); ok {
		return func(s *Subject) (model.Value, bool) { return s.field(name) }
	}
	if e.Kind() != ast.IdentKind {
		return nil
	}
	return getters[e.AsIdent()]
}

// getters holds the getters of the string and integer attributes of an event.
var getters = map[string]func(*Subject) (model.Value, bool){
	"message":  func(s *Subject) (model.Value, bool) { return model.String(truncate(s.Message)), true },
	"source":   func(s *Subject) (model.Value, bool) { return model.String(truncate(s.Source)), true },
	"name":     func(s *Subject) (model.Value, bool) { return model.String(s.Name), true },
	"path":     func(s *Subject) (model.Value, bool) { return model.String(s.Path), true },
	"node":     func(s *Subject) (model.Value, bool) { return model.String(s.Origin.String()), true },
	"severity": func(s *Subject) (model.Value, bool) { return model.Int64(int64(s.Severity)), true },
	"count":    func(s *Subject) (model.Value, bool) { return model.Int64(int64(max(s.Count, 1))), true },
}

// stringGetters holds raw string getters for the most used attributes. They avoid model.String,
// which validates the whole text.
var stringGetters = map[string]func(*Subject) string{
	"message": func(s *Subject) string { return truncate(s.Message) },
	"source":  func(s *Subject) string { return s.Source },
	"path":    func(s *Subject) string { return s.Path },
}

func nameOf(e ast.Expr) string {
	if e.Kind() != ast.IdentKind {
		return ""
	}
	return e.AsIdent()
}

// comparison compiles a comparison of an attribute with a constant, or with a list of constants.
func (q *fastCompiler) comparison(call ast.CallExpr) fastFunc {
	arguments := call.Args()
	if len(arguments) != 2 {
		return nil
	}
	if verdicts, ok := q.onSeverity(call); ok {
		return func(s *Subject) verdict { return verdicts[min(s.Severity, model.SeverityCritical)] }
	}
	value := q.value(arguments[0])
	if value == nil {
		return nil
	}
	if call.FunctionName() == operators.In {
		return q.inList(value, arguments[1])
	}
	holds := comparisons[call.FunctionName()]
	constant := q.constant(arguments[1])
	if holds == nil || constant == nil {
		return nil
	}
	return func(s *Subject) verdict {
		v, exists := value(s)
		if !exists {
			return undecided
		}
		return holds(v, constant)
	}
}

func (q *fastCompiler) inList(value func(*Subject) (model.Value, bool), list ast.Expr) fastFunc {
	constants := q.constants(list)
	if constants == nil {
		return nil
	}
	return func(s *Subject) verdict {
		v, exists := value(s)
		if !exists {
			return undecided
		}
		for _, constant := range constants {
			if equal(v, constant) == yes {
				return yes
			}
		}
		return no
	}
}

// constants returns the elements of a list literal, or nil unless all are constants.
func (q *fastCompiler) constants(list ast.Expr) []ref.Val {
	if list.Kind() != ast.ListKind {
		return nil
	}
	var all []ref.Val
	for _, e := range list.AsList().Elements() {
		constant := q.constant(e)
		if constant == nil {
			return nil
		}
		all = append(all, constant)
	}
	return all
}

// field returns the field name if e is fields.NAME or fields["NAME"].
func (q *fastCompiler) field(e ast.Expr) (string, bool) {
	operand, name := e, ""
	switch e.Kind() {
	case ast.SelectKind:
		if e.AsSelect().IsTestOnly() {
			return "", false
		}
		operand = e.AsSelect().Operand()
		name = e.AsSelect().FieldName()
	case ast.CallKind:
		call := e.AsCall()
		if call.FunctionName() != operators.Index {
			return "", false
		}
		constant, ok := q.constant(call.Args()[1]).(types.String)
		if !ok {
			return "", false
		}
		operand, name = call.Args()[0], string(constant)
	default:
		return "", false
	}
	return name, operand.Kind() == ast.IdentKind && operand.AsIdent() == "fields"
}

// constant returns the value of a literal or named constant, or nil for any other expression.
func (q *fastCompiler) constant(e ast.Expr) ref.Val {
	if e.Kind() == ast.LiteralKind {
		return e.AsLiteral()
	}
	if e.Kind() == ast.IdentKind {
		if reference := q.ast.ReferenceMap()[e.ID()]; reference != nil {
			return reference.Value
		}
	}
	return nil
}
