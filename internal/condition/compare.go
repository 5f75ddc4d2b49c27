package condition

import (
	"cmp"

	"banyan/model"

	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
)

// comparisons holds the operators that compare a value with a constant. Operands that are not of
// the same simple type fall back to CEL's rules.
var comparisons = map[string]func(model.Value, ref.Val) verdict{
	operators.Equals: equal,
	operators.NotEquals: func(v model.Value, constant ref.Val) verdict {
		return 1 - equal(v, constant)
	},
	operators.Less:          ordered(func(order int) bool { return order < 0 }),
	operators.LessEquals:    ordered(func(order int) bool { return order <= 0 }),
	operators.Greater:       ordered(func(order int) bool { return order > 0 }),
	operators.GreaterEquals: ordered(func(order int) bool { return order >= 0 }),
}

func equal(v model.Value, constant ref.Val) verdict {
	switch c := constant.(type) {
	case types.String:
		if v.Type() == model.TypeString {
			return verdictOf(truncate(v.Text()) == string(c))
		}
	case types.Int:
		if v.Type() == model.TypeInt64 {
			return verdictOf(v.Int64() == int64(c))
		}
	}
	return verdictOf(types.Equal(types.DefaultTypeAdapter.NativeToValue(native(v)), constant) == types.True)
}

func ordered(holds func(int) bool) func(model.Value, ref.Val) verdict {
	return func(v model.Value, constant ref.Val) verdict {
		if c, ok := constant.(types.Int); ok && v.Type() == model.TypeInt64 {
			return verdictOf(holds(cmp.Compare(v.Int64(), int64(c))))
		}
		value, ok := types.DefaultTypeAdapter.NativeToValue(native(v)).(traits.Comparer)
		if !ok {
			return undecided
		}
		order, ok := value.Compare(constant).(types.Int)
		if !ok {
			return undecided
		}
		return verdictOf(holds(int(order)))
	}
}
