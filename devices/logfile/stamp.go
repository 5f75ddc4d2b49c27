package logfile

import (
	"strconv"
	"strings"

	"banyan/internal/text/dialect"
	"banyan/model"
)

// timeMatch is a timestamp found in a line.
type timeMatch struct {
	at     model.Time // 0 if the timestamp has no date, or is ambiguous
	length int        // length in bytes; 0 if there is no timestamp
	weak   bool       // the digits might not be a timestamp
}

// findTime parses a timestamp at the start of a text, in any common form: a date in one of the usual
// orders, a time of day, a fraction and a zone.
func (c *lineParser) findTime(text string) timeMatch {
	if len(text) < 8 {
		return timeMatch{}
	}
	r := stampReader{text: text}
	if !r.date(c) {
		return c.findEpochOrClock(text)
	}
	following := r.at
	if r.at = following + strings.IndexFunc(text[following:], func(c rune) bool { return !strings.ContainsRune(" \tTt-:,", c) }); r.at <= following || !r.clock() {
		return timeMatch{}
	}
	if r.day.year == 0 && r.worded {
		r.trailingYear()
	}
	z := r.zone(c.zone)
	if r.day.year == 0 && r.worded && z != (zone{}) { // date(1) and Java put the year last
		r.trailingYear()
	}
	if r.at < len(text) && isWordByte(text[r.at]) {
		return timeMatch{}
	}
	weak := r.day.year == 0 && !r.worded || r.short
	if r.ambiguous {
		c.unknownTime = true
		return timeMatch{length: r.at}
	}
	if r.day.year == 0 {
		r.day.year = c.yearOf(r.day.month, r.day.day)
	}
	t, ok := c.instantIn(r.day, r.second, r.nanoseconds, z)
	if !ok {
		return timeMatch{}
	}
	return timeMatch{at: t, length: r.at, weak: weak}
}

// findEpochOrClock parses a Unix time, or a time of day without a date, which gives no instant.
func (c *lineParser) findEpochOrClock(text string) timeMatch {
	r := stampReader{text: text}
	if r.clock() && (r.at == len(text) || !isWordByte(text[r.at])) {
		return timeMatch{length: r.at, weak: true}
	}
	end := len(text) - len(strings.TrimLeft(text, "0123456789"))
	if end != 10 && end != 13 || text[0] == '0' {
		return timeMatch{}
	}
	_, decimals := dialect.Fraction(text[end:])
	end += decimals
	if end < len(text) && isWordByte(text[end]) {
		return timeMatch{}
	}
	n, _ := strconv.ParseFloat(strings.Replace(text[:end], ",", ".", 1), 64) // digits only
	t, ok := sinceEpoch(n)
	if !ok {
		return timeMatch{}
	}
	return timeMatch{at: t, length: end}
}

func isWordByte(c byte) bool {
	return c >= '0' && c <= '9' || c|0x20 >= 'a' && c|0x20 <= 'z' || c == '_'
}

// stampReader parses a timestamp from left to right.
type stampReader struct {
	text        string
	at          int
	day         minute
	second      int
	nanoseconds int
	worded      bool // the month is a word
	compact     bool // the date is digits only
	short       bool // the date has only six digits
	ambiguous   bool // day, month and year can be read in several orders
}

// digits consumes a number of minDigits to maxDigits digits.
func (r *stampReader) digits(minDigits, maxDigits int) (n int, ok bool) {
	start := r.at
	for r.at < len(r.text) && r.at-start <= maxDigits && r.text[r.at]-'0' <= 9 {
		r.at++
	}
	if length := r.at - start; length < minDigits || length > maxDigits {
		r.at = start
		return 0, false
	}
	return number(r.text[start:r.at]), true
}

// oneOf consumes and returns one of the given characters, or returns 0.
func (r *stampReader) oneOf(characters string) byte {
	if r.at >= len(r.text) || strings.IndexByte(characters, r.text[r.at]) < 0 {
		return 0
	}
	r.at++
	return r.text[r.at-1]
}

// month consumes the first three letters of a month's name.
func (r *stampReader) month() bool {
	if r.day.month = dialect.Month(r.text[r.at:]); r.day.month == 0 {
		return false
	}
	r.at += 3
	r.worded = true
	return true
}

func (r *stampReader) date(c *lineParser) (ok bool) {
	if first := r.text[0]; first > '9' || first < '0' {
		return r.wordedDate(c)
	}
	if n, is := r.digits(8, 8); is { // 20260110
		r.day.year = n / 10000
		r.day.month = n / 100 % 100
		r.day.day = n % 100
		r.compact = true
		return true
	}
	if n, is := r.digits(6, 6); is { // 260110
		r.day.year = 2000 + n/10000
		r.day.month = n / 100 % 100
		r.day.day = n % 100
		r.compact = true
		r.short = true
		return true
	}
	if r.day.year, ok = r.digits(4, 4); ok { // 2026-01-10
		separator := r.oneOf("-/.")
		var is [2]bool
		r.day.month, is[0] = r.digits(1, 2)
		again := r.oneOf("-/.")
		r.day.day, is[1] = r.digits(1, 2)
		sameSeparator := separator != 0 && again == separator
		return sameSeparator && is[0] && is[1]
	}
	return r.shortDate(c)
}

