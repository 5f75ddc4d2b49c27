package modbus

import (
	"encoding/binary"
	"math"
	"slices"
	"strings"
	"unicode"

	"banyan/devices"
	"banyan/internal/text/charset"
	"banyan/model"
)

// format says how registers become a value.
type format struct {
	name      string
	registers int // number of registers; 0 if the point's length decides
	typ       model.Type
}

var formats = map[string]format{
	"uint16":  {"uint16", 1, model.TypeInt64},
	"int16":   {"int16", 1, model.TypeInt64},
	"uint32":  {"uint32", 2, model.TypeInt64},
	"int32":   {"int32", 2, model.TypeInt64},
	"uint64":  {"uint64", 4, model.TypeInt64},
	"int64":   {"int64", 4, model.TypeInt64},
	"float32": {"float32", 2, model.TypeFloat64},
	"float64": {"float64", 4, model.TypeFloat64},
	"bit":     {"bit", 1, model.TypeBool},
	"string":  {"string", 0, model.TypeString},
}

// Byte orders of multi-register numbers, named by the positions of the bytes A (most significant)
// to D.
const (
	orderBig         = "abcd" // most significant register first, as most devices do
	orderWordSwapped = "cdab" // least significant register first
	orderByteSwapped = "badc" // bytes exchanged in each register
	orderLittle      = "dcba" // both registers and bytes swapped
)

var orders = []string{orderBig, orderWordSwapped, orderByteSwapped, orderLittle}

// arrange converts register bytes between a byte order and big-endian. It is its own inverse.
func arrange(raw []byte, order string) []byte {
	b := slices.Clone(raw)
	if order == orderByteSwapped || order == orderLittle {
		for i := 0; i+1 < len(b); i += 2 {
			b[i], b[i+1] = b[i+1], b[i]
		}
	}
	if order == orderWordSwapped || order == orderLittle {
		for i, j := 0, len(b)-2; i < j; i, j = i+2, j-2 {
			b[i], b[i+1], b[j], b[j+1] = b[j], b[j+1], b[i], b[i+1]
		}
	}
	return b
}

// number decodes big-endian registers. whole means that the number is an integer that fits an
// int64.
func (f format) number(b []byte) (whole bool, i int64, fraction float64) {
	switch f.name {
	case "uint16":
		return true, int64(binary.BigEndian.Uint16(b)), 0
	case "int16":
		return true, int64(int16(binary.BigEndian.Uint16(b))), 0
	case "uint32":
		return true, int64(binary.BigEndian.Uint32(b)), 0
	case "int32":
		return true, int64(int32(binary.BigEndian.Uint32(b))), 0
	case "uint64":
		u := binary.BigEndian.Uint64(b)
		return u <= math.MaxInt64, int64(u), float64(u)
	case "int64":
		return true, int64(binary.BigEndian.Uint64(b)), 0
	case "float32":
		return false, 0, float64(math.Float32frombits(binary.BigEndian.Uint32(b)))
	}
	return false, 0, math.Float64frombits(binary.BigEndian.Uint64(b))
}

// encode converts a number to big-endian registers. It rejects numbers that do not fit.
func (f format) encode(v float64) ([]byte, error) {
	b := make([]byte, 2*f.registers)
	switch f.name {
	case "float32":
		if math.Abs(v) > math.MaxFloat32 {
			return nil, model.Errorf(model.KindInvalid, "%v is too large for a float32", v)
		}
		binary.BigEndian.PutUint32(b, math.Float32bits(float32(v)))
		return b, nil
	case "float64":
		binary.BigEndian.PutUint64(b, math.Float64bits(v))
		return b, nil
	}
	low, high := f.limits()
	whole := math.Round(v)
	if !(whole >= low && whole <= high) {
		return nil, model.Errorf(model.KindInvalid, "%v does not fit an %s", v, f.name)
	}
	bits := uint64(int64(whole))
	if whole >= 1<<63 {
		bits = uint64(whole)
	}
	for i := range b {
		b[len(b)-1-i] = byte(bits >> (8 * i))
	}
	return b, nil
}

// encodeInt is encode for whole numbers, exact in all 64 bits.
func (f format) encodeInt(v int64) ([]byte, error) {
	low, high := f.limits()
	if float64(v) < low || f.registers < 4 && float64(v) > high {
		return nil, model.Errorf(model.KindInvalid, "%d does not fit an %s", v, f.name)
	}
	return binary.BigEndian.AppendUint64(nil, uint64(v))[8-2*f.registers:], nil
}

// limits returns the range of an integer format. Beyond 2^53 the bounds are the closest float64
// values that still fit.
func (f format) limits() (low, high float64) {
	switch f.name {
	case "uint16":
		return 0, math.MaxUint16
	case "int16":
		return math.MinInt16, math.MaxInt16
	case "uint32":
		return 0, math.MaxUint32
	case "int32":
		return math.MinInt32, math.MaxInt32
	case "uint64":
		return 0, math.Nextafter(1<<64, 0)
	}
	return -1 << 63, math.Nextafter(1<<63, 0)
}

// text decodes a string from registers. It ends at the first zero byte and loses trailing spaces.
// Control characters become "?".
func text(b []byte, encoding charset.Encoding) (model.Value, model.Quality) {
	if end := slices.Index(b, 0); end >= 0 && !strings.HasPrefix(encoding.Name(), "utf-16") {
		b = b[:end]
	}
	decoded, ok := charset.Decode(string(b), encoding)
	decoded, _, _ = strings.Cut(decoded, "\x00")
	v := model.String(strings.TrimRight(strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return '?'
		}
		return r
	}, decoded), " "))
	if !ok {
		return v, devices.QualityUndecodable
	}
	return v, model.QualityGood
}
