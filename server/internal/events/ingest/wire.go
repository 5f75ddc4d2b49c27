package ingest

// wireType says how a field is written (Protocol Buffers, "Encoding").
type wireType = uint64

const (
	wireVarint  wireType = 0
	wireFixed64 wireType = 1
	wireBytes   wireType = 2
	wireFixed32 wireType = 5
)

// message iterates over the fields of a protobuf message. It returns slices of the input string, so
// nothing is copied; protowire would need bytes. Groups, long obsolete, count as malformed.
type message struct {
	rest   string
	tag    uint64 // number<<3 | wire type, so a field of an unexpected type counts as unknown
	bits   uint64 // of numbers
	text   string // of bytes, strings, messages
	broken bool
}

// next advances to the next field. It returns false at the end, or if the message is malformed.
func (m *message) next() bool {
	if m.rest == "" || m.broken {
		return false
	}
	m.tag = m.varint()
	if number := m.tag >> 3; number == 0 || number >= 1<<29 {
		m.broken = true
	}
	switch m.tag & 7 {
	case wireVarint:
		m.bits = m.varint()
	case wireFixed64:
		m.bits = m.fixed(8)
	case wireFixed32:
		m.bits = m.fixed(4)
	case wireBytes:
		if length := m.varint(); length <= uint64(len(m.rest)) {
			m.text, m.rest = m.rest[:length], m.rest[length:]
		} else {
			m.broken = true
		}
	default:
		m.broken = true
	}
	return !m.broken
}

func (m *message) varint() (v uint64) {
	for i := 0; i < len(m.rest) && i < 10; i++ {
		c := m.rest[i]
		if i == 9 && c > 1 {
			break // more than 64 bits
		}
		v |= uint64(c&0x7f) << (7 * i)
		if c < 0x80 {
			m.rest = m.rest[i+1:]
			return v
		}
	}
	m.broken = true
	return 0
}

func (m *message) fixed(bytes int) (v uint64) {
	if len(m.rest) < bytes {
		m.broken = true
		return 0
	}
	for i := range bytes {
		v |= uint64(m.rest[i]) << (8 * i)
	}
	m.rest = m.rest[bytes:]
	return v
}

// appendBytes appends a field that is text, bytes or a message.
func appendBytes(to []byte, number uint64, content string) []byte {
	to = appendVarint(to, number<<3|wireBytes)
	to = appendVarint(to, uint64(len(content)))
	return append(to, content...)
}

func appendVarint(to []byte, v uint64) []byte {
	for ; v >= 0x80; v >>= 7 {
		to = append(to, byte(v)|0x80)
	}
	return append(to, byte(v))
}