// shortDate parses a date that begins with one or two digits: 10.01.2026, 10-Jan-2026, 10 Jan 2026,
// 1/10/2026, 26/01/10, 01-10.
func (r *stampReader) shortDate(c *lineParser) bool {
	first, ok := r.digits(1, 2)
	separator := r.oneOf("-/. ")
	if !ok || separator == 0 {
		return false
	}
	if r.month() {
		r.day.day = first
		if r.oneOf("-/ ") == 0 {
			return false
		}
		r.day.year, ok = r.digits(4, 4)
		return ok
	}
	start := r.at
	second, ok := r.digits(1, 2)
	if !ok || separator == ' ' {
		return false
	}
	if again := r.oneOf("-/."); again == 0 && separator == '-' && r.at == start+2 {
		r.day.month, r.day.day = first, second
		return true
	} else if again != separator {
		return false
	}
	third, ok := r.digits(4, 4)
	if !ok {
		third, ok = r.digits(2, 2)
	}
	return ok && r.resolveOrder(c, first, second, third, separator)
}

// resolveOrder decides which number of a date is the day, the month and the year.
func (r *stampReader) resolveOrder(c *lineParser, first, second, third int, separator byte) bool {
	var ymd dialect.Date
	if third < 100 {
		ymd = dialect.Date{Year: 2000 + first, Month: second, Day: third}
		third = 2000 + third
	}
	dmy := dialect.Date{Year: third, Month: second, Day: first}
	mdy := dialect.Date{Year: third, Month: first, Day: second}
	var date dialect.Date
	switch {
	case c.order == "ymd" && ymd.Valid():
		date = ymd
	case c.order == "mdy":
		date = mdy
	case c.order == "dmy", separator == '.' && !ymd.Valid() && dmy.Valid():
		date = dmy
	case separator == '.' && dmy.Valid():
		date, _ = dialect.Choose(c.now, dmy, ymd)
	default:
		date, _ = dialect.Choose(c.now, dmy, mdy, ymd)
	}
	r.day.year = date.Year
	r.day.month = date.Month
	r.day.day = date.Day
	r.ambiguous = !date.Valid()
	return dmy.Valid() || mdy.Valid() || ymd.Valid()
}

// wordedDate parses "Sat Jan 10" and "Jan 10, 2026". The year may also follow the time of day.
func (r *stampReader) wordedDate(c *lineParser) (ok bool) {
	if !r.month() {
		if at := strings.IndexByte(r.text[:min(len(r.text), 5)], ' '); at < 3 || !dialect.IsWeekday(r.text) {
			return false
		} else if r.at = at + 1; r.at < len(r.text) && r.text[r.at]-'0' <= 9 {
			return r.shortDate(c) // Sat, 10 Jan 2026
		} else if !r.month() {
			return false
		}
	}
	if r.oneOf(" ") == 0 {
		return false
	}
	r.oneOf(" ")
	if r.day.day, ok = r.digits(1, 2); !ok {
		return false
	}
	before := r.at
	r.oneOf(",")
	r.oneOf(" ")
	year, hasYear := r.digits(4, 4)
	if !hasYear {
		r.at = before
	}
	r.day.year = year
	return true
}

// clock consumes 12:00:00 with an optional fraction, which some programs separate with a colon.
// After an all-digit date it also accepts 120000.
func (r *stampReader) clock() (ok bool) {
	if r.compact {
		if n, is := r.digits(6, 6); is {
			r.day.hour = n / 10000
			r.day.minute = n / 100 % 100
			r.second = n % 100
			return true
		}
	}
	var is [3]bool
	r.day.hour, is[0] = r.digits(1, 2)
	first := r.oneOf(":")
	r.day.minute, is[1] = r.digits(2, 2)
	second := r.oneOf(":")
	r.second, is[2] = r.digits(2, 2)
	allNumbers := is[0] && is[1] && is[2]
	if !allNumbers || first == 0 || second == 0 {
		return false
	}
	start := r.at
	if r.oneOf(".,:") != 0 {
		if _, ok := r.digits(1, 9); ok {
			r.nanoseconds, _ = dialect.Fraction("." + r.text[start+1:r.at])
		} else {
			r.at = start
		}
	}
	half := r.text[r.at:min(len(r.text), r.at+3)]
	twelveHour := strings.EqualFold(half, " AM") || strings.EqualFold(half, " PM")
	if twelveHour && r.day.hour <= 12 && r.wordEnds(r.at+3) {
		r.day.hour %= 12
		if half[1]|0x20 == 'p' {
			r.day.hour += 12
		}
		r.at += 3
	}
	return r.day.hour < 24 && r.day.minute < 60 && r.second <= 60
}

// trailingYear consumes a year that follows the time of day, if there is one.
func (r *stampReader) trailingYear() {
	start := r.at
	if r.oneOf(" ") != 0 {
		year, ok := r.digits(4, 4)
		endsWord := r.at == len(r.text) || !isWordByte(r.text[r.at])
		if ok && year >= 1970 && endsWord {
			r.day.year = year
			return
		}
	}
	r.at = start
}
