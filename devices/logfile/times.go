package logfile

import (
	"strconv"
	"strings"
	"time"

	"banyan/model"
)

// lineParser holds the state that parsing lines and their timestamps needs. Each log format is one
// of its methods. It caches the last minute, which consecutive lines usually share.
type lineParser struct {
	zone *time.Location // for timestamps without a zone
	now  time.Time      // the file's modification time, from which missing years are inferred

	minutes [2]minute // cache of the last minute parsed, in UTC and in zone
	day     minute    // the last date without a year, and the year inferred for it

	order       string // the setting date_order
	unknownTime bool   // the current line has a time that could not be interpreted

	shipperFormats bool // the setting of that name

	lastLayout   string // the last layout, and whether it names a day
	layoutHasDay bool
}

// setModTime sets the modification time of the file whose lines follow.
func (c *lineParser) setModTime(t time.Time) { c.now, c.day = t, minute{} }

// minute is a calendar minute, with its start as a Unix time.
type minute struct {
	year, month, day, hour, minute int
	unix                           int64
}

// The years that model.Time covers completely.
const (
	firstYear = 1678
	lastYear  = 2261
)

// instant converts a calendar time to an instant. ok is false if the date or time is invalid.
func (c *lineParser) instant(m minute, second int, nanoseconds int, utc bool) (t model.Time, ok bool) {
	last, zone := &c.minutes[1], c.zone
	if utc {
		last, zone = &c.minutes[0], time.UTC
	}
	m.unix = last.unix
	if m != *last {
		validYear := m.year >= firstYear && m.year <= lastYear
		validDay := m.month >= 1 && m.month <= 12 && m.day >= 1
		validTime := m.hour <= 23 && m.minute <= 59
		if !validYear || !validDay || !validTime {
			return 0, false
		}
		std := time.Date(m.year, time.Month(m.month), m.day, m.hour, m.minute, 0, 0, zone)
		if std.Day() != m.day && std.Hour() == m.hour {
			return 0, false // such as 31 April; a changed hour means a daylight saving gap
		}
		m.unix = std.Unix()
		*last = m
	}
	if second > 60 {
		return 0, false
	}
	return model.Time((m.unix+int64(second))*1e9 + int64(nanoseconds)), true
}

func isLeapYear(year int) bool { return year%4 == 0 && (year%100 != 0 || year%400 == 0) }

// yearOf infers the year of a date: the latest in which it is not in the future, allowing a day for
// clock skew.
func (c *lineParser) yearOf(month, day int) int {
	if c.day.month == month && c.day.day == day {
		return c.day.year
	}
	latest := c.now.In(c.zone).AddDate(0, 0, 1)
	year := latest.Year()
	if month > int(latest.Month()) || month == int(latest.Month()) && day > latest.Day() {
		year--
	}
	for month == 2 && day == 29 && !isLeapYear(year) {
		year--
	}
	c.day = minute{year: year, month: month, day: day}
	return year
}

const months = "JanFebMarAprMayJunJulAugSepOctNovDec"

// monthOf returns the number of a month from its first three letters in English, or 0.
func monthOf(text string) int {
	if len(text) != 3 {
		return 0
	}
	for i := 0; i < len(months); i += 3 {
		if months[i:i+3] == text {
			return i/3 + 1
		}
	}
	return 0
}

// number parses a text of digits, the first of which may be a space. It returns -1 for other text.
func number(text string) int {
	n := 0
	for i := range len(text) {
		d := text[i] - '0'
		if d > 9 {
			if i == 0 && text[0] == ' ' && len(text) > 1 {
				continue
			}
			return -1
		}
		n = 10*n + int(d)
	}
	return n
}

// timeOfDay reads "15:04:05".
func timeOfDay(text string) (hour, minute, second int, ok bool) {
	if len(text) != 8 || text[2] != ':' || text[5] != ':' {
		return 0, 0, 0, false
	}
	hour = number(text[:2])
	minute = number(text[3:5])
	second = number(text[6:])
	return hour, minute, second, hour >= 0 && minute >= 0 && second >= 0
}

// fraction parses ".123456" or ",123", and returns the rest of the text.
func fraction(text string) (nanoseconds int, rest string) {
	hasPoint := len(text) >= 2 && (text[0] == '.' || text[0] == ',')
	if !hasPoint || text[1]-'0' > 9 {
		return 0, text
	}
	unit, i := 100_000_000, 1
	for ; i < len(text) && text[i]-'0' <= 9; i++ {
		nanoseconds += int(text[i]-'0') * unit
		unit /= 10
	}
	return nanoseconds, text[i:]
}

