package dialect

import "strings"

// Digits parses a text that consists only of digits.
func Digits(text string) (value int, ok bool) {
	for i := range len(text) {
		if text[i]-'0' > 9 {
			return 0, false
		}
		value = 10*value + int(text[i]-'0')
	}
	return value, text != ""
}

// Clock parses the 8 bytes of 22:14:15 at the start of a text. It allows a leap second, and a space for the first digit.
func Clock(text string) (hour, minute, second int, ok bool) {
	if len(text) < 8 || text[2] != ':' || text[5] != ':' {
		return 0, 0, 0, false
	}
	hour, a := Digits(strings.TrimPrefix(text[:2], " "))
	minute, b := Digits(text[3:5])
	second, c := Digits(text[6:8])
	numeric := a && b && c
	inRange := hour < 24 && minute < 60 && second <= 60
	return hour, minute, second, numeric && inRange
}

// Fraction parses .123 or ,123 at the start of a text, and ignores digits beyond nanoseconds. n is its length.
func Fraction(text string) (nanoseconds, n int) {
	hasPoint := len(text) >= 2 && (text[0] == '.' || text[0] == ',')
	if !hasPoint || text[1]-'0' > 9 {
		return 0, 0
	}
	unit := 100_000_000
	for n = 1; n < len(text) && text[n]-'0' <= 9; n++ {
		nanoseconds += unit * int(text[n]-'0')
		unit /= 10
	}
	return nanoseconds, n
}

// Month returns the number of the month with whose first three English letters a text begins, in any case, or 0.
func Month(text string) int {
	const months = "janfebmaraprmayjunjulaugsepoctnovdec"
	for i := 0; i < len(months) && len(text) >= 3; i += 3 {
		if text[0]|0x20 == months[i] && text[1]|0x20 == months[i+1] && text[2]|0x20 == months[i+2] {
			return i/3 + 1
		}
	}
	return 0
}

// IsWeekday reports whether a text begins with the first three letters of a weekday, like Sun.
func IsWeekday(text string) bool {
	switch text[:min(len(text), 3)] {
	case "Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun":
		return true
	}
	return false
}
