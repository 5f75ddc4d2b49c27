package profiles

import (
	"maps"
	"math"
	"math/big"
	"slices"
	"strconv"

	"banyan/model"
)

// Convert turns a raw number into the point's value, applying scale, offset, value names and type.
// The quality is uncertain/out-of-range outside Min and Max, and for NaN and infinities. An error
// means that the point's type cannot represent the number.
func (p *Point) Convert(raw float64) (model.Value, model.Quality, error) {
	if p.Values != nil && p.Type == model.TypeString {
		if raw != math.Trunc(raw) || raw < -1<<63 || raw >= 1<<63 {
			return model.String(strconv.FormatFloat(raw, 'g', -1, 64)), outOfRange, nil
		}
		return model.String(p.nameOf(int64(raw))), model.QualityGood, nil
	}
	scaled := p.scaled(raw) + p.Offset
	quality := p.qualityOf(scaled)
	switch p.Type {
	case model.TypeFloat64:
		return model.Float64(scaled), quality, nil
	case model.TypeInt64:
		rounded := math.Round(scaled)
		if !(rounded >= -1<<63 && rounded < 1<<63) {
			return model.Value{}, quality, model.Errorf(model.KindInvalid, "%v does not fit an int64", scaled)
		}
		return model.Int64(int64(rounded)), quality, nil
	case model.TypeBool:
		if math.IsNaN(scaled) {
			return model.Value{}, quality, model.Errorf(model.KindInvalid, "NaN is neither true nor false")
		}
		return model.Bool(scaled != 0), model.QualityGood, nil
	case model.TypeString:
		return model.String(strconv.FormatFloat(scaled, 'g', -1, 64)), quality, nil
	case model.TypeDuration:
		nanoseconds := scaled * 1e9
		if !(nanoseconds >= -1<<63 && nanoseconds < 1<<63) {
			return model.Value{}, quality, model.Errorf(model.KindInvalid, "%v seconds do not fit a duration", scaled)
		}
		return model.Scalar(model.TypeDuration, uint64(int64(nanoseconds))), quality, nil
	}
	return model.Value{}, quality, model.Errorf(model.KindInvalid, "a number cannot be converted to %s", p.Type)
}

// ConvertInt is like Convert, for an integer. For int64 points it is exact even beyond 2^53.
func (p *Point) ConvertInt(raw int64) (model.Value, model.Quality, error) {
	if p.Type == model.TypeInt64 && p.scale() == 1 && p.Offset == 0 {
		return model.Int64(raw), p.qualityOf(float64(raw)), nil
	}
	if p.Values != nil && p.Type == model.TypeString {
		return model.String(p.nameOf(raw)), model.QualityGood, nil
	}
	if p.Type == model.TypeInt64 && (beyondFloat(float64(raw)) || beyondFloat(p.scaled(float64(raw))+p.Offset)) {
		exact := new(big.Rat).SetInt64(raw)
		whole, err := rounded(exact.Add(exact.Mul(exact, decimal(p.scale())), decimal(p.Offset)))
		return model.Int64(whole), p.qualityOf(float64(whole)), err
	}
	return p.Convert(float64(raw))
}

// RawInt is like Raw, for a device that takes integers. For int64 and named values it is exact even
// beyond 2^53.
func (p *Point) RawInt(v model.Value) (int64, error) {
	if v.Type() == model.TypeString {
		return p.rawOf(v.Text())
	}
	raw, err := p.Raw(v)
	switch {
	case err != nil:
		return 0, err
	case v.Type() == model.TypeInt64:
		exact := new(big.Rat).SetInt64(v.Int64())
		return rounded(exact.Quo(exact.Sub(exact, decimal(p.Offset)), decimal(p.scale())))
	case math.IsInf(raw, 0):
		return 0, model.Errorf(model.KindInvalid, "%v is too large", v)
	}
	return rounded(new(big.Rat).SetFloat64(raw))
}

// beyondFloat reports whether v is so large that a float64 cannot represent every integer near it.
func beyondFloat(v float64) bool { return math.Abs(v) >= 1<<53 }

