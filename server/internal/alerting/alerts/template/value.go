package template

import (
	"math"
	"slices"
	"strconv"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
)

// Text formats a value for display, rounded to hide floating-point noise.
func Text(v model.Value) string {
	switch f := v.Float64(); {
	case v.IsNone():
		return ""
	case v.Type() == model.TypeFloat64 && math.Abs(f) >= 1 && math.Abs(f) < 1e15:
		return strconv.FormatFloat(math.Round(f*1e4)/1e4, 'f', -1, 64)
	case v.Type() == model.TypeFloat64:
		return strconv.FormatFloat(f, 'g', 6, 64)
	}
	return lifecycle.Shorten(Opaque(v).String(), lifecycle.MaxValueBytes)
}

// Opaque hides where a reference points: its target may be hidden from a reader of the alert.
func Opaque(v model.Value) model.Value {
	isRef := func(c model.Column) bool { return c.Type == model.TypeRef }
	if v.Type() == model.TypeRef || v.Type() == model.TypeTable && slices.ContainsFunc(v.Table().Columns, isRef) {
		return model.RefOutside()
	}
	return v
}
