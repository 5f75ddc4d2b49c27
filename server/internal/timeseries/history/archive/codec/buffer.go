package codec

import (
	"encoding/binary"
	"math"

	"banyan/model"
)

// A buffer has items of two forms:
//   - A whole item is what AppendLoose writes. Its first byte is 0x80 or more.
//   - A difference is a good number or a MarkRepeat, relative to the previous item. The high bits of
//     its first byte are one of the kinds below. The low stepBits bits are the delta of deltas of its
//     time: how much its distance from the previous item differs from the previous distance.
const (
	differenceOfBits    = iota << stepBits
	differenceOfWholes  // of a float without a fraction
	differenceOfDecimal // its lowest bits are a power of ten
	differenceRepeat    // it has the length of the run instead of a value

	stepBits = 5
	// stepFollows in the low bits means that the delta of deltas is too large, and follows as a varint.
	stepFollows = 1<<stepBits - 1

	powerBits, maxPower = 4, 7
)

// Trail is the encoder's state at the end of a buffer. With the zero value, the next item is whole.
type Trail struct {
	Bits uint64
	ran  int32  // for how many milliseconds the last point has been repeated
	step uint16 // the last distance in time, capped at about a minute; 0 if there is no number to refer to
}

// HasNumber reports whether the buffer ends with a good number, whose value is Bits.
func (tr *Trail) HasNumber() bool { return tr.step != 0 }

// Repeat notes that the last point holds for some more milliseconds.
func (tr *Trail) Repeat(millis int64) { tr.ran = int32(min(int64(tr.ran)+millis, math.MaxInt32)) }

// Append appends a point or a mark that comes after milliseconds later than the last point or repeat.
func (tr *Trail) Append(to []byte, t model.Type, p Point, after int64) []byte {
	ran := tr.ran
	tr.ran = 0
	isNumber := p.Code == 0 && t.IsScalar()

	switch {
	case tr.step != 0 && isNumber && after > 0:
		to = tr.appendDifference(to, t, p.Bits, after)
		tr.Bits, tr.step = p.Bits, stepOf(after)
		return to
	case tr.step != 0 && p.Code == MarkRepeat && ran < math.MaxInt32:
		return binary.AppendUvarint(append(to, differenceRepeat), uint64(ran))
	case isNumber:
		*tr = Trail{Bits: p.Bits, step: 1}
	default:
		*tr = Trail{}
	}
	return AppendWhole(to, t, p)
}

func stepOf(distance int64) uint16 { return uint16(min(distance, math.MaxUint16)) }

// AppendWhole is AppendLoose, but pads a time of one byte, which would look like a difference.
func AppendWhole(to []byte, t model.Type, p Point) []byte {
	if uint64(p.Time) < 0x80 {
		return AppendContent(append(to, 0x80|byte(p.Time), 0), t, p)
	}
	return AppendLoose(to, t, p)
}

// WholeTimeSize is TimeSize for AppendWhole.
func WholeTimeSize(time int64) int { return max(2, TimeSize(time)) }

func (tr *Trail) appendDifference(to []byte, t model.Type, bits uint64, after int64) []byte {
	kind := byte(differenceOfBits)
	value := zigzag(int64(bits - tr.Bits))
	if t == model.TypeFloat64 {
		if digits, power, ok := decimalOf(math.Float64frombits(bits)); ok {
			kind = differenceOfWholes
			value = zigzag(digits - digitsAt(tr.Bits, power))
			if power != 0 {
				kind = differenceOfDecimal
				value = value<<powerBits | uint64(power+maxPower)
			}
		}
	}

	if change := zigzag(after - int64(tr.step)); change < stepFollows {
		to = append(to, kind|byte(change))
	} else {
		to = binary.AppendUvarint(append(to, kind|stepFollows), change)
	}
	return binary.AppendUvarint(to, value)
}

