package syslog

import (
	"strings"
	"time"

	"banyan/internal/text/dialect"
	"banyan/model"
)

// parsedTime is a timestamp parsed from a message.
type parsedTime struct {
	at      model.Time // 0 if it could not be interpreted
	n       int        // its length in bytes; 0 if there is no time
	unclear bool       // its zone or its date could not be interpreted
}

// parseTime parses a timestamp at the start of a text. cisco means that it follows a sequence number
// or an origin, so that the zone can have any name that the operator chose.
//
//	Oct 11 22:14:15          RFC 3164; the day has one digit or two
//	Oct 11 2026 22:14:15     Cisco, with a year; also before the month, and after the time
//	*Mar  1 00:00:00.123 CET Cisco; * and . mean that the clock is not set or not synchronized
//	Sun Oct 11 22:14:15 2026
//	2026-10-11T22:14:15.123+02:00, and with a blank, a comma, or no zone
//	2026-1-5 22:14:15+08:00  Huawei
//	2026:10:11-22:14:15      Sophos UTM
//	10/11/2026:22:14:15 GMT  NetScaler, which also writes the day first
//	1563249630.774247467     seconds since 1970
func parseTime(text string, zone *time.Location, now time.Time, cisco bool) (r parsedTime) {
	if len(text) < 10 {
		return parsedTime{}
	}
	d := dateParser{text: text, cisco: cisco}
	switch numeric := text[0] >= '0' && text[0] <= '9' && text[4] != ' '; {
	case numeric && d.takeNumeric(now), !numeric && d.takeWorded():
		r = d.resolve(zone, now)
	case numeric:
		r.at, r.n = epochTime(text)
	}
	if r.n < len(text) && strings.IndexByte(" :\t", text[r.n]) < 0 {
		return parsedTime{}
	}
	return r
}

// dateParser holds a timestamp while it is being parsed. Its take methods consume text.
type dateParser struct {
	text                                   string
	n                                      int // bytes consumed
	year, month, day, hour, minute, second int
	nanosecond                             int
	yearFirst, cisco                       bool
	strict                                 bool // an RFC 5424 timestamp, which ends at a space

	zone      string // the time zone's name, if any
	offset    int    // seconds east of UTC, if numeric
	numeric   bool
	ambiguous bool // day and month can be swapped
}

// takeNumeric parses a date of three numbers, a time of day and a zone.
func (d *dateParser) takeNumeric(now time.Time) bool {
	first, _ := d.number(4)
	if d.n != 4 && d.n != 2 || strings.IndexByte("-/:", d.text[d.n]) < 0 {
		return false
	}
	between, yearFirst := d.text[d.n:d.n+1], d.n == 4
	d.n++
	second, a := d.number(2)
	b := d.skip(between)
	third, c := d.number(4)
	hasDate := a && b && c
	if !hasDate || !d.skip("Tt :-") || !d.takeClock() {
		return false
	}
	d.year, d.month, d.day = first, second, third
	if !yearFirst {
		// Messages are fresh, so only the last two days are candidates when both orders are valid.
		mdy := dialect.Date{Year: third, Month: first, Day: second}
		dmy := dialect.Date{Year: third, Month: second, Day: first}
		if !mdy.Valid() || dmy.Valid() && isRecent(dmy, now) {
			mdy, dmy = dmy, mdy
		}
		d.year = mdy.Year
		d.month = mdy.Month
		d.day = mdy.Day
		d.ambiguous = dmy.Valid() && dmy != mdy && !isRecent(mdy, now)
	}
	d.takeZone()
	validYear := d.year >= 1970 && d.year <= 2200
	validMonth := d.month >= 1 && d.month <= 12
	validDay := d.day >= 1 && d.day <= 31
	return validYear && validMonth && validDay
}

func isRecent(d dialect.Date, now time.Time) bool {
	return now.Sub(time.Date(d.Year, time.Month(d.Month), d.Day, 12, 0, 0, 0, time.UTC)).Abs() < 48*time.Hour
}

// skip consumes one of the given bytes.
func (d *dateParser) skip(candidates string) bool {
	if d.n >= len(d.text) || strings.IndexByte(candidates, d.text[d.n]) < 0 {
		return false
	}
	d.n++
	return true
}

