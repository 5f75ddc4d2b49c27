package packet

import (
	"bytes"
	"encoding/binary"
	"unicode/utf8"
)

// reader reads the fields of a packet. After its first error it returns zero values.
type reader struct {
	rest []byte
	err  error
}

// require fails the packet unless a condition holds.
func (r *reader) require(holds bool, code Code, text string) {
	if !holds && r.err == nil {
		r.rest, r.err = nil, Reason{code, text}
	}
}

func (r *reader) take(n int) []byte {
	r.require(n <= len(r.rest), Malformed, "the packet ends within a field")
	if r.err != nil {
		return nil
	}
	field := r.rest[:n:n]
	r.rest = r.rest[n:]
	return field
}

func (r *reader) number(size int) (n uint32) {
	for _, b := range r.take(size) {
		n = n<<8 | uint32(b)
	}
	return n
}

func (r *reader) byte() byte { return byte(r.number(1)) }

func (r *reader) varint() uint32 {
	value, n := binary.Uvarint(r.rest[:min(len(r.rest), maxVarintBytes)])
	r.require(n > 0, Malformed, "a variable byte integer is not encoded correctly")
	r.take(n)
	return uint32(value)
}

func (r *reader) binary() []byte { return r.take(int(r.number(2))) }

func (r *reader) text() string {
	text := r.binary()
	r.require(utf8.Valid(text) && bytes.IndexByte(text, 0) < 0, Malformed, "a text is not UTF-8, or has a null character")
	return string(text)
}

func (r *reader) packetID() uint16 {
	id := uint16(r.number(2))
	r.require(id != 0, ProtocolError, "a packet identifier is 0")
	return id
}
