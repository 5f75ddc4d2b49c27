package syslog

import (
	"slices"
	"unsafe"

	"banyan/model"
)

// Limits of scratch, as senders control how much is needed. Anything beyond them is allocated
// normally.
const (
	scratchFields = 16 * maxEvents
	scratchNames  = 256 << 10 // bytes
)

// scratch is reusable memory for the fields of one batch of events. It avoids garbage, because each
// collection slows the whole node.
type scratch struct {
	fields []model.Argument
	names  []byte
}

// allocFields returns an empty slice with capacity for this many fields.
func (s *scratch) allocFields(fields int) []model.Argument {
	at := len(s.fields)
	if at+fields > scratchFields {
		return make([]model.Argument, 0, fields)
	}
	s.fields = slices.Grow(s.fields, fields)[:at+fields]
	return s.fields[at : at : at+fields]
}

// name returns "element.parameter".
func (s *scratch) name(element, parameter string) string {
	at := len(s.names)
	if at+len(element)+len(parameter) >= scratchNames {
		return element + "." + parameter
	}
	s.names = append(append(append(s.names, element...), '.'), parameter...)
	return borrowedString(s.names[at:])
}

// reset reclaims all memory that was handed out.
func (s *scratch) reset() {
	clear(s.fields)
	s.fields, s.names = s.fields[:0], s.names[:0]
}

// borrowedString returns bytes as a string without copying. It is valid only while the bytes are unchanged.
func borrowedString(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }
