package logfile

import (
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"banyan/model"
)

// maxDepth limits the nesting of objects and arrays.
const maxDepth = 32

// jsonReader parses RFC 8259 JSON in one pass, straight into fields. That takes a quarter of the
// time of decoding into maps. With jsontext, a line takes a quarter longer to become an event, and
// logfmt and Docker's lines would still need this reader for their strings.
type jsonReader struct {
	text       string
	at         int
	out        *fields
	arrayDepth int // above 0 inside an array, which is only validated
}

func newJSONReader(text string, out *fields) jsonReader {
	return jsonReader{text: text, out: out}
}

// skipSpace skips whitespace and returns the next byte, or 0 at the end.
func (r *jsonReader) skipSpace() byte {
	for ; r.at < len(r.text); r.at++ {
		switch b := r.text[r.at]; b {
		case ' ', '\t', '\n', '\r':
		default:
			return max(b, 1) // a NUL byte must not look like the end
		}
	}
	return 0
}

// consume skips b if it is the next byte.
func (r *jsonReader) consume(b byte) bool {
	if r.at < len(r.text) && r.text[r.at] == b {
		r.at++
		return true
	}
	return false
}

// object parses an object, and puts prefix before the name of each field.
func (r *jsonReader) object(prefix string, depth int) bool {
	if depth > maxDepth || !r.consume('{') {
		return false
	}
	if r.skipSpace() == '}' {
		r.at++
		return true
	}
	for {
		r.skipSpace()
		key, ok := r.string()
		r.skipSpace()
		if !ok || !r.consume(':') {
			return false
		}
		if prefix != "" && r.arrayDepth == 0 {
			key = prefix + key
		}
		if !r.value(key, depth) {
			return false
		}
		switch r.skipSpace() {
		case ',':
			r.at++
		case '}':
			r.at++
			return true
		default:
			return false
		}
	}
}

// array validates an array.
func (r *jsonReader) array(depth int) bool {
	if depth > maxDepth || !r.consume('[') {
		return false
	}
	if r.skipSpace() == ']' {
		r.at++
		return true
	}
	for {
		if !r.value("", depth) {
			return false
		}
		switch r.skipSpace() {
		case ',':
			r.at++
		case ']':
			r.at++
			return true
		default:
			return false
		}
	}
}

// value parses the value of a key.
func (r *jsonReader) value(key string, depth int) bool {
	switch r.skipSpace() {
	case '{':
		if r.arrayDepth == 0 && len(key) < model.MaxEventSource {
			key += "."
		}
		return r.object(key, depth+1)
	case '[':
		from := r.at
		r.arrayDepth++
		ok := r.array(depth + 1)
		r.arrayDepth--
		return ok && r.field(key, model.String(r.text[from:r.at]))
	case '"':
		text, ok := r.string()
		return ok && r.field(key, model.String(text))
	case 't':
		return r.word("true") && r.field(key, model.Bool(true))
	case 'f':
		return r.word("false") && r.field(key, model.Bool(false))
	case 'n':
		return r.word("null")
	}
	return r.number(key)
}

func (r *jsonReader) word(word string) bool {
	if !strings.HasPrefix(r.text[r.at:], word) {
		return false
	}
	r.at += len(word)
	return true
}

// field adds a field. It always returns true, so that it can end a chain of conditions.
func (r *jsonReader) field(key string, v model.Value) bool {
	if r.arrayDepth == 0 {
		r.out.set(key, v)
	}
	return true
}

// digits skips digits and says whether there was one.
func (r *jsonReader) digits() bool {
	from := r.at
	for r.at < len(r.text) && r.text[r.at]-'0' <= 9 {
		r.at++
	}
	return r.at > from
}

// number parses an int64 if possible, otherwise a float64. A number too big for that is kept as
// text.
func (r *jsonReader) number(key string) bool {
	from := r.at
	r.consume('-')
	if !r.consume('0') && !r.digits() {
		return false
	}
	whole := true
	if r.consume('.') {
		whole = false
		if !r.digits() {
			return false
		}
	}
	if r.consume('e') || r.consume('E') {
		whole = false
		if !r.consume('+') {
			r.consume('-')
		}
		if !r.digits() {
			return false
		}
	}
	text := r.text[from:r.at]
	if whole {
		if n, err := strconv.ParseInt(text, 10, 64); err == nil {
			return r.field(key, model.Int64(n))
		}
	}
	if f, err := strconv.ParseFloat(text, 64); err == nil {
		return r.field(key, model.Float64(f))
	}
	return r.field(key, model.String(text))
}

// string reads a string. One without escapes shares the line's memory.
func (r *jsonReader) string() (string, bool) {
	if !r.consume('"') {
		return "", false
	}
	from := r.at
	for ; r.at < len(r.text); r.at++ {
		switch b := r.text[r.at]; {
		case b == '"':
			r.at++
			return r.text[from : r.at-1], true
		case b == '\\':
			return r.escaped(from)
		case b < ' ':
			return "", false
		}
	}
	return "", false
}

// escaped continues parsing a string at its first backslash.
func (r *jsonReader) escaped(from int) (string, bool) {
	text := make([]byte, 0, 2*(r.at-from)+32)
	text = append(text, r.text[from:r.at]...)
	for r.at < len(r.text) {
		b := r.text[r.at]
		r.at++
		switch {
		case b == '"':
			return string(text), true
		case b < ' ':
			return "", false
		case b != '\\':
			text = append(text, b)
			continue
		case r.at == len(r.text):
			return "", false
		}
		b = r.text[r.at]
		r.at++
		if b == 'u' {
			c, ok := r.character()
			if !ok {
				return "", false
			}
			text = utf8.AppendRune(text, c)
			continue
		}
		const escapes, meant = `"\/bfnrt`, "\"\\/\b\f\n\r\t"
		at := strings.IndexByte(escapes, b)
		if at < 0 {
			return "", false
		}
		text = append(text, meant[at])
	}
	return "", false
}

// character parses the digits after \u, including the second half of a surrogate pair.
func (r *jsonReader) character() (rune, bool) {
	c, ok := r.hex()
	if !ok || !utf16.IsSurrogate(c) {
		return c, ok
	}
	before := r.at
	if r.consume('\\') && r.consume('u') {
		second, ok := r.hex()
		if !ok {
			return 0, false
		}
		if pair := utf16.DecodeRune(c, second); pair != utf8.RuneError {
			return pair, true
		}
	}
	r.at = before
	return utf8.RuneError, true // an unpaired UTF-16 surrogate
}

func (r *jsonReader) hex() (rune, bool) {
	if len(r.text) < r.at+4 {
		return 0, false
	}
	var c rune
	for _, b := range []byte(r.text[r.at : r.at+4]) {
		at := strings.IndexByte("0123456789abcdef", b|0x20)
		if at < 0 || b < '0' {
			return 0, false
		}
		c = c<<4 | rune(at)
	}
	r.at += 4
	return c, true
}
