package flows

// maxGap is the longest gap that counts as loss. A longer one means that the exporter restarted its
// numbering.
const maxGap = 1 << 24

// sequence detects loss from an exporter's sequence numbers. A number should count what was sent
// before the datagram, but some IPFIX exporters, such as softflowd, include the datagram itself.
// The convention is detected as soon as two datagrams differ in their number of records.
type sequence struct {
	known       bool
	inclusive   bool   // the exporter's numbers include the datagram itself
	last, count uint32 // sequence number and count of the last datagram

	// The last gap, to which late datagrams are credited.
	from, to uint32
	open     uint32 // how much of that gap is still missing
}

// record records a datagram with a sequence number and count items, and returns the change in the
// number of missing items, which is negative for a late datagram. An earlier number that was not
// missing means that the exporter restarted.
func (s *sequence) record(number, count uint32) int64 {
	before, after := s.last+s.count, s.last+count
	inOrder := number == before || number == after
	if s.known && before != after && inOrder {
		s.inclusive = number == after
	}
	at, next := number, s.last+s.count
	if s.inclusive {
		at, next = number-count, s.last
	}
	ahead := int32(at - next)
	missing := int64(0)
	switch {
	case !s.known:
	case ahead > 0 && ahead < maxGap:
		s.from = next
		s.to = at
		s.open = uint32(ahead)
		missing = int64(ahead)
	case ahead < 0 && at-s.from < s.to-s.from && count <= s.open:
		s.open -= count
		return -int64(count)
	}
	s.known = true
	s.last = number
	s.count = count
	return missing
}

// reset forgets the expected number, for example after records that could not be counted.
func (s *sequence) reset() { s.known = false }
