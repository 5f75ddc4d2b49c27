package model

import (
	"strconv"
	"strings"
	"time"
)

// ParseBool reads the booleans of YAML in any case: true, yes and on, or false, no and off.
func ParseBool(text string) (value, ok bool) {
	switch strings.ToLower(text) {
	case "true", "yes", "on":
		return true, true
	case "false", "no", "off":
		return false, true
	}
	return false, false
}

// ParseDuration is time.ParseDuration with two more units at the front: w for 7 days and d for 24
// hours, as in 90d, 1.5d or 1w2d12h.
func ParseDuration(text string) (time.Duration, error) {
	if d, err := time.ParseDuration(text); err == nil {
		return d, nil
	}
	rest := strings.TrimLeft(text, "+-")
	hours := text[:len(text)-len(rest)]
	for _, unit := range [...]struct {
		name  string
		hours float64
	}{{"w", 7 * 24}, {"d", 24}} {
		number, after, found := strings.Cut(rest, unit.name)
		n, err := strconv.ParseFloat(number, 64)
		if found && err == nil && strings.Trim(number, "0123456789.") == "" {
			hours = hours + strconv.FormatFloat(n*unit.hours, 'f', -1, 64) + "h"
			rest = after
		}
	}
	d, err := time.ParseDuration(hours + rest)
	if err != nil {
		return 0, invalidf("%s is not a duration like 90s, 1h30m or 7d", quoted(text))
	}
	return d.Round(time.Microsecond), nil // 0.1d is not exact in binary
}
