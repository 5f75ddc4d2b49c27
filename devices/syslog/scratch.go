package syslog

import (
	"slices"
	"unsafe"

	"banyan/model"
)

// What scratch holds at most; a sender decides how much is asked for. More is ordinary garbage.
const (
	scratchFields = 16 * maxEvents
	scratchNames  = 256 << 10 // bytes
)

// scratch is memory for the fields of events that are kept together. It is used again for the next ones, since each collection of garbage holds up the whole node.
type scratch struct {
	fields []model.Argument
	names  []byte
}

// room is for so many fields.
func (s *scratch) room(fields int) []model.Argument {
	at := len(s.fields)
	if at+fields > scratchFields {
		return make([]model.Argument, 0, fields)
	}
	s.fields = slices.Grow(s.fields, fields)[:at+fields]
	return s.fields[at : at : at+fields]
}

// name is that of a parameter of an element.
func (s *scratch) name(element, parameter string) string {
	at := len(s.names)
	if at+len(element)+len(parameter) >= scratchNames {
		return element + "." + parameter
	}
	s.names = append(append(append(s.names, element...), '.'), parameter...)
	return lent(s.names[at:])
}

// reset takes all back that was given.
func (s *scratch) reset() {
	clear(s.fields)
	s.fields, s.names = s.fields[:0], s.names[:0]
}

// lent is bytes as a text, which is good for as long as they stay what they are.
func lent(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }
