package opcua

import (
	"cmp"
	"errors"
	"math"
	"math/big"
	"strconv"

	"banyan/devices/internal/mapping"
	"banyan/devices/profiles"
	"banyan/model"
)

var errRounded = errors.New("the variable's type cannot hold the value exactly; a profile can read it with another type")

// widen converts a fraction by its shortest decimal, so that 21.3 is not shown as 21.299999237060547.
// A whole number in the range of int64 keeps all its digits.
func widen(v float32) float64 {
	if exact := float64(v); exact == math.Trunc(exact) && math.Abs(exact) < 1<<63 {
		return exact
	}
	f, _ := strconv.ParseFloat(strconv.FormatFloat(float64(v), 'g', -1, 32), 64)
	return f
}

func isScaled(p *profiles.Point) bool { return cmp.Or(p.Scale, 1) != 1 || p.Offset != 0 }

func scaled(p *profiles.Point, raw float64) float64 { return raw*cmp.Or(p.Scale, 1) + p.Offset }

// nearly reports whether two values of a point differ by no more than the rounding error of scaling.
func nearly(p *profiles.Point, a, b float64) bool {
	return a == b || isScaled(p) && math.Abs(a-b) <= 1e-14*max(math.Abs(a), math.Abs(p.Offset))
}

func fitsFloat(n *big.Int) bool {
	_, accuracy := n.Float64()
	return accuracy == big.Exact
}

// wouldRound reports whether the type of a point would change a raw number. A profile that scales to
// int64 asks for rounding, as with every driver.
func wouldRound(p *profiles.Point, raw float64) bool {
	return p.Type == model.TypeInt64 && !isScaled(p) && raw != math.Trunc(raw)
}

func convertFloat(p *profiles.Point, raw float64) (model.Value, model.Quality, error) {
	if wouldRound(p, raw) {
		return model.Value{}, mapping.Unreadable, errRounded
	}
	return p.Convert(raw)
}

func convertInteger(p *profiles.Point, raw *big.Int) (model.Value, model.Quality, error) {
	nearest, _ := raw.Float64()
	plain := !isScaled(p) && p.Values == nil
	switch {
	case plain && p.Type == model.TypeString:
		_, quality, err := p.Convert(nearest)
		return model.String(raw.String()), quality, err
	case plain && p.Type == model.TypeFloat64 && !fitsFloat(raw),
		plain && p.Type == model.TypeInt64 && !raw.IsInt64():
		return model.Value{}, mapping.Unreadable, errRounded
	case raw.IsInt64():
		return p.ConvertInt(raw.Int64())
	}
	return p.Convert(nearest)
}
