package dialect

import "strings"

// Plain removes terminal escape sequences (ECMA-48): colours, cursor movements, titles and links.
// It also removes colours in the form that rsyslog writes into files, #033[31m. Text without any is
// returned as it is, without allocating.
func Plain(text string) string {
	if strings.IndexByte(text, 0x1b) < 0 && !strings.Contains(text, "#033[") {
		return text
	}
	var plain strings.Builder
	plain.Grow(len(text))
	for i := 0; i < len(text); {
		if n := sequenceLength(text[i:]); n > 0 {
			i += n
			continue
		}
		plain.WriteByte(text[i])
		i++
	}
	return plain.String()
}

// maxCommand bounds the search for the end of a title or link, which keeps Plain linear.
const maxCommand = 512

// sequenceLength returns the length of the complete escape sequence at the start of text, or 0.
func sequenceLength(text string) int {
	switch {
	case text[0] != 0x1b && text[0] != '#':
	case strings.HasPrefix(text, "\x1b["):
		return sequenceEnd(text, 2, ' ', '?')
	case strings.HasPrefix(text, "#033["):
		if n := sequenceEnd(text, 5, '0', ';'); n > 0 && (text[n-1] == 'm' || text[n-1] == 'K') {
			return n
		}
	case strings.HasPrefix(text, "\x1b]"):
		end := 2 + strings.IndexAny(text[2:min(len(text), maxCommand)], "\a\x1b")
		if end >= 2 && text[end] == '\a' {
			return end + 1
		} else if end >= 2 && strings.HasPrefix(text[end:], "\x1b\\") {
			return end + 2
		}
	case strings.HasPrefix(text, "\x1b(B"): // part of the reset that tput writes
		return 3
	}
	return 0
}

// sequenceEnd skips parameter bytes between low and high, and the final letter that must follow
// them. It returns the offset after that letter, or 0 if there is none.
func sequenceEnd(text string, at int, low, high byte) int {
	for at < len(text) && text[at] >= low && text[at] <= high {
		at++
	}
	if at < len(text) && text[at] >= '@' && text[at] <= '~' {
		return at + 1
	}
	return 0
}
