package condition

import (
	"banyan/model"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
)

// severities holds a precomputed verdict for each severity. Most conditions test the severity
// first, which rejects most events.
type severities [model.SeverityCritical + 1]verdict

// MayHold reports whether the condition can be true for an event of this severity.
func (c *Condition) MayHold(severity model.Severity) bool {
	return c.bySeverity[min(severity, model.SeverityCritical)] != no
}

// onSeverity evaluates a comparison of severity with a constant for every severity.
func (q *fastCompiler) onSeverity(call ast.CallExpr) (all severities, ok bool) {
	arguments := call.Args()
	holds := comparisons[call.FunctionName()]
	if holds == nil || len(arguments) != 2 {
		return all, false
	}
	if arguments[0].Kind() != ast.IdentKind || arguments[0].AsIdent() != "severity" {
		return all, false
	}
	constant := q.constant(arguments[1])
	if constant == nil {
		return all, false
	}
	for severity := range all {
		all[severity] = holds(model.Int64(int64(severity)), constant)
	}
	return all, true
}

// severities returns the severities that an expression rules out. It is undecided for those where
// other attributes matter.
func (q *fastCompiler) severities(e ast.Expr) (all severities) {
	for severity := range all {
		all[severity] = undecided
	}
	if e.Kind() != ast.CallKind {
		return all
	}
	call := e.AsCall()
	if compared, ok := q.onSeverity(call); ok {
		return compared
	}
	name := call.FunctionName()
	if name != operators.LogicalAnd && name != operators.LogicalOr {
		return all
	}
	a := q.severities(call.Args()[0])
	b := q.severities(call.Args()[1])
	for severity := range all {
		bothFalse := a[severity] == no && b[severity] == no
		eitherFalse := a[severity] == no || b[severity] == no
		if bothFalse || name == operators.LogicalAnd && eitherFalse {
			all[severity] = no
		}
	}
	return all
}
