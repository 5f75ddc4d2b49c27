package condition

import (
	"cmp"
	"fmt"

	"banyan/model"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
)

// Classes of values that can be compared with each other.
const (
	classNumber   = "a number"
	classText     = "text"
	classBool     = "true or false"
	classTime     = "a time"
	classDuration = "a duration"
	classBytes    = "bytes"
)

// Mismatch explains why the condition has the same result for every value of a variable, if that
// is because it compares values of different types. CEL treats such values as unequal instead of
// reporting an error. The result is empty if there is no such mistake.
func (c *OnValue) Mismatch(s *model.Schema, variable string) string {
	switch never, always := (typeChecker{s, variable}).constantResult(c.expr); {
	case never != "":
		return "can never hold: " + never
	case always != "":
		return "always holds: " + always
	}
	return ""
}

// typeChecker finds type mismatches in an expression, using the types in a schema.
type typeChecker struct {
	schema   *model.Schema
	variable string
}

// constantResult returns the type mismatch that makes an expression never true, or always true.
func (t typeChecker) constantResult(e ast.Expr) (never, always string) {
	if e.Kind() != ast.CallKind {
		return "", ""
	}
	both := func(a, b string) string {
		if b == "" {
			return ""
		}
		return a
	}
	switch operator, args := e.AsCall().FunctionName(), e.AsCall().Args(); operator {
	case operators.LogicalNot:
		always, never = t.constantResult(args[0])
	case operators.LogicalAnd, operators.LogicalOr:
		leftNever, leftAlways := t.constantResult(args[0])
		rightNever, rightAlways := t.constantResult(args[1])
		if operator == operators.LogicalAnd {
			return cmp.Or(leftNever, rightNever), both(leftAlways, rightAlways)
		}
		return both(leftNever, rightNever), cmp.Or(leftAlways, rightAlways)
	case operators.Equals, operators.Less, operators.LessEquals, operators.Greater, operators.GreaterEquals:
		never = t.incomparable(args[0], args[1])
	case operators.NotEquals:
		always = t.incomparable(args[0], args[1])
	case operators.In:
		if args[1].Kind() != ast.ListKind {
			break
		}
		for _, item := range args[1].AsList().Elements() {
			if never = t.typeMismatch(args[0], item); never == "" {
				break
			}
		}
	}
	return never, always
}

// incomparable is like typeMismatch, but allows a duration to be compared with a number literal,
// which counts as seconds.
func (t typeChecker) incomparable(a, b ast.Expr) string {
	if isNumber(a) {
		a, b = b, a
	}
	if _, class := t.classOf(a); class == classDuration && isNumber(b) {
		return ""
	}
	return t.typeMismatch(a, b)
}

// typeMismatch describes how the types of two operands differ. It returns "" if they are the same,
// or if one is unknown.
func (t typeChecker) typeMismatch(a, b ast.Expr) string {
	name, class := t.classOf(a)
	otherName, other := t.classOf(b)
	if class == "" || other == "" || class == other {
		return ""
	}
	if name == "" {
		name, class, other = otherName, other, class
	}
	return fmt.Sprintf("%s is %s, and is compared with %s", cmp.Or(name, "one side"), class, other)
}

// classOf returns the class of an operand, or "" if it is not known, and its name if it has one.
func (t typeChecker) classOf(e ast.Expr) (name, class string) {
	switch e.Kind() {
	case ast.LiteralKind:
		switch e.AsLiteral().(type) {
		case types.Int, types.Uint, types.Double:
			return "", classNumber
		case types.String:
			return "", classText
		case types.Bool:
			return "", classBool
		}
	case ast.IdentKind:
		if name := e.AsIdent(); name == "value" || name == "previous" {
			return name, t.classOfVariable(t.variable)
		}
	case ast.SelectKind:
		operand := e.AsSelect().Operand().AsIdent()
		member := e.AsSelect().FieldName()
		switch i := t.schema.SettingIndex(member); {
		case e.AsSelect().IsTestOnly():
		case operand == "vars":
			return "vars." + member, t.classOfVariable(member)
		case operand == "settings" && i >= 0:
			return "settings." + member, classOfType(t.schema.Settings[i].Type)
		}
	case ast.CallKind:
		return "", map[string]string{"duration": classDuration, "timestamp": classTime}[e.AsCall().FunctionName()]
	}
	return "", ""
}

func (t typeChecker) classOfVariable(name string) string {
	if i := t.schema.VariableIndex(name); i >= 0 {
		return classOfType(t.schema.Variables[i].Type)
	}
	return ""
}

// classOfType returns the class of a type's values after native has converted them.
func classOfType(t model.Type) string {
	switch t {
	case model.TypeNone:
		return ""
	case model.TypeBool:
		return classBool
	case model.TypeInt64, model.TypeFloat64:
		return classNumber
	case model.TypeTime:
		return classTime
	case model.TypeDuration:
		return classDuration
	case model.TypeBytes:
		return classBytes
	}
	return classText
}
