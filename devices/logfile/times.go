package logfile

import (
	"strconv"
	"strings"
	"time"

	"banyan/internal/text/charset"
	"banyan/internal/text/dialect"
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
	encoding       charset.Encoding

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

// number parses a text of digits, the first of which may be a space. It returns -1 for other text.
func number(text string) int {
	if n, ok := dialect.Digits(strings.TrimPrefix(text, " ")); ok || text == "" {
		return n
	}
	return -1
}

// rfc3164Time parses "Jan  2 15:04:05", which has 15 bytes and no year.
func (c *lineParser) rfc3164Time(text string) (model.Time, bool) {
	if len(text) != 15 || text[3] != ' ' || text[6] != ' ' {
		return 0, false
	}
	month, day := dialect.Month(text[:3]), number(text[4:6])
	hour, min, second, ok := dialect.Clock(text[7:])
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
	hour, min, second, ok := dialect.Clock(text[11:19])
	numericDate := year >= 0 && month >= 0 && day >= 0
	if !ok || !numericDate {
		return 0, false
	}
	nanoseconds, n := dialect.Fraction(text[19:])
	zone := text[19+n:]
	if len(zone) > 1 && zone[0] == ' ' {
		zone = zone[1:]
	}
	m := minute{year: year, month: month, day: day, hour: hour, minute: min}
	if zone == "" {
		return c.instant(m, second, nanoseconds, false)
	}
	ahead, ok := dialect.ParseOffset(zone)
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
