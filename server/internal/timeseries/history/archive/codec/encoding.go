package codec

import (
	"encoding/binary"
	"math"
	"math/bits"
	"sort"

	"banyan/model"
)

// ErrDamaged is the error for data that cannot be decoded.
var ErrDamaged = model.Errorf(model.KindCorrupt, "recorded samples are damaged")

// EncodePoints encodes points of a type: times as differences of differences, codes, then values.
func EncodePoints(t model.Type, points []Point) []byte {
	to := binary.AppendUvarint(make([]byte, 0, 16+4*len(points)), uint64(len(points)))
	to = AppendTimes(to, points)
	for _, p := range points {
		to = binary.AppendUvarint(to, uint64(p.Code))
	}

	// A point without a value repeats the one before, which costs least.
	values := make([]uint64, len(points))
	for i, p := range points {
		values[i] = p.Bits
		if i > 0 && !p.HasValue() {
			values[i] = values[i-1]
		}
	}
	switch {
	case t == model.TypeFloat64:
		return appendFloats(to, len(points), func(i int) float64 { return math.Float64frombits(values[i]) })
	case t.IsScalar():
		var before uint64
		for _, value := range values {
			to = binary.AppendVarint(to, int64(value-before))
			before = value
		}
	default:
		for _, p := range points {
			to = AppendText(to, p.Text)
		}
	}
	return to
}

// Row is a row of a block: a point or a rollup.
type Row interface{ At() int64 }

// AppendTimes appends the times of rows as deltas of deltas.
func AppendTimes[T Row](to []byte, rows []T) []byte {
	var before, distance int64
	for i, r := range rows {
		to = binary.AppendVarint(to, r.At()-before-distance)
		if i > 0 {
			distance = r.At() - before
		}
		before = r.At()
	}
	return to
}

// AppendText appends a text with a length prefix.
func AppendText[T string | []byte](to []byte, text T) []byte {
	return append(binary.AppendUvarint(to, uint64(len(text))), text...)
}

const maxDecimals = 15

// split represents v as whole/scale plus a correction, rest, which is the difference between the bits
// of that quotient and of v. rest is 0 for what a sensor reports and small for 51.846000000000004.
// It makes every other value exact too, including NaN and -0.
func split(v, scale float64) (whole, rest int64) {
	if scaled := math.Round(v * scale); math.Abs(scaled) < 1<<53 {
		whole = int64(scaled)
	}
	return whole, int64(math.Float64bits(v) - math.Float64bits(float64(whole)/scale))
}

// appendFloats appends n floats: first the number of decimals that encodes a sample of them most
// compactly, then the deltas of the scaled integers, then the corrections. See split.
func appendFloats(to []byte, n int, value func(int) float64) []byte {
	length := func(v int64) int { return bits.Len64(uint64(v<<1 ^ v>>63)) }
	best, shortest := 0, math.MaxInt
	for decimals := range maxDecimals + 1 {
		size, rests, before := 0, 0, int64(0)
		for i := 0; i < n; i += 1 + n/16 {
			whole, rest := split(value(i), math.Pow10(decimals))
			size = size + length(whole-before)
			rests = rests + length(rest)
			before = whole
		}
		if size+rests < shortest {
			best, shortest = decimals, size+rests
		}
		if rests == 0 {
			break
		}
	}
	to = append(to, byte(best))
	var before int64
	rests, scale := make([]byte, 0, n), math.Pow10(best)
	for i := range n {
		whole, rest := split(value(i), scale)
		to = binary.AppendVarint(to, whole-before)
		rests = binary.AppendVarint(rests, rest)
		before = whole
	}
	return append(to, rests...)
}

// Input reads varints. After an error it returns zeros, and End reports the error.
type Input struct {
	Data   []byte
	failed bool
}

func (in *Input) fail() { in.Data, in.failed = nil, true }

// End returns ErrDamaged if a read has failed, or if data is left over.
func (in *Input) End() error {
	if in.failed || len(in.Data) > 0 {
		return ErrDamaged
	}
	return nil
}

func (in *Input) Unsigned() uint64 {
	if data := in.Data; len(data) > 0 && data[0] < 0x80 {
		in.Data = data[1:]
		return uint64(data[0])
	}
	v, n := uvarint(in.Data)
	if n <= 0 {
		in.fail()
		return 0
	}
	in.Data = in.Data[n:]
	return v
}

func (in *Input) Signed() int64 {
	v := in.Unsigned()
	return int64(v>>1) ^ -int64(v&1)
}

// Count reads the number of items that follow, each of at least a byte. It fails beyond limit.
func (in *Input) Count(limit int) int {
	n := in.Unsigned()
	if n > uint64(max(0, min(limit, len(in.Data)))) {
		in.fail()
		return 0
	}
	return int(n)
}

func (in *Input) Bytes() []byte {
	n := in.Count(math.MaxInt)
	taken := in.Data[:n]
	in.Data = in.Data[n:]
	return taken
}

func (in *Input) times(n int, set func(int, int64)) {
	var before, distance int64
	for i := range n {
		at := before + distance + in.Signed()
		if at < 0 || i > 0 && at <= before {
			in.fail()
		}
		if i > 0 {
			distance = at - before
		}
		before = at
		set(i, at)
	}
}

func (in *Input) floats(n int, set func(int, float64)) {
	scale := math.Pow10(int(min(in.Unsigned(), maxDecimals)))
	wholes := *in
	for range n {
		in.Unsigned()
	}
	var whole int64
	for i := range n {
		whole += wholes.Signed()
		set(i, math.Float64frombits(math.Float64bits(float64(whole)/scale)+uint64(in.Signed())))
	}
}

// FirstFrom returns the index of the first row at or after a time.
func FirstFrom[T Row](rows []T, at int64) int {
	return sort.Search(len(rows), func(i int) bool { return rows[i].At() >= at })
}
