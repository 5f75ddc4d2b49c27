package mqtt

import (
	"math"
	"strings"

	"banyan/model"
)

// Data types of metrics (specification 3.0.0, 6.4.16).
const (
	typeInt8     = 1
	typeInt32    = 3
	typeInt64    = 4
	typeUInt8    = 5
	typeUInt64   = 8
	typeFloat    = 9
	typeDouble   = 10
	typeBoolean  = 11
	typeString   = 12
	typeDateTime = 13
	typeText     = 14
	typeUUID     = 15
	typeDataSet  = 16
	typeBytes    = 17
	typeFile     = 18
	typeTemplate = 19

	typeFirstArray = 22 // arrays of the types from Int8 to DateTime, in their order
	typeLastArray  = 34
)

var qualityUnreadable = model.Quality{Level: model.Bad, Reason: model.ReasonRange}

// typeOfKind is the data type of a metric whose birth names none.
var typeOfKind = map[valueKind]uint32{
	kindInt: typeInt32, kindLong: typeInt64, kindFloat: typeFloat, kindDouble: typeDouble, kindBool: typeBoolean,
	kindString: typeString, kindBytes: typeBytes, kindDataSet: typeDataSet, kindTemplate: typeTemplate,
}

// valueType returns the variable type for a Sparkplug data type, or TypeNone if it has none.
func valueType(datatype uint32) model.Type {
	switch {
	case datatype >= typeInt8 && datatype <= typeUInt64:
		return model.TypeInt64
	case datatype == typeFloat || datatype == typeDouble:
		return model.TypeFloat64
	case datatype == typeBoolean:
		return model.TypeBool
	case datatype == typeString || datatype == typeText || datatype == typeUUID:
		return model.TypeString
	case datatype == typeDateTime:
		return model.TypeTime
	case datatype == typeBytes || datatype == typeFile:
		return model.TypeBytes
	case datatype == typeDataSet || datatype >= typeFirstArray && datatype <= typeLastArray:
		return model.TypeTable
	}
	return model.TypeNone
}

// value converts a metric to the type declared in its birth, or returns false. A data type in the
// metric itself says how to interpret its bits.
func (b *birthMetric) value(m *metric) (model.Value, bool) {
	datatype := b.datatype
	if m.datatype != 0 {
		datatype = m.datatype
	}
	v, ok := valueAs(datatype, m)
	switch want := valueType(b.datatype); {
	case !ok || v.Type() == want:
		return v, ok
	case want == model.TypeFloat64 && v.Type() == model.TypeInt64:
		return model.Float64(float64(v.Int64())), true
	case want == model.TypeInt64 && v.Type() == model.TypeFloat64:
		return wholeValue(v.Float64())
	}
	return model.Value{}, false
}

func valueAs(datatype uint32, m *metric) (model.Value, bool) {
	whole := m.kind == kindInt || m.kind == kindLong
	fraction := m.kind == kindFloat || m.kind == kindDouble
	boolean := m.kind == kindBool || whole && m.bits <= 1
	switch t := valueType(datatype); {
	case t == model.TypeInt64 && whole:
		return integer(datatype, m)
	case t == model.TypeInt64 && fraction:
		return wholeValue(m.number())
	case t == model.TypeFloat64 && (fraction || whole):
		v := m.number()
		return model.Float64(v), !math.IsNaN(v) && !math.IsInf(v, 0)
	case t == model.TypeBool && boolean:
		return model.Bool(m.bits != 0), true
	case t == model.TypeString && m.kind == kindString:
		text := strings.ToValidUTF8(m.text, "\uFFFD")
		return model.String(text), len(text) <= model.MaxValueBytes
	case t == model.TypeTime && m.kind == kindLong && m.bits < math.MaxInt64/1_000_000:
		return model.Instant(model.Time(m.bits * 1_000_000)), true
	case t == model.TypeBytes && m.kind == kindBytes && len(m.text) <= model.MaxValueBytes:
		return model.Bytes([]byte(m.text)), true
	case datatype == typeDataSet && m.kind == kindDataSet:
		return dataSet([]byte(m.text))
	case t == model.TypeTable && datatype != typeDataSet && m.kind == kindBytes:
		return array(datatype-typeFirstArray+typeInt8, m.text)
	}
	return model.Value{}, false
}

// integer decodes a whole number. Senders may or may not sign-extend it to the width of the field, for
// both signed and unsigned types. A number that fits its type in neither form is out of range.
func integer(datatype uint32, m *metric) (model.Value, bool) {
	bits, width := m.bits, 8<<((datatype-typeInt8)%4)
	sentAs32Bits := m.kind == kindInt && bits <= math.MaxUint32
	if sentAs32Bits && (width < 32 || datatype == typeInt64) {
		bits = uint64(int32(bits))
	}
	unused := 64 - width
	signed, unsigned := int64(bits<<unused)>>unused, bits<<unused>>unused
	fits := unsigned == bits || uint64(signed) == bits
	if datatype <= typeInt64 {
		return model.Int64(signed), fits
	}
	return model.Int64(int64(unsigned)), fits && unsigned <= math.MaxInt64
}

func wholeValue(v float64) (model.Value, bool) {
	return model.Int64(int64(v)), v == math.Trunc(v) && math.Abs(v) < 1<<53
}

// qualityOf reads the property Quality. The specification has 0 (bad), 192 (good) and 500 (stale). Edge
// nodes also pass on the ranges of OPC DA, the severity bits of OPC UA and Ignition, and words.
func qualityOf(property *metric) model.Quality {
	code := uint32(property.bits)
	switch property.kind {
	case kindString:
		code = map[string]uint32{"good": 192, "192": 192, "stale": 500, "500": 500, "uncertain": 64}[strings.ToLower(property.text)]
	case kindFloat, kindDouble:
		code = uint32(property.number())
	}
	switch {
	case code >= 192 && code <= 255:
		return model.QualityGood
	case code == 500:
		return model.QualityStale
	case code >= 64 && code <= 127, code>>30 == 1:
		return model.Quality{Level: model.Uncertain, Reason: model.ReasonFailed}
	}
	return model.Quality{Level: model.Bad, Reason: model.ReasonFailed}
}