// decimalOf writes a value as digits times a power of ten, if that is exact.
func decimalOf(v float64) (digits int64, power int, ok bool) {
	scaled := v
	if v != math.Trunc(v) {
		scaled, power = math.Round(v*1e7), -maxPower
	}
	const tooLong = 1e14 // any large float is such a decimal, but is no shorter in that form
	if !(math.Abs(scaled) < tooLong || power == 0 && math.Abs(scaled) < 1<<53) {
		return 0, 0, false
	}
	digits = int64(scaled)
	if fromDecimal(digits, power) != math.Float64bits(v) {
		return 0, 0, false
	}

	if power < 0 || digits%100 == 0 && digits != 0 { // a single zero saves less than the power costs
		for ; digits%10 == 0 && power < maxPower; power++ {
			digits /= 10
		}
	}
	return digits, power, true
}

func fromDecimal(digits int64, power int) uint64 {
	if power < 0 {
		return math.Float64bits(float64(digits) / math.Pow10(-power))
	}
	return math.Float64bits(float64(digits) * math.Pow10(power))
}

// digitsAt returns a float in units of a power of ten, or 0 if it is too large for that.
func digitsAt(bits uint64, power int) int64 {
	v := math.Float64frombits(bits)
	if power != 0 {
		v = math.Round(v * math.Pow10(-power))
	}
	if math.Abs(v) < 1<<53 {
		return int64(v)
	}
	return 0
}

func zigzag(v int64) uint64 { return uint64(v<<1 ^ v>>63) }

func unzigzag(v uint64) int64 { return int64(v>>1) ^ -int64(v&1) }

// Buffer reads the items of a buffer.
type Buffer struct {
	Input
	time, step int64
	bits       uint64
}

// NewBuffer returns a reader at the first item.
func NewBuffer(data []byte) Buffer { return Buffer{Input: Input{Data: data}} }

// Next returns the next point or mark. Data must not be empty.
func (b *Buffer) Next(t model.Type) Point {
	first := b.Data[0]
	if first >= 0x80 {
		p := b.Loose(t)
		b.time, b.step, b.bits = p.Time, 1, p.Bits
		return p
	}

	b.Data = b.Data[1:]
	kind, change := first&^stepFollows, uint64(first&stepFollows)
	if kind == differenceRepeat {
		b.time += int64(b.Unsigned())
		return Point{Time: b.time, Code: MarkRepeat}
	}
	if change == stepFollows {
		change = b.Unsigned()
	}
	distance := b.step + unzigzag(change)
	b.time += distance
	b.step = int64(stepOf(distance))

	switch value := b.Unsigned(); kind {
	case differenceOfBits:
		b.bits += uint64(unzigzag(value))
	case differenceOfWholes:
		b.bits = fromDecimal(digitsAt(b.bits, 0)+unzigzag(value), 0)
	default:
		power := int(value&(1<<powerBits-1)) - maxPower
		b.bits = fromDecimal(digitsAt(b.bits, power)+unzigzag(value>>powerBits), power)
	}
	return Point{Time: b.time, Bits: b.bits}
}

// PadTimes converts the output of AppendLoose to a buffer, by padding times of one byte. There are
// almost never any.
func PadTimes(t model.Type, data []byte) []byte {
	for in := (Input{Data: data}); len(in.Data) > 0; in.Loose(t) {
		if in.Data[0] < 0x80 {
			read := len(data) - len(in.Data)
			padded := data[:read:read]
			for len(in.Data) > 0 {
				padded = AppendWhole(padded, t, in.Loose(t))
			}
			return padded
		}
	}
	return data
}

// OldestIn returns the earliest time in a buffer that is not empty.
func OldestIn(t model.Type, data []byte) int64 {
	oldest := int64(math.MaxInt64)
	for in := NewBuffer(data); len(in.Data) > 0; {
		oldest = min(oldest, in.Next(t).Time)
	}
	return oldest
}
