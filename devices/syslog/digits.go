package syslog

import (
	"banyan/model"
)

// epochTime parses Unix seconds from 2001 to 2255, with an optional fraction.
func epochTime(text string) (at model.Time, n int) {
	number, ok := digits(text[:10])
	seconds := int64(number)
	if !ok || seconds < 1e9 || seconds > 9e9 {
		return 0, 0
	}
	nanosecond, n := fraction(text[10:])
	return model.Time(seconds*1e9 + int64(nanosecond)), 10 + n
}

// clock parses 22:14:15. It allows a leap second.
func clock(text string) (hour, minute, second int, ok bool) {
	if len(text) < 8 || text[2] != ':' || text[5] != ':' {
		return 0, 0, 0, false
	}
	hour, a := digits(text[:2])
	minute, b := digits(text[3:5])
	second, c := digits(text[6:8])
	numeric := a && b && c
	inRange := hour < 24 && minute < 60 && second <= 60
	return hour, minute, second, numeric && inRange
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

func isAlphanumeric(c byte) bool { return c|0x20 >= 'a' && c|0x20 <= 'z' || isDigit(c) }

// fraction parses .123 or ,123, and ignores digits beyond nanoseconds.
func fraction(text string) (nanosecond, n int) {
	hasPoint := len(text) >= 2 && (text[0] == '.' || text[0] == ',')
	if !hasPoint || !isDigit(text[1]) {
		return 0, 0
	}
	unit := 100_000_000
	for n = 1; n < len(text) && isDigit(text[n]); n++ {
		nanosecond += unit * int(text[n]-'0')
		unit /= 10
	}
	return nanosecond, n
}

// digits parses a text that consists only of digits.
func digits(text string) (value int, ok bool) {
	for i := range len(text) {
		if text[i] < '0' || text[i] > '9' {
			return 0, false
		}
		value = 10*value + int(text[i]-'0')
	}
	return value, text != ""
}
