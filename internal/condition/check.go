package condition

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"sync"

	"banyan/model"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
)

// ErrUndefined is wrapped by the error of an expression that is correct, but has no result for
// its present input: a window is not full yet, or a divisor is zero.
var ErrUndefined = errors.New("no result")

// Names that only the expansion of a window function can contain.
const (
	windowCall  = "@window"
	recentIdent = "@recent"
)

// ParseCheck is like ParseOnValue, for a device's check. A check may also use the window functions
// on recent samples, and abs, bitand, divide, floor and number.
func ParseCheck(text string) (*OnValue, error) { return parseOnValue(checkEnvironment, text, false) }

// ParseCheckMeasure is like ParseMeasure, with the additional functions of ParseCheck.
func ParseCheckMeasure(text string) (*OnValue, error) {
	return parseOnValue(checkEnvironment, text, true)
}

// checkEnvironment extends valueEnvironment with those functions. A window function is a macro that
// expands to a call of windowCall, with the window's parameters encoded as a JSON key.
var checkEnvironment = sync.OnceValues(func() (*cel.Env, error) {
	env, err := valueEnvironment()
	if err != nil {
		return nil, err
	}
	one := []*cel.Type{cel.DynType}
	two := []*cel.Type{cel.DynType, cel.DynType}
	options := []cel.EnvOption{
		cel.Variable(recentIdent, cel.DynType),
		cel.Function(windowCall, cel.Overload("window", two, cel.DynType, cel.BinaryBinding(func(of, key ref.Val) ref.Val {
			return of.(recentValue).recent.evaluate(key.Value().(string))
		}))),
		cel.Function("number", cel.Overload("number", one, cel.DoubleType, cel.UnaryBinding(func(v ref.Val) ref.Val {
			return arithmetic(v, v, func(x, _ float64) float64 { return x })
		}))),
		cel.Function("abs", cel.Overload("abs", one, cel.DoubleType, cel.UnaryBinding(func(v ref.Val) ref.Val {
			return arithmetic(v, v, func(x, _ float64) float64 { return math.Abs(x) })
		}))),
		cel.Function("floor", cel.Overload("floor", one, cel.DoubleType, cel.UnaryBinding(func(v ref.Val) ref.Val {
			return arithmetic(v, v, func(x, _ float64) float64 { return math.Floor(x) })
		}))),
		cel.Function("divide", cel.Overload("divide", two, cel.DoubleType, cel.BinaryBinding(func(a, b ref.Val) ref.Val {
			return arithmetic(a, b, func(x, y float64) float64 { return x / y })
		}))),
		cel.Function("bitand", cel.Overload("bitand", two, cel.DoubleType, cel.BinaryBinding(func(a, b ref.Val) ref.Val {
			return arithmetic(a, b, func(x, y float64) float64 {
				if min(x, y) < 0 || max(x, y) >= exactInteger {
					return math.NaN()
				}
				return float64(int64(x) & int64(y))
			})
		}))),
	}
	for _, name := range windowFunctions {
		options = append(options, cel.Macros(cel.GlobalVarArgMacro(name, func(f cel.MacroExprFactory, _ ast.Expr, args []ast.Expr) (ast.Expr, *cel.Error) {
			w, err := windowOf(name, args)
			if err != nil {
				return nil, f.NewError(f.NewIdent(name).ID(), name+": "+err.Error())
			}
			key, _ := json.Marshal(w) // its number is a literal, and so finite
			return f.NewCall(windowCall, f.NewIdent(recentIdent), f.NewLiteral(types.String(key))), nil
		})))
	}
	return env.Extend(options...)
})

// recentValue carries the samples through CEL to a window function.
type recentValue struct {
	ref.Val
	recent *Recent
}

func undefined(format string, args ...any) ref.Val {
	return types.WrapErr(fmt.Errorf("%w: %s", ErrUndefined, fmt.Sprintf(format, args...)))
}

// arithmetic applies an operation to two numbers, or texts that are numbers.
func arithmetic(a, b ref.Val, operation func(x, y float64) float64) ref.Val {
	x, y := floatOf(a.Value()), floatOf(b.Value())
	if math.IsNaN(x) || math.IsNaN(y) {
		return undefined("an operand is not a number")
	}
	if result := operation(x, y); !math.IsNaN(result) && !math.IsInf(result, 0) {
		return types.Double(result)
	}
	return undefined("an operand is out of range, such as a divisor of 0")
}

// floatOf converts a number or a numeric string to a float64. Anything else gives NaN.
func floatOf(v any) float64 {
	switch n := v.(type) {
	case int64:
		return float64(n)
	case uint64:
		return float64(n)
	case float64:
		return n
	case string:
		if f, err := strconv.ParseFloat(strings.TrimSpace(n), 64); err == nil && !math.IsInf(f, 0) {
			return f
		}
	}
	return math.NaN()
}

// Lacks reports whether a variable that was read has no value.
func (in *Input) Lacks() bool {
	for _, v := range in.Vars {
		if v.Type() == model.TypeNone {
			return true
		}
	}
	return false
}