// offset parses a UTC offset, "Z", "+02:00", "+0200" or "+02", as seconds east of UTC.
func offset(text string) (seconds int, ok bool) {
	if text == "Z" || text == "z" {
		return 0, true
	}
	if len(text) == 6 && text[3] == ':' {
		text = text[:3] + text[4:]
	}
	validLength := len(text) == 3 || len(text) == 5
	if !validLength || text[0] != '+' && text[0] != '-' {
		return 0, false
	}
	hours, minutes := number(text[1:3]), number(text[3:])
	numeric := hours >= 0 && minutes >= 0
	if !numeric || hours > 23 || minutes > 59 {
		return 0, false
	}
	seconds = hours*3600 + minutes*60
	if text[0] == '-' {
		seconds = -seconds
	}
	return seconds, true
}

// rfc3164Time parses "Jan  2 15:04:05", which has 15 bytes and no year.
func (c *lineParser) rfc3164Time(text string) (model.Time, bool) {
	if len(text) != 15 || text[3] != ' ' || text[6] != ' ' {
		return 0, false
	}
	month, day := monthOf(text[:3]), number(text[4:6])
	hour, min, second, ok := timeOfDay(text[7:])
	if !ok || month == 0 || day < 1 {
		return 0, false
	}
	return c.instant(minute{year: c.yearOf(month, day), month: month, day: day, hour: hour, minute: min}, second, 0, false)
}

// iso parses RFC 3339 and common variants: a space for the T, a comma before the fraction, slashes in
// the date, or no zone.
func (c *lineParser) iso(text string) (model.Time, bool) {
	if len(text) < 19 {
		return 0, false
	}
	dateSeparated := text[4] == text[7] && (text[4] == '-' || text[4] == '/')
	timeSeparated := text[10] == 'T' || text[10] == ' ' || text[10] == 't'
	if !dateSeparated || !timeSeparated {
		return 0, false
	}
	year := number(text[:4])
	month := number(text[5:7])
	day := number(text[8:10])
	hour, min, second, ok := timeOfDay(text[11:19])
	numericDate := year >= 0 && month >= 0 && day >= 0
	if !ok || !numericDate {
		return 0, false
	}
	nanoseconds, zone := fraction(text[19:])
	if len(zone) > 1 && zone[0] == ' ' {
		zone = zone[1:]
	}
	m := minute{year: year, month: month, day: day, hour: hour, minute: min}
	if zone == "" {
		return c.instant(m, second, nanoseconds, false)
	}
	ahead, ok := offset(zone)
	if !ok {
		return 0, false
	}
	t, ok := c.instant(m, second, nanoseconds, true)
	return t - model.Time(ahead)*1e9, ok
}

// sinceEpoch converts a Unix time, and infers the unit from its magnitude: seconds, milliseconds,
// microseconds or nanoseconds.
func sinceEpoch(n float64) (model.Time, bool) {
	if n < 1e8 || n >= 1e20 { // below 1e8 is before 1973, too early for a log
		return 0, false
	}
	microseconds := 1e6
	for limit := 1e11; n >= limit; limit *= 1e3 {
		microseconds /= 1e3
	}
	if n*microseconds >= 9e15 { // after 2255: 20260115131001 is a date, not milliseconds
		return 0, false
	}
	return model.Time(n*microseconds+0.5) * 1000, true // a float64 is too coarse for nanoseconds
}

// parseTime parses a text that is only a time: ISO 8601, a Unix time, or any form that findTime knows.
func (c *lineParser) parseTime(text string) (model.Time, bool) {
	if t, ok := c.iso(text); ok {
		return t, true
	}
	if t, ok := c.rfc3164Time(text); ok {
		return t, true
	}
	if inner, is := strings.CutPrefix(text, "/Date("); is { // .NET: milliseconds in UTC, whatever offset follows
		text = inner[:max(strings.IndexAny(inner, "+-)"), 0)]
	}
	if text != "" && text[0]-'0' <= 9 {
		if n, err := strconv.ParseFloat(text, 64); err == nil {
			return sinceEpoch(n)
		}
	}
	f := c.findTime(text)
	return f.at, f.at != 0 && f.length == len(text)
}
