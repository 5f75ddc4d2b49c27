package syslog

import (
	"bytes"
	"net/netip"
	"unicode/utf8"

	"banyan/model"
)

// message is one received message, or a piece of one that exceeds max_message. No byte is dropped:
// each piece becomes an event.
type message struct {
	text  []byte
	from  netip.Addr
	split *split // shared by the pieces; nil for a whole message
}

// split links the pieces of a message. Only the goroutine that converts them, in order, uses it.
type split struct {
	first *model.Event // the first piece's event, once it exists
}

// cut returns how many bytes of a text go into one event: at most maxSize, without splitting a UTF-8
// character.
func cut(text []byte, maxSize int) int {
	if len(text) <= maxSize {
		return len(text)
	}
	for n := maxSize; n > maxSize-utf8.UTFMax; n-- {
		if utf8.RuneStart(text[n]) {
			return n
		}
	}
	return maxSize
}

// framing splits a stream into messages. It detects the two methods of RFC 6587 for each message:
// one that begins with a number, a space and < uses octet counting, and any other ends with its
// line. The < is required because a line without a priority may also begin with a number.
type framing struct {
	maxSize int    // maximum bytes per piece
	count   int    // remaining bytes of an octet-counted message
	split   *split // set while in the middle of a split message
}

// maxDigits limits an octet count to 999,999,999. Only one piece of such a message is in memory at
// a time.
const maxDigits = 9

// next returns the next message or piece in data, and the number of bytes consumed, including
// delimiters. n is 0 if more data is needed; ended says that no more will come. An empty message is
// to be skipped.
func (f *framing) next(data []byte, ended bool) (m message, n int) {
	if f.count == 0 && f.split == nil {
		length, n, wait := octetCount(data)
		if wait && !ended {
			return message{}, 0
		}
		if n > 0 {
			f.count = length
			return message{}, n
		}
	}
	if f.count == 0 {
		return f.line(data, ended)
	}
	if len(data) < min(f.count, f.maxSize+1) && !ended {
		return message{}, 0
	}
	text := data[:min(len(data), f.count)]
	n = cut(text, f.maxSize)
	f.count -= n
	if ended && n == len(data) {
		f.count = 0
	}
	return f.piece(text[:n], f.count > 0), n
}

// line returns a message that ends with a line feed or, as some devices send, a NUL. A NUL ends it
// only before a priority or at the end of the data, so that the last message does not wait for
// another.
func (f *framing) line(data []byte, ended bool) (m message, n int) {
	text, delimited := data, false
	if before, _, ok := bytes.Cut(data, []byte{'\n'}); ok {
		text, delimited = before, true
	}
	if zero := bytes.IndexByte(text, 0); zero >= 0 && (zero+1 == len(data) || data[zero+1] == '<') {
		text, delimited = data[:zero], true
	}
	if !delimited && !ended && len(data) <= f.maxSize {
		return message{}, 0
	}
	n = cut(text, f.maxSize)
	more := n < len(text) || !delimited && !ended
	m = f.piece(text[:n], more)
	if !more && delimited {
		n++
	}
	return m, n
}

func (f *framing) piece(text []byte, more bool) message {
	if more && f.split == nil {
		f.split = &split{}
	}
	m := message{text: text, split: f.split}
	if !more {
		f.split = nil
	}
	return m
}

// octetCount parses an octet count. n is its length including the space, or 0 if there is none. wait
// means that more data is needed to decide.
func octetCount(data []byte) (length, n int, wait bool) {
	for n < len(data) && n <= maxDigits && isDigit(data[n]) {
		length = 10*length + int(data[n]-'0')
		n++
	}
	validCount := n > 0 && n <= maxDigits
	switch {
	case n == len(data):
		return 0, 0, validCount
	case !validCount || length == 0 || data[n] != ' ':
		return 0, 0, false
	case n+1 == len(data):
		return 0, 0, true
	case data[n+1] != '<':
		return 0, 0, false
	}
	return length, n + 1, false
}
