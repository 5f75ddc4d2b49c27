package ingest

import (
	"strings"

	"banyan/model"
)

// maxDepth limits the nesting of objects and arrays. Each level of an OTLP value takes four.
const maxDepth = 256

// scanner reads JSON without building a tree. Strings without escapes are slices of the input.
// After the first error, which stays in err, all reads are empty and all loops end, so callers
// check err once.
//
// It replaces encoding/json for speed, and because numbers must keep all their digits.
type scanner struct {
	in    string
	at    int
	depth int
	begun bool // an object or array was entered, and nothing of it read yet
	err   error

	failedAt int // where err was found
}

func (s *scanner) fail(format string, args ...any) {
	if s.err == nil {
		s.err = model.Errorf(model.KindInvalid, format, args...)
		s.failedAt = s.at
		s.at = len(s.in)
	}
}

// expected records a syntax error at the current position.
func (s *scanner) expected(what string) {
	if s.at >= len(s.in) {
		s.fail("the JSON ends where %s is expected", what)
		return
	}
	s.fail("byte %d of the JSON is %q where %s is expected", s.at+1, s.in[s.at], what)
}

// peek skips white space and returns the next byte; 0 at the end.
func (s *scanner) peek() byte {
	for s.at < len(s.in) {
		switch c := s.in[s.at]; c {
		case ' ', '\n', '\t', '\r':
			s.at++
		default:
			return c
		}
	}
	return 0
}

// enter starts an object or an array; open is { or [. Call more after it, and after each value.
func (s *scanner) enter(open byte) {
	if s.peek() != open {
		s.expected(map[byte]string{'{': "an object", '[': "an array"}[open])
		return
	}
	s.at++
	s.depth++
	s.begun = true
	if s.depth > maxDepth {
		s.fail("the JSON is nested deeper than %d levels", maxDepth)
	}
}

// more reports whether another value comes before end, which is } or ]. It advances to that value,
// or past end.
func (s *scanner) more(end byte) bool {
	c := s.peek()
	begun := s.begun
	s.begun = false
	switch {
	case s.err != nil:
		return false
	case c == end:
		s.at++
		s.depth--
		return false
	case begun:
		return true
	case c != ',':
		s.expected("a comma or " + string(end))
		return false
	}
	s.at++
	return true
}

// key reads the name of an object's next member.
func (s *scanner) key() string {
	if s.peek() != '"' {
		s.expected("a name in quotes")
		return ""
	}
	key := s.text()
	if s.peek() != ':' {
		s.expected("a colon")
		return ""
	}
	s.at++
	return key
}

// null consumes a null, and reports whether there was one.
func (s *scanner) null() bool { return s.peek() == 'n' && s.word("null") }

// bool reads true or false.
func (s *scanner) bool() bool {
	if s.peek() == 't' {
		return s.word("true")
	}
	s.word("false")
	return false
}

func (s *scanner) word(word string) bool {
	if strings.HasPrefix(s.in[s.at:], word) {
		s.at += len(word)
		return true
	}
	s.expected("a value")
	return false
}

// text reads a string. It does not validate UTF-8.
func (s *scanner) text() string {
	raw, escaped := s.quoted()
	if !escaped {
		return raw
	}
	return unescape(raw)
}

// quoted reads a string, and validates its escapes without decoding them.
func (s *scanner) quoted() (raw string, escaped bool) {
	if s.peek() != '"' {
		s.expected("a string")
		return "", false
	}
	s.at++
	start := s.at
	for s.at < len(s.in) {
		switch c := s.in[s.at]; {
		case c == '"':
			s.at++
			return s.in[start : s.at-1], escaped
		case c < ' ':
			s.expected("a character of a string")
			return "", false
		case c == '\\':
			escaped = true
			if !s.escape() {
				s.expected("an escape of a string")
				return "", false
			}
		default:
			s.at++
		}
	}
	s.expected("the end of a string")
	return "", false
}

// escape skips one escape sequence.
func (s *scanner) escape() bool {
	rest := s.in[s.at+1:]
	switch {
	case rest == "":
		return false
	case strings.IndexByte(`"\/bfnrt`, rest[0]) >= 0:
		s.at += 2
		return true
	case rest[0] != 'u' || len(rest) < 5:
		return false
	}
	for _, c := range []byte(rest[1:5]) {
		if !isHex(c) {
			return false
		}
	}
	s.at += 6
	return true
}

func isHex(c byte) bool { return c >= '0' && c <= '9' || c >= 'a' && c <= 'f' || c >= 'A' && c <= 'F' }

// number returns a number's text, and whether it has neither a fraction nor an exponent.
func (s *scanner) number() (raw string, whole bool) {
	s.peek()
	start := s.at
	if s.next('-') && s.at == len(s.in) {
		s.expected("a digit")
		return "", false
	}
	if !s.next('0') && !s.digits() {
		return "", false
	}
	whole = true
	if s.next('.') {
		whole = false
		if !s.digits() {
			return "", false
		}
	}
	if s.next('e') || s.next('E') {
		whole = false
		if !s.next('+') {
			s.next('-')
		}
		if !s.digits() {
			return "", false
		}
	}
	return s.in[start:s.at], whole
}

// next consumes c if it is the next byte.
func (s *scanner) next(c byte) bool {
	if s.at < len(s.in) && s.in[s.at] == c {
		s.at++
		return true
	}
	return false
}

// digits consumes one or more digits.
func (s *scanner) digits() bool {
	start := s.at
	for s.at < len(s.in) && s.in[s.at] >= '0' && s.in[s.at] <= '9' {
		s.at++
	}
	if s.at == start {
		s.expected("a value")
		return false
	}
	return true
}

// skip reads any value, and returns its text.
func (s *scanner) skip() string {
	c := s.peek()
	start := s.at
	switch c {
	case '{':
		for s.enter('{'); s.more('}'); {
			s.key()
			s.skip()
		}
	case '[':
		for s.enter('['); s.more(']'); {
			s.skip()
		}
	case '"':
		s.quoted()
	case 't', 'f':
		s.bool()
	case 'n':
		s.null()
	default:
		s.number()
	}
	if s.err != nil {
		return ""
	}
	return s.in[start:s.at]
}

// end fails if anything but white space follows.
func (s *scanner) end() {
	s.peek()
	if s.at < len(s.in) {
		s.expected("the end")
	}
}
