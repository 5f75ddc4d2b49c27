package condition

import (
	"slices"

	"banyan/model"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
)

// secondsFunction converts a duration to seconds, and leaves other values alone. Its name is not
// valid CEL, so users cannot call it.
const secondsFunction = "@seconds"

// compileInSeconds compiles an expression so that a duration counts in seconds where it is compared
// with a number literal. CEL cannot overload its operators, so macros wrap the other operand.
func compileInSeconds(env *cel.Env, text string) (cel.Program, error) {
	overload := cel.Overload("seconds_dyn", []*cel.Type{cel.DynType}, cel.DynType, cel.UnaryBinding(toSeconds))
	options := []cel.EnvOption{cel.Function(secondsFunction, overload)}
	for operator := range comparisons {
		options = append(options, cel.Macros(secondsMacro(operator)))
	}
	env, err := env.Extend(options...)
	if err != nil {
		return nil, err
	}

	checked, problems := env.Compile(text)
	if problems.Err() != nil {
		return nil, problems.Err()
	}
	return env.Program(checked, cel.EvalOptions(cel.OptOptimize), cel.CostLimit(maxCost))
}

func secondsMacro(operator string) cel.Macro {
	return cel.GlobalMacro(operator, 2, func(f cel.MacroExprFactory, _ ast.Expr, args []ast.Expr) (ast.Expr, *cel.Error) {
		switch left, right := args[0], args[1]; {
		case isNumber(right):
			return f.NewCall(operator, f.NewCall(secondsFunction, left), right), nil
		case isNumber(left):
			return f.NewCall(operator, left, f.NewCall(secondsFunction, right)), nil
		}
		return nil, nil
	})
}

func toSeconds(v ref.Val) ref.Val {
	if d, ok := v.(types.Duration); ok {
		return types.Double(d.Seconds())
	}
	return v
}

func isNumber(e ast.Expr) bool {
	switch e.AsLiteral().(type) {
	case types.Int, types.Uint, types.Double:
		return true
	}
	return false
}

// eval runs the expression. Only an input with a duration pays for the conversion to seconds.
func (c *OnValue) eval(in *Input) (result ref.Val, err error) {
	program := c.program
	if c.readsDuration(in) {
		if program, err = c.inSeconds(); err != nil {
			return nil, err
		}
	}
	result, _, err = program.Eval(valueActivation{in})
	return result, err
}

func (c *OnValue) readsDuration(in *Input) bool {
	among := func(names []string, values map[string]model.Value) bool {
		return slices.ContainsFunc(names, func(name string) bool { return values[name].Type() == model.TypeDuration })
	}
	return in.Value.Type() == model.TypeDuration || among(c.Vars, in.Vars) || among(c.Settings, in.Settings)
}
