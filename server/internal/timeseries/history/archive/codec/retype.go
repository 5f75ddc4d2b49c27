package codec

import (
	"math"
	"slices"

	"banyan/model"
)

// OtherType returns the type to which a variable can change and still continue its series, or
// TypeNone.
func OtherType(t model.Type) model.Type {
	switch t {
	case model.TypeInt64:
		return model.TypeFloat64
	case model.TypeFloat64:
		return model.TypeInt64
	}
	return model.TypeNone
}

// Continues reports whether a series continues when its variable changes from one type to another.
func Continues(from, to model.Type) bool { return from == to || OtherType(from) == to }

// WithNumber returns the point with another value, in a series of integers or floats.
func (p Point) WithNumber(t model.Type, v float64) Point {
	whole := v == math.Trunc(v) && math.Abs(v) < 1<<63
	p.Float = t == model.TypeInt64 && !whole
	p.Bits = math.Float64bits(v)
	if t == model.TypeInt64 && whole {
		p.Bits = uint64(int64(v))
	}
	return p
}

// Retype converts points in place between a type and its OtherType, and returns them.
func Retype(points []Point, from, to model.Type) []Point {
	if from == to {
		return points
	}
	for i, p := range points {
		if p.HasValue() {
			points[i] = p.WithNumber(to, p.Number(from))
		}
	}
	return points
}

// Widen returns points in a type that can be encoded. If any has Float set, that is a copy as floats.
func Widen(t model.Type, points []Point) (model.Type, []Point) {
	if t != model.TypeInt64 || !slices.ContainsFunc(points, func(p Point) bool { return p.Float }) {
		return t, points
	}
	return model.TypeFloat64, Retype(slices.Clone(points), t, model.TypeFloat64)
}

// UnitRange gives a unit to the values in [From, Until), or until the next change of unit if Until
// is 0. Members of a cluster send it to each other.
type UnitRange struct {
	From, Until int64
	Unit        string
}

// Contains reports whether the range includes a time. A range with Until 0 has no end.
func (u UnitRange) Contains(at int64) bool { return at >= u.From && (u.Until == 0 || at < u.Until) }
