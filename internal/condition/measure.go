package condition

import (
	"fmt"
	"math"

	"banyan/model"

	"cel.dev/cel-go/common/types"
)

// ParseMeasure checks an expression about a value whose result is a number, a duration or null.
func ParseMeasure(text string) (*OnValue, error) { return parseOnValue(valueEnvironment, text, true) }

// Number evaluates an expression from ParseMeasure. A duration counts in seconds, and null is NaN.
func (c *OnValue) Number(in *Input) (float64, error) {
	result, err := c.eval(in)
	if err != nil {
		return math.NaN(), err
	}
	switch n := result.(type) {
	case types.Int:
		return float64(n), nil
	case types.Uint:
		return float64(n), nil
	case types.Double:
		return float64(n), nil
	case types.Duration:
		return n.Seconds(), nil
	case types.Null:
		return math.NaN(), nil
	}
	return math.NaN(), fmt.Errorf("the result is a %s, not a number", result.Type().TypeName())
}

// NumberOf returns a number, or a duration in seconds. Any other value gives NaN.
func NumberOf(v model.Value) float64 {
	switch v.Type() {
	case model.TypeInt64:
		return float64(v.Int64())
	case model.TypeFloat64:
		return v.Float64()
	case model.TypeDuration:
		return v.Duration().Seconds()
	}
	return math.NaN()
}