// decimal returns a finite number as the profile's author wrote it: 0.1 is exactly one tenth.
func decimal(v float64) *big.Rat {
	r, _ := new(big.Rat).SetString(strconv.FormatFloat(v, 'g', -1, 64))
	return r
}

// rounded returns the nearest integer, with halves rounded away from zero.
func rounded(r *big.Rat) (int64, error) {
	text := r.FloatString(0)
	whole, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0, model.Errorf(model.KindInvalid, "%.40s does not fit an int64", text)
	}
	return whole, nil
}

// Raw is the inverse of Convert, for a value to be written. It rejects values outside Min and Max,
// and unknown value names.
func (p *Point) Raw(v model.Value) (float64, error) {
	var number float64
	switch v.Type() {
	case model.TypeFloat64:
		number = v.Float64()
	case model.TypeInt64:
		number = float64(v.Int64())
	case model.TypeBool:
		if v.Bool() {
			number = 1
		}
	case model.TypeDuration:
		number = v.Duration().Seconds()
	case model.TypeString:
		raw, err := p.rawOf(v.Text())
		return float64(raw), err
	default:
		return 0, model.Errorf(model.KindInvalid, "a %s cannot be written as a number", v.Type())
	}
	if math.IsNaN(number) || p.qualityOf(number) != model.QualityGood {
		return 0, model.Errorf(model.KindInvalid, "%v is outside of %s", number, p.limits())
	}
	raw := p.unscaled(number - p.Offset)
	if whole := math.Round(raw); raw != number && math.Abs(raw-whole) <= 1e-14*math.Abs(whole) {
		return whole, nil // 4.35 at a scale of 0.01 is 435, not 434.99999999999994
	}
	return raw, nil
}

func (p *Point) scale() float64 {
	if p.Scale == 0 {
		return 1
	}
	return p.Scale
}

// divisor returns the integer whose reciprocal is Scale, or 0. Dividing avoids rounding noise: 2301
// / 10 is 230.1, but 2301 * 0.1 is 230.10000000000002.
func (p *Point) divisor() float64 {
	inverse := 1 / p.scale()
	if whole := math.Round(inverse); whole > 1 && math.Abs(inverse-whole) < 1e-9*whole {
		return whole
	}
	return 0
}

func (p *Point) scaled(raw float64) float64 {
	if d := p.divisor(); d != 0 {
		return raw / d
	}
	return raw * p.scale()
}

func (p *Point) unscaled(v float64) float64 {
	if d := p.divisor(); d != 0 {
		return v * d
	}
	return v / p.scale()
}

var outOfRange = model.Quality{Level: model.Uncertain, Reason: model.ReasonRange}

func (p *Point) qualityOf(v float64) model.Quality {
	finite := !math.IsNaN(v) && !math.IsInf(v, 0)
	tooLow := p.Min != nil && v < *p.Min
	tooHigh := p.Max != nil && v > *p.Max
	if !finite || tooLow || tooHigh {
		return outOfRange
	}
	return model.QualityGood
}

func (p *Point) limits() string {
	text := func(limit *float64, none string) string {
		if limit == nil {
			return none
		}
		return strconv.FormatFloat(*limit, 'g', -1, 64)
	}
	return text(p.Min, "-∞") + " to " + text(p.Max, "∞")
}

// nameOf returns the name of a raw number, or its digits if it has none.
func (p *Point) nameOf(raw int64) string {
	if name, known := p.Values[raw]; known {
		return name
	}
	return strconv.FormatInt(raw, 10)
}

func (p *Point) rawOf(name string) (int64, error) {
	for _, raw := range slices.Sorted(maps.Keys(p.Values)) { // if two numbers share a name, use the lower
		if p.Values[raw] == name {
			return raw, nil
		}
	}
	if p.Values == nil {
		return 0, model.Errorf(model.KindInvalid, "text cannot be written as a number")
	}
	return 0, model.Errorf(model.KindInvalid, "%.80q is none of the values: %s", name, p.names())
}
