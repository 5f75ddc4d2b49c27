package cli

import (
	"math"
	"strconv"
	"strings"
	"time"

	"banyan/model"

	"google.golang.org/protobuf/types/known/structpb"
)

// significantDigits is the precision of a measurement on the screen. Digits before the decimal
// point are never dropped, so a meter reading keeps all of them.
const significantDigits = 6

// measureText is a measured value with its unit, rounded for reading. --json has the exact value.
func measureText(typ string, v *structpb.Value, unit string) string {
	known, _ := model.ParseType(typ)
	value, err := model.DecodeJSON(known, ValueJSON(typ, v))
	text := ValueText(typ, v)
	switch {
	case err != nil: // a value type added in a later version
	case value.IsNone():
		return text
	case known == model.TypeFloat64:
		text, unit = quantity(value.Float64(), unit)
	case known == model.TypeInt64 && isBytes(unit):
		text, unit = quantity(float64(value.Int64()), unit)
	case known == model.TypeDuration:
		text = model.Duration(roundDuration(value.Duration())).String()
	}
	if unit == "" {
		return text
	}
	return text + " " + unit
}

func isBytes(unit string) bool { return unit == "B" || unit == "B/s" }

// quantity rounds a number, and gives bytes a decimal prefix, as BytesText does.
func quantity(n float64, unit string) (text, scaled string) {
	if math.IsNaN(n) || math.IsInf(n, 0) {
		return model.Float64(n).String(), unit
	}
	if !isBytes(unit) || math.Abs(n) < 1000 {
		return roundNumber(n), unit
	}
	prefix := ""
	for _, next := range []string{"k", "M", "G", "T", "P", "E"} {
		if math.Abs(n) < 999.95 {
			break
		}
		n, prefix = n/1000, next
	}
	return strconv.FormatFloat(n, 'f', 1, 64), prefix + unit
}

func roundNumber(n float64) string {
	size := math.Abs(n)
	switch {
	case size == 0:
		return "0"
	case size < 1e-4 || size >= 1e15:
		return strconv.FormatFloat(n, 'g', significantDigits, 64)
	}
	decimals := max(significantDigits-1-int(math.Floor(math.Log10(size))), 0)
	text := strconv.FormatFloat(n, 'f', decimals, 64)
	if decimals > 0 {
		text = strings.TrimRight(strings.TrimRight(text, "0"), ".")
	}
	return text
}

// roundDuration keeps about four digits, and whole seconds from a minute up.
func roundDuration(d time.Duration) time.Duration {
	if d.Abs() >= time.Minute {
		return d.Round(time.Second)
	}
	step := time.Nanosecond
	for d.Abs() >= 10_000*step {
		step *= 10
	}
	return d.Round(step)
}

// Number formats an integer.
func Number(n int64) string { return strconv.FormatInt(n, 10) }

var bitRateUnits = []string{"bit/s", "kbit/s", "Mbit/s", "Gbit/s", "Tbit/s"}

// BitRate formats bits per second with a decimal prefix, or returns a dash for nil.
func BitRate(rate *float64) string {
	if rate == nil {
		return "-"
	}
	n, power := *rate, 0
	for ; n >= 999.5 && power < len(bitRateUnits)-1; power++ {
		n /= 1000
	}
	return ThreeDigits(n) + " " + bitRateUnits[power]
}

// ThreeDigits rounds a number to three significant digits.
func ThreeDigits(n float64) string {
	n, _ = strconv.ParseFloat(strconv.FormatFloat(n, 'g', 3, 64), 64) // it parses what it has written
	return strconv.FormatFloat(n, 'f', -1, 64)
}
