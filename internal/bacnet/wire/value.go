package wire

import (
	"encoding/binary"
	"math"
	"math/bits"
	"strconv"
	"time"
)

// The functions of this file make application values, and the methods read them. A method also takes
// a primitive with a context tag, and returns false for another type or an invalid length.

// Primitive returns an application value with its content as given.
func Primitive(tag byte, data ...byte) Element {
	return Element{Class: Application, Tag: tag, Data: data}
}

func (e Element) holds(tag byte, minBytes, maxBytes int) bool {
	return e.As(tag).Is(tag) && len(e.Data) >= minBytes && len(e.Data) <= maxBytes
}

// Null returns the value that releases a priority.
func Null() Element { return Primitive(TagNull) }

var booleans = []byte{0, 1}

// Bool returns a boolean.
func Bool(v bool) Element { return Primitive(TagBool, booleans[bit(v, 1):][:1:1]...) }

// Bool reads a boolean.
func (e Element) Bool() (v, ok bool) {
	ok = e.holds(TagBool, 1, 1)
	return ok && e.Data[0] != 0, ok
}

func lowBytes(v uint64, significantBits int) []byte {
	return binary.BigEndian.AppendUint64(nil, v)[8-max(1, (significantBits+7)/8):]
}

// Unsigned returns an unsigned integer.
func Unsigned(v uint64) Element { return Primitive(TagUnsigned, lowBytes(v, bits.Len64(v))...) }

// Enum returns an enumerated value.
func Enum(v uint64) Element { return Primitive(TagEnum, Unsigned(v).Data...) }

// Unsigned reads an unsigned integer or an enumerated value.
func (e Element) Unsigned() (uint64, bool) {
	if !e.holds(TagUnsigned, 1, 8) && !e.holds(TagEnum, 1, 8) {
		return 0, false
	}
	return bigEndian(e.Data), true
}

// Signed returns a signed integer.
func Signed(v int64) Element {
	return Primitive(TagSigned, lowBytes(uint64(v), bits.Len64(uint64(max(v, ^v)))+1)...)
}

// Signed reads a signed integer.
func (e Element) Signed() (int64, bool) {
	if !e.holds(TagSigned, 1, 8) {
		return 0, false
	}
	unused := 64 - 8*len(e.Data)
	return int64(bigEndian(e.Data)) << unused >> unused, true
}

// Real returns a single-precision number.
func Real(v float32) Element {
	return Primitive(TagReal, binary.BigEndian.AppendUint32(nil, math.Float32bits(v))...)
}

// Double returns a double-precision number.
func Double(v float64) Element {
	return Primitive(TagDouble, binary.BigEndian.AppendUint64(nil, math.Float64bits(v))...)
}

// Float reads a real or a double. A real becomes the shortest decimal that identifies it, so that
// 21.3 is not shown as 21.299999237.
func (e Element) Float() (float64, bool) {
	if e.holds(TagDouble, 8, 8) {
		return math.Float64frombits(bigEndian(e.Data)), true
	}
	if !e.holds(TagReal, 4, 4) {
		return 0, false
	}

	exact := float64(math.Float32frombits(uint32(bigEndian(e.Data))))
	if exact == math.Trunc(exact) {
		return exact, true
	}
	var text [24]byte
	v, err := strconv.ParseFloat(string(strconv.AppendFloat(text[:0], exact, 'g', -1, 32)), 64)
	return v, err == nil
}

// Bits returns a bit string of a length up to 64. Its bit i is 1<<i of set.
func Bits(length int, set uint64) Element {
	data := binary.BigEndian.AppendUint64([]byte{byte(-length & 7)}, bits.Reverse64(set))
	return Primitive(TagBits, data[:1+(length+7)/8]...)
}

// Bits reads the first 64 bits of a bit string that is not empty.
func (e Element) Bits() (set uint64, ok bool) {
	if !e.holds(TagBits, 2, math.MaxInt) || e.Data[0] > 7 {
		return 0, false
	}
	var padded [8]byte
	copy(padded[:], e.Data[1:])
	length := 8*(len(e.Data)-1) - int(e.Data[0])
	return bits.Reverse64(bigEndian(padded[:])) & (1<<length - 1), true
}

// ID returns an object identifier.
func ID(o Object) Element {
	return Primitive(TagObject, binary.BigEndian.AppendUint32(nil, uint32(o))...)
}

// Object reads an object identifier.
func (e Element) Object() (Object, bool) {
	return Object(bigEndian(e.Data)), e.holds(TagObject, 4, 4)
}

const unspecified = 255

// DateTime returns the date and the time of day that t has in its zone.
func DateTime(t time.Time) List {
	weekday := (t.Weekday()+6)%7 + 1
	return List{
		Primitive(TagDate, byte(t.Year()-1900), byte(t.Month()), byte(t.Day()), byte(weekday)),
		Primitive(TagTime, byte(t.Hour()), byte(t.Minute()), byte(t.Second()), byte(t.Nanosecond()/1e7)),
	}
}

// DateTime reads a date and a time without wildcards. BACnet has no zones, so the result is the
// device's wall clock as if it were UTC.
func (l List) DateTime() (time.Time, bool) {
	clock, ok := l.At(1).TimeOfDay()
	if !ok || !l.At(0).holds(TagDate, 4, 4) {
		return time.Time{}, false
	}

	d := l[0].Data
	day := time.Date(1900+int(d[0]), time.Month(d[1]), int(d[2]), 0, 0, 0, 0, time.UTC)
	return day.Add(clock), d[0] != unspecified && day.Month() == time.Month(d[1])
}

// TimeOfDay reads a time. Unspecified seconds and hundredths count as 0.
func (e Element) TimeOfDay() (since time.Duration, ok bool) {
	if !e.holds(TagTime, 4, 4) {
		return 0, false
	}

	limits := [...]byte{24, 60, 60, 100}
	for i, unit := range [...]time.Duration{time.Hour, time.Minute, time.Second, 10 * time.Millisecond} {
		switch n := e.Data[i]; {
		case n < limits[i]:
			since += time.Duration(n) * unit
		case n != unspecified || unit > time.Second:
			return 0, false
		}
	}
	return since, true
}
