package condition

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"

	"banyan/model"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
)

// OnValue is a checked expression about the value of a variable. It is safe for concurrent use.
type OnValue struct {
	// Vars and Settings are the other variables and the settings of the same context that it reads.
	Vars, Settings []string
	// Previous and Clock report whether it reads the previous value and the current time.
	Previous, Clock bool
	// Windows are its calls of functions on recent samples. Only ParseCheck allows them.
	Windows []Window

	expr    ast.Expr
	program cel.Program
	numeric func(float64) bool // nil unless it only compares value with numbers

	inSeconds func() (cel.Program, error) // replaces program for an input with a duration
}

// Input is what an OnValue is evaluated on.
type Input struct {
	Value, Previous model.Value
	Path            model.Path
	Kind            string
	Device          bool
	Now             model.Time
	Vars, Settings  map[string]model.Value
	Recent          *Recent // set by Recent.Record
}

const valueHint = `write it like value > 80 or value != "ok"; it can name value, previous, path, kind, device, now, vars.NAME and settings.NAME`

var valueEnvironment = sync.OnceValues(func() (*cel.Env, error) {
	named := cel.MapType(cel.StringType, cel.DynType)
	return cel.NewEnv(
		cel.ParserRecursionLimit(maxDepth), cel.ParserExpressionSizeLimit(MaxBytes), cel.CrossTypeNumericComparisons(true),
		cel.Variable("value", cel.DynType), cel.Variable("previous", cel.DynType), cel.Variable("path", cel.StringType),
		cel.Variable("kind", cel.StringType), cel.Variable("device", cel.BoolType), cel.Variable("now", cel.TimestampType),
		cel.Variable("vars", named), cel.Variable("settings", named),
		cel.Function("below", cel.MemberOverload("string_below_string", []*cel.Type{cel.StringType, cel.StringType}, cel.BoolType, cel.BinaryBinding(below))),
	)
})

// ParseOnValue checks an expression about a value. An error names the position of the mistake.
func ParseOnValue(text string) (*OnValue, error) { return parseOnValue(valueEnvironment, text, false) }

func parseOnValue(environment func() (*cel.Env, error), text string, measure bool) (*OnValue, error) {
	wrong := func(format string, args ...any) error {
		return &model.Error{Kind: model.KindInvalid, Detail: fmt.Sprintf(format, args...), Remedy: valueHint}
	}
	if len(text) > MaxBytes {
		return nil, wrong("the condition has %d bytes; the limit is %d", len(text), MaxBytes)
	}
	env, err := environment()
	if err != nil {
		return nil, model.Errorf(model.KindInternal, "preparing conditions: %w", err)
	}
	checked, problems := env.Compile(text)
	if problems.Err() != nil {
		first := problems.Errors()[0]
		what, _, _ := strings.Cut(first.Message, " (in container")
		return nil, wrong("the condition is wrong in line %d at character %d: %s", first.Location.Line(), first.Location.Column()+1, what)
	}
	if err := checkPatterns(checked); err != nil {
		detail, _, _ := strings.Cut(err.Error(), " (write it like")
		return nil, wrong("%s", detail)
	}
	switch t := checked.OutputType(); {
	case t == cel.DynType:
	case !measure && t != cel.BoolType:
		return nil, wrong("the condition is a %s, and has to be true or false", t)
	case measure && !slices.Contains([]types.Kind{types.IntKind, types.UintKind, types.DoubleKind, types.DurationKind, types.NullTypeKind}, t.Kind()):
		return nil, wrong("the expression is a %s, and has to be a number", t)
	}
	c := &OnValue{numeric: numeric(checked.NativeRep().Expr()), expr: checked.NativeRep().Expr()}
	if c.program, err = env.Program(checked, cel.EvalOptions(cel.OptOptimize), cel.CostLimit(maxCost)); err != nil {
		return nil, wrong("%v", err)
	}
	c.inSeconds = sync.OnceValues(func() (cel.Program, error) { return compileInSeconds(env, text) })
	c.findWindows(checked.NativeRep())
	for _, e := range ast.MatchDescendants(ast.NavigateAST(checked.NativeRep()), ast.KindMatcher(ast.IdentKind)) {
		switch name := e.AsIdent(); name {
		case "previous":
			c.Previous = true
		case "now":
			c.Clock = true
		case "vars", "settings":
			member, list := memberOf(e), &c.Vars
			if member == "" {
				return nil, wrong("%s must be followed by a name, as in %s.limit", name, name)
			}
			if name == "settings" {
				list = &c.Settings
			}
			if !slices.Contains(*list, member) {
				*list = append(*list, member)
			}
		}
	}
	return c, nil
}

