package syslog

import (
	"banyan/internal/text/dialect"
	"banyan/model"
)

// epochTime parses Unix seconds from 2001 to 2255, with an optional fraction.
func epochTime(text string) (at model.Time, n int) {
	number, ok := dialect.Digits(text[:10])
	seconds := int64(number)
	if !ok || seconds < 1e9 || seconds > 9e9 {
		return 0, 0
	}
	nanosecond, n := dialect.Fraction(text[10:])
	return model.Time(seconds*1e9 + int64(nanosecond)), 10 + n
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

func isAlphanumeric(c byte) bool { return c|0x20 >= 'a' && c|0x20 <= 'z' || isDigit(c) }
