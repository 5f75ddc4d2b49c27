// Package threshold reads thresholds that are typed with a unit, such as 500ms or 2 GiB. It does not
// store or evaluate them: a stored threshold is a plain number in the unit of its variable.
package threshold

import (
	"cmp"
	"strconv"
	"strings"
	"unicode"

	"banyan/internal/invalid"
	"banyan/internal/units"
	"banyan/model"
)

// UnitOf returns the unit of a variable's thresholds.
func UnitOf(v *model.Variable) string {
	if v.Type == model.TypeDuration {
		return "s"
	}
	return v.Unit
}

// HasUnit reports whether a text is a number that something else follows.
func HasUnit(text string) bool {
	_, unit := split(text)
	return unit != ""
}

// split returns no unit for a text that is a plain number, or does not begin with one.
func split(text string) (number float64, unit string) {
	text = strings.TrimSpace(text)
	if _, err := strconv.ParseFloat(text, 64); err == nil {
		return 0, ""
	}

	rest := strings.TrimLeft(text, "+-.0123456789")
	number, err := strconv.ParseFloat(strings.TrimSuffix(text, rest), 64)
	if err != nil || strings.HasPrefix(rest, ",") {
		return 0, ""
	}
	return number, strings.TrimLeftFunc(rest, unicode.IsSpace)
}

// Plain converts a text for which HasUnit holds. watched has the unit of each value that the setting
// applies to. A hysteresis is a difference, which matters for temperatures.
func Plain(setting, text string, watched []string) (string, error) {
	const hint = "give a plain number in the unit of the value, which is seconds for a duration"
	if len(watched) == 0 {
		return "", invalid.Setting(setting, hint, "%.40q cannot be converted, because it applies to no variable yet", text)
	}
	to := watched[0]
	for _, other := range watched {
		if other != to {
			return "", invalid.Setting(setting, hint, "%.40q cannot be converted, because the variables have the units %q and %q", text, to, other)
		}
	}

	number, from := split(text)
	d, err := model.ParseDuration(strings.Join(strings.Fields(text), ""))
	if err == nil && units.Compatible(to, "s") { // here m is minutes
		number = d.Seconds()
		from = "s"
	}
	number, fits := units.Convert(number, from, to)
	if !fits {
		return "", invalid.Setting(setting, hint, "%.40q cannot be converted to %s", text, cmp.Or(to, "a value without a unit"))
	}

	if setting == "hysteresis" {
		zero, _ := units.Convert(0, from, to)
		number -= zero
	}
	return strconv.FormatFloat(number, 'g', 14, 64), nil // further digits are rounding errors
}