// takeWorded parses a date whose month is a word, a time of day and a zone.
func (d *dateParser) takeWorded() bool {
	d.cisco = d.skip("*.") || d.cisco
	d.takeYear(0)
	d.yearFirst = d.year != 0
	if rest := d.text[d.n:]; dialect.IsWeekday(rest) && strings.HasPrefix(rest[3:], " ") {
		d.n += len("Sun ")
	}
	if d.month = dialect.Month(d.text[d.n:]); d.month == 0 {
		return false
	}
	d.n += 3
	if d.blanks() == 0 {
		return false
	}
	var ok bool
	d.day, ok = d.number(2)
	validDay := ok && d.day >= 1 && d.day <= 31
	if !validDay || d.blanks() == 0 {
		return false
	}
	d.takeYear(0)
	if !d.takeClock() {
		return false
	}
	if rest := d.text[d.n:]; len(rest) > 4 && rest[0] == ':' && rest[4] == ' ' { // H3C's milliseconds
		if milliseconds, ok := dialect.Digits(rest[1:4]); ok {
			d.nanosecond, d.n = milliseconds*1e6, d.n+4
		}
	}
	d.takeZone()
	before := d.n
	d.takeYear(1)
	if d.n > before && d.zone == "" && !d.numeric {
		d.takeZone()
	}
	return true
}

// takeYear parses a year followed by a space. before is 1 for a year after the time, which has a
// space before it; what follows that one is not consumed. A colon after it must be followed by a
// space, or it is part of an address like 2001:db8::7.
func (d *dateParser) takeYear(before int) {
	rest := d.text[d.n:]
	if d.year != 0 || len(rest) < before+5 {
		return
	}
	if before == 1 && rest[0] != ' ' {
		return
	}
	if after := rest[before+4:]; after[0] != ' ' && (before == 0 || !strings.HasPrefix(after, ": ")) {
		return
	}
	year, ok := dialect.Digits(rest[before : before+4])
	if !ok || year < 1970 || year > 2200 {
		return
	}
	d.year = year
	d.n += before + 4
	if before == 0 {
		d.blanks()
	}
}

// takeClock reads 22:14:15 with or without a fraction.
func (d *dateParser) takeClock() bool {
	var ok bool
	if d.hour, d.minute, d.second, ok = dialect.Clock(d.text[d.n:]); !ok {
		return false
	}
	d.n += 8
	nanosecond, n := dialect.Fraction(d.text[d.n:])
	d.nanosecond = nanosecond
	d.n += n
	return true
}

func yearFollows(text string) bool {
	if len(text) < 6 || text[0] != ' ' {
		return false
	}
	if text[5] != ' ' && !strings.HasPrefix(text[5:], ": ") {
		return false
	}
	_, ok := dialect.Digits(text[1:5])
	return ok
}

// instant returns the time, or 0 for an invalid date. Without a year it chooses the one closest to
// now, so that a December message received in January is from last year.
func (d *dateParser) instant(zone *time.Location, now time.Time) model.Time {
	if d.year != 0 {
		return d.inYear(d.year, zone)
	}
	year := now.In(zone).Year()
	if d.month == 2 && d.day == 29 {
		return d.leapDay(year, zone, now)
	}
	const nearlyHalf = 182 * 24 * time.Hour
	if at := d.inYear(year, zone); now.Sub(at.Std()).Abs() < nearlyHalf {
		return at
	}
	return d.nearest([]int{year - 1, year, year + 1}, zone, now)
}

// leapDay returns 29 February of the closest leap year.
func (d *dateParser) leapDay(year int, zone *time.Location, now time.Time) model.Time {
	var years []int
	for y := year - 8; y <= year+8; y++ {
		if y%4 == 0 && (y%100 != 0 || y%400 == 0) {
			years = append(years, y)
		}
	}
	return d.nearest(years, zone, now)
}

func (d *dateParser) nearest(years []int, zone *time.Location, now time.Time) model.Time {
	var best model.Time
	shortest := time.Duration(1<<63 - 1)
	for _, y := range years {
		at := d.inYear(y, zone)
		if distance := now.Sub(at.Std()).Abs(); distance < shortest {
			best, shortest = at, distance
		}
	}
	return best
}

// inYear returns the time in a given year, or 0 if that year has no such date.
func (d *dateParser) inYear(year int, zone *time.Location) model.Time {
	if !(dialect.Date{Year: year, Month: d.month, Day: d.day}).Valid() {
		return 0
	}
	return model.Time(time.Date(year, time.Month(d.month), d.day, d.hour, d.minute, d.second, d.nanosecond, zone).UnixNano())
}

func (d *dateParser) blanks() int {
	n := 0
	for d.n < len(d.text) && d.text[d.n] == ' ' {
		d.n++
		n++
	}
	return n
}

// number parses one to maxLength digits.
func (d *dateParser) number(maxLength int) (value int, ok bool) {
	for range maxLength {
		if d.n >= len(d.text) || d.text[d.n] < '0' || d.text[d.n] > '9' {
			break
		}
		value, ok = 10*value+int(d.text[d.n]-'0'), true
		d.n++
	}
	return value, ok
}
