package snmp

import (
	"math"
	"strconv"
	"strings"

	"banyan/internal/text/lazyregexp"
	"banyan/model"
)

// quantity matches a number with an optional unit, perhaps followed by the same value in another
// unit: "41 degree Celsius", "0,52 A", "41 C/105 F". It rejects other digits: "3 days 4 hours".
var quantity = lazyregexp.New(`^([+-]?(?:\d+[.,]?\d*|\.\d+)(?:[eE][+-]?\d+)?)\s*(?:([\pL%°℃℉][^\d(]*?)\s*(?:/\s*[+-]?\d.*|\(.*)?)?$`)

// grouped matches an ambiguous number such as 1,234, whose comma may separate thousands or decimals.
var grouped = lazyregexp.New(`^[+-]?[1-9]\d{0,2},\d{3}$`)

var fahrenheitUnit = lazyregexp.New(`(?i)^(?:℉|(?:°|deg(?:rees?|\.)?)?\s*f(?:ahrenheit)?)$`)

var unitPrefixes = map[string]int{"µ": -6, "u": -6, "m": -3, "k": 3, "K": 3, "M": 6, "G": 9, "T": 12}

// parseQuantity reads a number that an agent sends as text. If the text has the wanted unit with
// another SI prefix, or is in Fahrenheit where °C is wanted, the number is converted.
func parseQuantity(text, want string) (float64, bool) {
	parts := quantity.FindStringSubmatch(strings.TrimSpace(withoutControls(strings.TrimRight(text, "\x00"))))
	if parts == nil || grouped.MatchString(parts[1]) || strings.HasPrefix(parts[0], "0x") {
		return 0, false
	}
	n, err := strconv.ParseFloat(strings.Replace(parts[1], ",", ".", 1), 64)
	have := parts[2]
	switch {
	case err != nil:
		return 0, false
	case have == "" || want == "" || have == want:
		return n, true
	case want == "°C" && fahrenheitUnit.MatchString(have):
		return celsius(n), true
	}
	haveBase, haveExponent := splitPrefix(have)
	wantBase, wantExponent := splitPrefix(want)
	if !strings.EqualFold(haveBase, wantBase) {
		return n, true
	}
	if strings.EqualFold(haveBase, "B") {
		return 0, false // ambiguous unit: kB may be 1000 or 1024 bytes, and b may mean bit
	}
	return shift(n, haveExponent-wantExponent), true
}

func splitPrefix(unit string) (base string, exponent int) {
	for prefix, exponent := range unitPrefixes {
		if base, found := strings.CutPrefix(unit, prefix); found && base != "" {
			return base, exponent
		}
	}
	return unit, 0
}

// shift multiplies by a power of ten. Dividing keeps 230 with one decimal at exactly 23.
func shift(n float64, exponent int) float64 {
	if exponent < 0 {
		return n / math.Pow10(-exponent)
	}
	return n * math.Pow10(exponent)
}

func celsius(fahrenheit float64) float64 { return math.Round((fahrenheit-32)/1.8*100) / 100 }

// Constants of RFC 3433.
const (
	sensorOverflow = 1_000_000_000
	scaleUnits     = 9 // the value for "units" in EntitySensorDataScale, whose steps are factors of 1000
	scaleYotta     = 17
)

// sensor converts a value whose number of decimals and SI scale are in other columns of its row.
func (p *point) sensor(r reading, cells []reading, points []point) (model.Value, model.Quality) {
	quality := model.QualityGood
	whole := func(r reading) int64 {
		if r.form == broken || r.present() && !r.numeric() {
			quality = qualityFailed
		} else if !r.present() {
			quality = quality.Worse(qualityUnsupported)
		}
		n, _ := r.signed()
		return n
	}
	column := func(at int, otherwise int64) int64 {
		if at < 0 {
			return otherwise
		}
		other, _ := points[at].firstUseful(cells)
		return whole(other)
	}
	n := whole(r)
	decimals := column(p.decimals, 0)
	scale := column(p.siScale, scaleUnits)
	switch {
	case quality != model.QualityGood:
		return model.Value{}, quality
	case scale < 1 || scale > scaleYotta || decimals > 9:
		return model.Value{}, qualityFailed
	case p.limit > 0 && (n >= sensorOverflow || n <= -sensorOverflow):
		return model.Value{}, qualityUnsupported // the sensor has no such limit
	case p.siScale >= 0 && (n >= sensorOverflow || n <= -sensorOverflow):
		quality = qualityRange
	}
	// A negative precision counts significant digits and does not scale.
	v, judged, err := p.declared.Convert(shift(float64(n), int(3*(scale-scaleUnits)-max(decimals, 0))))
	if err != nil {
		return model.Value{}, qualityFailed
	}
	return v, judged.Worse(quality)
}
