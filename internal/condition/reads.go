package condition

import (
	"regexp"
	"slices"
	"strings"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
)

// Reads reports whether the condition uses a variable, which is one of Names.
func (c *Condition) Reads(name string) bool { return c != nil && c.names[name] }

// Substrings returns strings that the message of every matching event must contain.
func (c *Condition) Substrings() []string {
	if c == nil {
		return nil
	}
	return c.substrings
}

// IgnoresDigits reports whether the condition's result stays the same when digits in the message
// are replaced by other digits.
func (c *Condition) IgnoresDigits() bool { return c == nil || c.anyDigits }

// ignoresDigits reports whether the message is only searched for constant strings without digits.
func (q *fastCompiler) ignoresDigits() bool {
	for _, e := range ast.MatchDescendants(ast.NavigateAST(q.ast), ast.KindMatcher(ast.IdentKind)) {
		if e.AsIdent() != "message" {
			continue
		}
		parent, found := e.Parent()
		if !found || parent.Kind() != ast.CallKind || !slices.Contains([]string{"contains", "startsWith", "endsWith"}, parent.AsCall().FunctionName()) {
			return false
		}
		// If the message is the argument rather than the target, this is no constant.
		if text, isText := q.constant(parent.AsCall().Args()[0]).(types.String); !isText || strings.ContainsAny(string(text), "0123456789") {
			return false
		}
	}
	return true
}

func namesIn(tree *ast.AST) map[string]bool {
	names := map[string]bool{}
	for _, e := range ast.MatchDescendants(ast.NavigateAST(tree), ast.KindMatcher(ast.IdentKind)) {
		names[e.AsIdent()] = true
	}
	return names
}

// substrings collects what the operands of a chain of && each require of the message.
func (q *fastCompiler) substrings(e ast.Expr) []string {
	if e.Kind() != ast.CallKind {
		return nil
	}
	call := e.AsCall()
	operands := call.Args()
	if call.FunctionName() == operators.LogicalAnd {
		return append(q.substrings(operands[0]), q.substrings(operands[1])...)
	}
	if call.IsMemberFunction() {
		operands = append([]ast.Expr{call.Target()}, operands...)
	}
	if len(operands) != 2 || nameOf(operands[0]) != "message" {
		return nil
	}
	constant, isText := q.constant(operands[1]).(types.String)
	if !isText {
		return nil
	}
	switch call.FunctionName() {
	case "contains", "startsWith", "endsWith", operators.Equals:
		return []string{string(constant)}
	case "matches":
		if pattern, err := regexp.Compile(string(constant)); err == nil {
			if prefix, _ := pattern.LiteralPrefix(); prefix != "" {
				return []string{prefix}
			}
		}
	}
	return nil
}
