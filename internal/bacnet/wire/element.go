package wire

import (
	"encoding/binary"
	"math"
	"slices"
)

// MaxDepth is the deepest nesting of constructed elements that Decode accepts.
const MaxDepth = 16

// Class says how an element is tagged.
type Class uint8

// The classes. The zero Element is Absent.
const (
	Absent Class = iota
	Application
	Context
	Constructed
)

// Application tags (clause 20.2.1.4).
const (
	TagNull = iota
	TagBool
	TagUnsigned
	TagSigned
	TagReal
	TagDouble
	TagOctets
	TagText
	TagBits
	TagEnum
	TagDate
	TagTime
	TagObject
)

// Values of the length field of a tag that are not lengths.
const (
	extendedLength = 5
	openingTag     = 6
	closingTag     = 7
)

// Element is a tagged value (clause 20.2). The encoding describes itself, so one decoder serves all
// services.
type Element struct {
	Class Class
	Tag   byte
	Data  []byte // of a primitive; one byte for a boolean of either class
	List  List   // of a constructed element
}

// List is a sequence of elements, such as the body of an APDU.
type List []Element

// At returns the element at an index, which is Absent beyond the end.
func (l List) At(i int) Element {
	if i >= len(l) {
		return Element{}
	}
	return l[i]
}

// Field returns the first element with a context tag, or an Absent one.
func (l List) Field(tag byte) Element {
	for _, e := range l {
		if e.IsField(tag) {
			return e
		}
	}
	return Element{}
}

// Split divides a sequence of records, each of which begins with the field tag.
func (l List) Split(tag byte) []List {
	var records []List
	start := 0
	for i := 1; i <= len(l); i++ {
		if i == len(l) || l[i].IsField(tag) {
			records = append(records, l[start:i])
			start = i
		}
	}
	return records
}

// IsField reports whether the element has this context tag.
func (e Element) IsField(tag byte) bool { return e.Class >= Context && e.Tag == tag }

// Is reports whether the element has this application tag.
func (e Element) Is(tag byte) bool { return e.Class == Application && e.Tag == tag }

// In returns a primitive with a context tag.
func (e Element) In(tag byte) Element { return Element{Class: Context, Tag: tag, Data: e.Data} }

// As returns a primitive with a context tag as the application type that it is known to have.
func (e Element) As(tag byte) Element {
	if e.Class != Context {
		return e
	}
	return Element{Class: Application, Tag: tag, Data: e.Data}
}

// Group returns a constructed element.
func Group(tag byte, elements ...Element) Element {
	return Element{Class: Constructed, Tag: tag, List: elements}
}

// Decode decodes a sequence of elements, which share the memory of data.
func Decode(data []byte) (List, error) {
	type opening struct {
		tag   byte
		start int
	}
	open := make([]opening, 0, MaxDepth)
	var stack List

	in := cursor{data: data}
	for len(in.data) > 0 && !in.failed {
		first := in.byte()
		tag := first >> 4
		if tag == 15 {
			tag = in.byte()
		}

		switch first & 15 {
		case 8 | openingTag:
			if len(open) == MaxDepth {
				return nil, malformed("values are nested too deeply")
			}
			open = append(open, opening{tag, len(stack)})
		case 8 | closingTag:
			if len(open) == 0 || open[len(open)-1].tag != tag {
				return nil, malformed("a closing tag has no opening tag")
			}
			start := open[len(open)-1].start
			open = open[:len(open)-1]
			stack = append(stack[:start], Group(tag, slices.Clone(stack[start:])...))
		default:
			stack = append(stack, takePrimitive(&in, first, tag))
		}
	}

	if in.failed || len(open) > 0 {
		return nil, malformed("a value is incomplete")
	}
	return stack, nil
}

func takePrimitive(in *cursor, first, tag byte) Element {
	e := Element{Class: Application, Tag: tag}
	if first&8 != 0 {
		e.Class = Context
	}

	length := uint64(first & 7)
	if e.Is(TagBool) {
		in.require(length <= 1)
		return Bool(length == 1)
	}

	in.require(length <= extendedLength)
	if length == extendedLength {
		switch length = in.number(1); length {
		case 254:
			length = in.number(2)
		case 255:
			length = in.number(4)
		}
	}
	e.Data = in.take(length)
	return e
}

// Encode encodes elements, and leaves out those that are Absent.
func Encode(elements ...Element) []byte { return appendList(nil, elements) }

func appendList(out []byte, list List) []byte {
	for _, e := range list {
		switch {
		case e.Class == Absent:
		case e.Class == Constructed:
			out = e.appendTag(appendList(e.appendTag(out, openingTag), e.List), closingTag)
		case e.Is(TagBool):
			out = e.appendTag(out, bit(bigEndian(e.Data) != 0, 1))
		default:
			out = append(e.appendLength(out), e.Data...)
		}
	}
	return out
}

func (e Element) appendTag(out []byte, length byte) []byte {
	out = append(out, min(e.Tag, 15)<<4|bit(e.Class != Application, 8)|length)
	if e.Tag >= 15 {
		out = append(out, e.Tag)
	}
	return out
}

func (e Element) appendLength(out []byte) []byte {
	n := len(e.Data)
	out = e.appendTag(out, byte(min(n, extendedLength)))
	switch {
	case n < extendedLength:
		return out
	case n < 254:
		return append(out, byte(n))
	case n <= math.MaxUint16:
		return binary.BigEndian.AppendUint16(append(out, 254), uint16(n))
	}
	return binary.BigEndian.AppendUint32(append(out, 255), uint32(n))
}
