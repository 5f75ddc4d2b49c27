package template

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
)

// Text formats a value for display, rounded to hide floating-point noise.
func Text(v model.Value) string {
	switch f := v.Float64(); {
	case v.IsNone():
		return ""
	case v.Type() == model.TypeDuration:
		return rounded(v.Duration()).String()
	case v.Type() == model.TypeFloat64 && math.Abs(f) >= 1 && math.Abs(f) < 1e15:
		return strconv.FormatFloat(math.Round(f*1e4)/1e4, 'f', -1, 64)
	case v.Type() == model.TypeFloat64:
		return strconv.FormatFloat(f, 'g', 6, 64)
	}
	return lifecycle.Shorten(Opaque(v).String(), lifecycle.MaxValueBytes)
}

// plainTime rewrites a time from Text for a sentence. Any other text stays as it is.
func plainTime(text string) string {
	if !strings.HasSuffix(text, "Z") {
		return text
	}
	at, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return text
	}
	return at.Format("2006-01-02 15:04:05 UTC")
}

// rounded keeps four digits of a duration, and whole seconds of a long one.
func rounded(d time.Duration) time.Duration {
	step := time.Nanosecond
	for step < time.Second && d.Abs() >= 10_000*step {
		step *= 10
	}
	return d.Round(step)
}

// Quantity joins a value from Text and its unit. A large number gets a prefix, as in the console.
func Quantity(value, unit string) string {
	step, prefixes := 1000.0, []string{"k", "M", "G", "T", "P"}
	switch unit {
	case "":
		return value
	case "1/s":
		return value + "/s"
	case "bit/s", "W", "Wh", "Hz":
	case "B", "B/s":
		step, prefixes = 1024, []string{"Ki", "Mi", "Gi", "Ti", "Pi"}
	default:
		prefixes = nil
	}

	n, _ := strconv.ParseFloat(value, 64) // anything else stays as it is
	scaled := unit
	for _, prefix := range prefixes {
		if math.Abs(n) >= step {
			n /= step
			value, scaled = strconv.FormatFloat(math.Round(n*100)/100, 'f', -1, 64), prefix+unit
		}
	}
	return value + " " + scaled
}

// Opaque hides where a reference points: its target may be hidden from a reader of the alert.
func Opaque(v model.Value) model.Value {
	isRef := func(c model.Column) bool { return c.Type == model.TypeRef }
	if v.Type() == model.TypeRef || v.Type() == model.TypeTable && slices.ContainsFunc(v.Table().Columns, isRef) {
		return model.RefOutside()
	}
	return v
}
