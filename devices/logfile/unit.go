package logfile

import (
	"bytes"
	"cmp"
	"regexp"
	"strings"
	"unicode/utf8"

	"banyan/internal/text/charset"
	"banyan/internal/text/dialect"
)

// flushMode says how to treat incomplete data at the end of a file.
type flushMode uint8

const (
	flushNothing   flushMode = iota // leave it, as it may still grow
	flushMultiline                  // a multi-line event is complete, as the file has been idle
	flushAll                        // an unterminated line is complete, as the file was rotated
)

// framing splits the bytes of one file into units. A unit is the line or lines of one event.
type framing struct {
	eventStart *regexp.Regexp // matches the first line of an event; nil if each line is one
	encoding   charset.Encoding
	newline    string // two bytes in UTF-16; empty in all other encodings
	containers bool   // lines that a container runtime has split are joined
}

// framing returns the framing of a file whose next bytes are data.
func (o *options) framing(p *file, data []byte) framing {
	f := framing{eventStart: o.eventStart, encoding: o.encoding}
	start := p.start
	if p.offset == 0 {
		start = data
	}
	for _, m := range byteOrderMarks {
		if bytes.HasPrefix(start, m.mark) {
			f.encoding, _ = charset.Named(m.encoding) // the name is valid
		}
	}
	switch f.encoding.Name() {
	case "utf-16le":
		f.newline = "\n\x00"
	case "utf-16be":
		f.newline = "\x00\n"
	default:
		f.containers = o.format == formatAuto
	}
	return f
}

// byteOrderMarks decide for a whole file, whose lines are decoded one by one.
var byteOrderMarks = []struct {
	mark     []byte
	encoding string
}{{[]byte("\uFEFF"), "utf-8"}, {[]byte("\xff\xfe"), "utf-16le"}, {[]byte("\xfe\xff"), "utf-16be"}}

// padding returns how many bytes to skip at an offset: the second half of a UTF-16 line end, and,
// between events, the NULs left by a writer that has not noticed a truncation.
func (f *framing) padding(data []byte, offset int64, between bool) (n int) {
	if f.newline == "" {
		for between && n < len(data) && data[n] == 0 {
			n++
		}
		return n
	}
	n = min(int(offset%2), len(data))
	for between && bytes.HasPrefix(data[n:], []byte{0, 0}) {
		n += 2
	}
	return n
}

// lineLength returns the length of the first line of data including its end, or 0 if it has no end.
func (f *framing) lineLength(data []byte) int {
	if f.newline == "" {
		return bytes.IndexByte(data, '\n') + 1
	}
	for i := 0; i+1 < len(data); i += 2 {
		if string(data[i:i+2]) == f.newline {
			return i + 2
		}
	}
	return 0
}

// lineEnd returns the length of the line end that data ends with, or 0 if there is none.
func (f *framing) lineEnd(data []byte) int {
	if end := cmp.Or(f.newline, "\n"); len(data) >= len(end) && string(data[len(data)-len(end):]) == end {
		return len(end)
	}
	return 0
}

// blank reports whether a line has nothing but a byte order mark and a carriage return.
func (f *framing) blank(text string) bool {
	if len(text) > 4 {
		return false
	}
	text, _ = charset.Decode(text, f.encoding)
	return strings.TrimSuffix(text, "\r") == ""
}

// starts reports whether a line begins an event. The pattern is matched against the decoded line,
// without colour codes and without a container runtime's header. A pattern that includes those
// works as well.
func (f *framing) starts(line []byte) bool {
	if f.eventStart == nil {
		return true
	}
	text, _ := charset.Decode(string(line[:len(line)-f.lineEnd(line)]), f.encoding)
	if f.containers {
		if w, is := parseContainerLine(text); is {
			at := f.eventStart.FindStringIndex(text)
			matchesWithHeader := at != nil && at[0] == 0 && at[1] > w.header
			return matchesWithHeader || f.eventStart.MatchString(dialect.Plain(w.content))
		}
	}
	plain := dialect.Plain(text)
	return f.eventStart.MatchString(plain) || len(plain) != len(text) && f.eventStart.MatchString(text)
}

// next returns the length of the next unit in data, including its line end, or 0 if it is
// incomplete. A unit longer than maxText is split; whole is false for every piece but the last.
func (f *framing) next(data []byte, p flushMode) (size int, whole bool) {
	var open openStreams
	limit := maxText + max(len(f.newline), 1)
	for lines := 0; ; {
		end := size + f.lineLength(data[size:min(len(data), limit)])
		flushesPartialLine := p == flushAll && len(data) > size
		continues := func() bool { return size == 0 || open.any() || !f.starts(data[size:]) }
		switch {
		case end > size: // a complete line
		case len(data) >= limit && size > 0:
			return size, !open.any() // adding the next line would make the event too long
		case len(data) >= limit:
			return f.cut(data), false
		case flushesPartialLine && continues():
			return len(data), true
		case p == flushAll, p == flushMultiline && !open.any():
			return size, size > 0
		default:
			return 0, false
		}
		if size > 0 && !open.any() && f.starts(data[size:end]) {
			return size, true
		}
		if f.containers {
			open.track(data[size:end])
		}
		size = end
		lines++
		if !open.any() && (f.eventStart == nil || lines >= maxLines) {
			return size, true
		}
	}
}

// cut returns where to split an overlong text without splitting a UTF-8 or UTF-16 character.
func (f *framing) cut(data []byte) int {
	if f.newline != "" {
		if high := data[maxText-2+strings.IndexByte(f.newline, 0)]; high&0xfc == 0xd8 {
			return maxText - 2 // cut before the UTF-16 surrogate pair, not inside it
		}
		return maxText
	}
	for at := maxText; at > maxText-utf8.UTFMax; at-- {
		if utf8.RuneStart(data[at]) {
			return at
		}
	}
	return maxText
}
