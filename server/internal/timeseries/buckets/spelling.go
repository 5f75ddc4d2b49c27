package buckets

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// StoredLabel returns a label's name as a receiver stores it.
func StoredLabel(name string) string { return strings.ReplaceAll(StoredMetric(name), ":", "_") }

// StoredMetric returns a metric's name as a receiver stores it. ASCII punctuation other than a colon
// becomes an underscore, as does whatever is not visible.
func StoredMetric(name string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case unicode.IsLetter(r), unicode.IsDigit(r), r == ':':
		case r >= utf8.RuneSelf && r != utf8.RuneError && unicode.IsPrint(r):
		default:
			return '_'
		}
		return r
	}, name)
}
