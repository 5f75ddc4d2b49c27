// Package clip shortens text to a number of bytes without splitting a character. It does not choose
// limits, remove control characters or count the columns of a terminal.
package clip

import "strings"

// Prefix returns at most limit bytes from the beginning of a text. It drops bytes that are not UTF-8.
func Prefix(text string, limit int) string {
	return strings.ToValidUTF8(text[:min(len(text), limit)], "")
}

// Marked returns a text that fits unchanged. A longer one ends in mark, which counts towards the limit.
func Marked(text string, limit int, mark string) string {
	if len(text) <= limit {
		return text
	}
	return Prefix(text, max(0, limit-len(mark))) + mark
}
