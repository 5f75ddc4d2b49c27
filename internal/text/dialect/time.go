package dialect

import (
	"math"
	"strconv"
	"strings"
	"time"

	"banyan/model"
)

// layouts are the accepted time formats besides RFC 3339, without their zone.
var layouts = [...]string{
	"2006-01-02T15:04:05", "2006-01-02 15:04:05", "2006/01/02 15:04:05", "2006-01-02T15:04", "2006-01-02 15:04", "20060102T150405",
	"Mon, 2 Jan 2006 15:04:05", "2 Jan 2006 15:04:05", "02/Jan/2006:15:04:05", time.DateOnly,
}

// ParseTime parses a text that is one unambiguous time: RFC 3339, its variants in ISO 8601 and SQL, RFC 1123,
// Apache's format or .NET's /Date(…)/. local is for a time that names no zone; if it is nil, that is refused.
func ParseTime(text string, local *time.Location) (model.Time, bool) {
	if at, err := model.ParseTime(text); err == nil {
		return at, true
	}
	if inner, ok := strings.CutPrefix(text, "/Date("); ok { // milliseconds in UTC, whatever offset follows
		n, err := strconv.ParseInt(inner[:max(strings.IndexAny(inner, "+-)"), 0)], 10, 64)
		return model.Time(n) * 1e6, err == nil && n < 9e12
	}

	text = strings.ToUpper(strings.TrimSpace(text))
	clock, offset, isZoned := cutZone(text)
	if isZoned {
		text, local = clock, time.UTC
	}
	for i := 0; local != nil && i < len(layouts); i++ {
		if t, err := time.ParseInLocation(layouts[i], text, local); err == nil && t.Year() > 1678 && t.Year() < 2262 {
			return model.TimeOf(t) - model.Time(offset)*1e9, true
		}
	}
	return 0, false
}

// cutZone removes the zone from the end of a time, and returns its offset in seconds east of UTC.
func cutZone(text string) (clock string, offset int, ok bool) {
	text, _, _ = strings.Cut(text, "[") // Java's +01:00[Europe/Berlin]
	name := text[strings.LastIndexByte(text, ' ')+1:]
	if IsZone(name) {
		text = strings.TrimSpace(strings.TrimSuffix(text, name))
	}
	if at := strings.LastIndexAny(text, "+-"); at >= len("20060102T1504") { // after the date's hyphens
		if offset, n := CutOffset(text[at:]); at+n == len(text) {
			return strings.TrimSpace(strings.TrimSuffix(strings.TrimSuffix(text[:at], "GMT"), "UTC")), offset, true
		}
	}
	if clock, ok := strings.CutSuffix(text, "Z"); ok {
		return strings.TrimSpace(clock), 0, true
	}
	offset, ok = Offset(name, 0, nil)
	return text, offset, ok
}

// UnixTime parses a number of seconds, milliseconds, microseconds or nanoseconds since 1970, whose unit
// follows from its size. It uses no float64, which would lose digits.
func UnixTime(text string) (model.Time, bool) {
	if strings.ContainsAny(text, "eE") {
		v, err := strconv.ParseFloat(text, 64)
		if err != nil || math.Abs(v) >= 1<<63 {
			return 0, false
		}
		text = strconv.FormatFloat(v, 'f', -1, 64)
	}
	before, after, _ := strings.Cut(text, ".")
	whole, err := strconv.ParseInt(before, 10, 64)
	if err != nil || strings.Trim(after, "0123456789") != "" {
		return 0, false
	}
	unit := int64(1)
	for _, limit := range []int64{1e17, 1e14, 1e11} {
		if whole < limit && whole > -limit {
			unit *= 1000
		}
	}
	if whole > math.MaxInt64/unit || whole < math.MinInt64/unit {
		return 0, false
	}
	part := int64(0)
	for scale, i := unit/10, 0; scale > 0 && i < len(after); scale, i = scale/10, i+1 {
		part += int64(after[i]-'0') * scale
	}
	if strings.HasPrefix(text, "-") {
		part = -part
	}
	return model.Time(whole*unit + part), true
}
