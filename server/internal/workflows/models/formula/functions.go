package formula

import (
	"math"
	"slices"
	"sync"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
)

var numbers = cel.ListType(cel.DoubleType)

var environment = sync.OnceValues(func() (*cel.Env, error) {
	options := []cel.EnvOption{cel.ParserRecursionLimit(50), cel.CrossTypeNumericComparisons(true)}
	for name, f := range map[string]func([]float64) float64{
		"sum": sum, "min": unlessEmpty(slices.Min), "max": unlessEmpty(slices.Max),
		"avg":   func(list []float64) float64 { return sum(list) / float64(len(list)) },
		"count": func(list []float64) float64 { return float64(len(list)) },
	} {
		options = append(options, cel.Function(name, cel.Overload(name+"_list", []*cel.Type{numbers}, cel.DoubleType,
			cel.UnaryBinding(func(v ref.Val) ref.Val { return types.Double(f(floats(v))) }))))
	}
	for name, f := range map[string]func(float64) float64{
		"abs": math.Abs, "round": math.Round, "floor": math.Floor, "sqrt": math.Sqrt, "ln": math.Log, "exp": math.Exp,
	} {
		options = append(options, cel.Function(name, cel.Overload(name+"_double", []*cel.Type{cel.DoubleType}, cel.DoubleType,
			cel.UnaryBinding(func(v ref.Val) ref.Val { return types.Double(f(float(v))) }))))
	}
	for name, f := range map[string]func(a, b float64) float64{"min": math.Min, "max": math.Max, "pow": math.Pow, "mod": math.Mod} {
		options = append(options, cel.Function(name, cel.Overload(name+"_double_double", []*cel.Type{cel.DoubleType, cel.DoubleType}, cel.DoubleType,
			cel.BinaryBinding(func(a, b ref.Val) ref.Val { return types.Double(f(float(a), float(b))) }))))
	}
	return cel.NewEnv(options...)
})

func sum(list []float64) (total float64) {
	for _, v := range list {
		total += v
	}
	return total
}

func unlessEmpty(f func([]float64) float64) func([]float64) float64 {
	return func(list []float64) float64 {
		if len(list) == 0 {
			return math.NaN()
		}
		return f(list)
	}
}

func float(v ref.Val) float64 {
	if number, is := v.(types.Double); is {
		return float64(number)
	}
	return math.NaN()
}

func floats(v ref.Val) []float64 {
	list, isNative := v.Value().([]float64)
	if items, isList := v.(traits.Lister); isList && !isNative {
		for it := items.Iterator(); it.HasNext() == types.True; {
			list = append(list, float(it.Next()))
		}
	}
	return list
}