// memberOf returns the name in map.name or map["name"].
func memberOf(ident ast.NavigableExpr) string {
	parent, found := ident.Parent()
	switch {
	case found && parent.Kind() == ast.SelectKind:
		return parent.AsSelect().FieldName()
	case found && parent.Kind() == ast.CallKind && parent.AsCall().FunctionName() == operators.Index:
		if key := parent.AsCall().Args()[1]; key.Kind() == ast.LiteralKind {
			name, _ := key.AsLiteral().Value().(string)
			return name
		}
	}
	return ""
}

// exactInteger is the bound below which every integer is exact as a float64.
const exactInteger = 1 << 53

// numeric compiles comparisons of value with numbers, joined by && and ||, to plain Go. These are
// most conditions, and this is about 50 times faster than CEL. Anything else gives nil.
func numeric(e ast.Expr) func(float64) bool {
	if e.Kind() != ast.CallKind || len(e.AsCall().Args()) != 2 {
		return nil
	}
	operator := e.AsCall().FunctionName()
	left := e.AsCall().Args()[0]
	right := e.AsCall().Args()[1]
	if operator == operators.LogicalAnd || operator == operators.LogicalOr {
		a, b := numeric(left), numeric(right)
		switch {
		case a == nil || b == nil:
			return nil
		case operator == operators.LogicalAnd:
			return func(v float64) bool { return a(v) && b(v) }
		}
		return func(v float64) bool { return a(v) || b(v) }
	}
	if left.Kind() != ast.IdentKind || left.AsIdent() != "value" || right.Kind() != ast.LiteralKind {
		return nil
	}
	limit := math.NaN()
	switch n := right.AsLiteral().(type) {
	case types.Int:
		limit = float64(n)
	case types.Double:
		limit = float64(n)
	}
	if !(math.Abs(limit) < exactInteger) {
		return nil
	}
	return map[string]func(float64) bool{
		operators.Greater: func(v float64) bool { return v > limit }, operators.GreaterEquals: func(v float64) bool { return v >= limit },
		operators.Less: func(v float64) bool { return v < limit }, operators.LessEquals: func(v float64) bool { return v <= limit },
		operators.Equals: func(v float64) bool { return v == limit }, operators.NotEquals: func(v float64) bool { return v != limit },
	}[operator]
}

// Quick is a fast path that evaluates the condition on the value alone. If decided is false, the
// caller must use Holds.
func (c *OnValue) Quick(v model.Value) (holds, decided bool) {
	number := NumberOf(v)
	if c.numeric == nil || !(math.Abs(number) < exactInteger) {
		return false, false
	}
	return c.numeric(number), true
}

// Holds evaluates the condition. It fails if the input does not fit, as when text is compared with
// a number. A duration that is compared with a number literal counts in seconds.
func (c *OnValue) Holds(in *Input) (bool, error) {
	result, err := c.eval(in)
	if err != nil {
		return false, err
	}
	holds, isBool := result.(types.Bool)
	if !isBool {
		return false, fmt.Errorf("the result is a %s, not true or false", result.Type().TypeName())
	}
	return bool(holds), nil
}

type valueActivation struct{ in *Input }

// Parent is nil: there is no enclosing scope.
func (valueActivation) Parent() cel.Activation { return nil }

// ResolveName returns a part of the input.
func (a valueActivation) ResolveName(name string) (any, bool) {
	switch name {
	case "value":
		return native(a.in.Value), true
	case "previous":
		return native(a.in.Previous), true
	case "path":
		return a.in.Path.String(), true
	case "kind":
		return a.in.Kind, true
	case "device":
		return a.in.Device, true
	case "now":
		return a.in.Now.Std(), true
	case recentIdent:
		return recentValue{types.NullValue, a.in.Recent}, true
	case "vars":
		return natives(a.in.Vars), true
	case "settings":
		return natives(a.in.Settings), true
	}
	return nil, false
}

func natives(values map[string]model.Value) map[string]any {
	out := make(map[string]any, len(values))
	for name, v := range values {
		out[name] = native(v)
	}
	return out
}
