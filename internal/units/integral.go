package units

import (
	"slices"
	"strings"
)

// Integral returns the unit of a rate that is added up over time, such as kWh for kW or l for l/min,
// and how much of it a rate of 1 gives in an hour. Any other unit is multiplied by hours.
func Integral(rate string) (unit string, perHour float64, isRate bool) {
	if slices.Contains([]string{"W", "VA", "var", "A"}, table()[rate].quantity) {
		return rate + "h", 1, true
	}

	amount, per, _ := strings.Cut(strings.Replace(rate, "bps", "bit/s", 1), "/")
	if perHour, ok := Convert(1, "h", per); ok {
		return amount, perHour, true
	}

	if rate == "" {
		return "", 1, false
	}
	return rate + "·h", 1, false
}
