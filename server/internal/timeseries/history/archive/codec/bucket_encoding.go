package codec

import (
	"encoding/binary"
	"math"
	"slices"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/rollup"
)

// EncodeBuckets encodes rollups in their first format, without the fields that were added later.
func EncodeBuckets(buckets []Bucket) []byte {
	to := AppendTimes(binary.AppendUvarint(nil, uint64(len(buckets))), buckets)
	for _, b := range buckets {
		to = binary.AppendUvarint(to, uint64(b.Count)<<2|model.Bool(b.Holds).Bits()<<1|model.Bool(b.Gap).Bits())
	}
	for _, b := range buckets {
		to = binary.AppendVarint(to, b.LastTime-b.Time)
	}
	for _, column := range bucketColumns {
		to = appendFloats(to, len(buckets), func(i int) float64 { return *column(&buckets[i]) })
	}
	return to
}

// DecodeBuckets reads at most limit rollups that EncodeBuckets wrote, in strictly ascending order
// of time. See Estimate.
func DecodeBuckets(data []byte, limit int) ([]Bucket, error) {
	in := &Input{Data: data}
	buckets := make([]Bucket, in.Count(limit))
	in.times(len(buckets), func(i int, at int64) { buckets[i].Time = at })
	for i := range buckets {
		n := in.Unsigned()
		buckets[i].Count = int64(n >> 2)
		buckets[i].Holds = n&2 != 0
		buckets[i].Gap = n&1 != 0
	}
	for i := range buckets {
		buckets[i].LastTime = buckets[i].Time + in.Signed()
	}
	for _, column := range bucketColumns {
		in.floats(len(buckets), func(i int, v float64) { *column(&buckets[i]) = v })
	}
	return buckets, in.End()
}

var bucketColumns = [...]func(*Bucket) *float64{
	func(b *Bucket) *float64 { return &b.Min }, func(b *Bucket) *float64 { return &b.Max },
	func(b *Bucket) *float64 { return &b.Sum }, func(b *Bucket) *float64 { return &b.Last },
}

// A rollup has seven numbers, of which a counter needs four and a constant none. So each number is
// predicted from the earlier ones in this list, and is stored only where that guess is wrong.
var rollupColumns = [...]struct {
	field func(*Bucket) *float64
	guess func(b *Bucket, lastBefore float64) float64
}{
	{func(b *Bucket) *float64 { return &b.Last }, func(_ *Bucket, lastBefore float64) float64 { return lastBefore }},
	{func(b *Bucket) *float64 { return &b.First }, func(b *Bucket, _ float64) float64 { return b.Last }},
	{func(b *Bucket) *float64 { return &b.Min }, func(b *Bucket, _ float64) float64 { return min(b.First, b.Last) }},
	{func(b *Bucket) *float64 { return &b.Max }, func(b *Bucket, _ float64) float64 { return max(b.First, b.Last) }},
	{func(b *Bucket) *float64 { return &b.Increase }, func(b *Bucket, _ float64) float64 { return rollup.Rise(b.First, b.Last) }},
	{func(b *Bucket) *float64 { return &b.Sum }, func(b *Bucket, _ float64) float64 { return b.Last * float64(b.Count) }},
	{func(b *Bucket) *float64 { return &b.Area }, func(b *Bucket, _ float64) float64 { return b.First * float64(b.Held) }},
}

// The flags of an encoded rollup.
const (
	flagHolds = 1 << iota
	flagGap
	flagEstimated
	flagTimes // FirstTime, ReadTime and Held are stored, because they differ from plainTimes
)

// RollupsMark is the first byte of the output of EncodeRollups. The output of EncodeBuckets begins
// with it only for an empty list, which is never stored.
const RollupsMark = 0

// plainTimes returns the FirstTime, ReadTime and Held that a stored bucket has if its points are
// either all good or all bad.
func plainTimes(b *Bucket) [3]int64 {
	if b.Count == 0 {
		return [3]int64{}
	}
	return [3]int64{b.Begin, b.LastTime, b.LastTime - b.Begin}
}

func RollupTimesSize(buckets []Bucket) int { return len(EncodeRollupTimes(buckets)) }

// EncodeRollupTimes returns the prefix of EncodeRollups that holds no values. It is the same for
// variables that are polled together.
func EncodeRollupTimes(buckets []Bucket) []byte {
	to := AppendTimes(binary.AppendUvarint([]byte{RollupsMark}, uint64(len(buckets))), buckets)
	var counts, begins, ends, times []byte
	before := &Bucket{}
	for i := range buckets {
		b := &buckets[i]
		set := model.Bool(b.Holds).Bits()*flagHolds | model.Bool(b.Gap).Bits()*flagGap | model.Bool(b.Estimated).Bits()*flagEstimated
		if plain, actual := plainTimes(b), [3]int64{b.FirstTime, b.ReadTime, b.Held}; plain != actual {
			set |= flagTimes
			for n := range actual {
				times = binary.AppendVarint(times, actual[n]-plain[n])
			}
		}
		to = append(to, byte(set))
		counts = binary.AppendVarint(counts, b.Count-before.Count)
		begins = binary.AppendVarint(begins, b.Begin-b.Time-(before.Begin-before.Time))
		ends = binary.AppendVarint(ends, b.LastTime-b.Begin-(before.LastTime-before.Begin))
		before = b
	}
	return slices.Concat(to, counts, begins, ends, times)
}

// EncodeRollups encodes rollups with all their fields. The encoding is stored, and never changes.
func EncodeRollups(buckets []Bucket) []byte { return encodeRollups(buckets, [len(rollupColumns)]int{}) }

// EncodeRollupBlock is EncodeRollups for the disk. Where Increase and Area use all their digits it
// rounds them to eleven digits, and Sum to thirteen. The values of samples stay exact.
func EncodeRollupBlock(buckets []Bucket) []byte {
	return encodeRollups(buckets, [len(rollupColumns)]int{4: 16, 5: 8, 6: 16})
}

// encodeRollups encodes rollups. In each column that is not stored as decimals, it rounds off the
// lowest spareBits bits.
func encodeRollups(buckets []Bucket, spareBits [len(rollupColumns)]int) []byte {
	to := EncodeRollupTimes(buckets)
	var columns [len(rollupColumns)][]float64
	lastBefore := 0.0
	for i := range buckets {
		b, stored := &buckets[i], byte(0)
		for n, column := range rollupColumns {
			if v := *column.field(b); math.IsNaN(v) || math.Float64bits(v) != math.Float64bits(column.guess(b, lastBefore)) {
				stored = stored | 1<<n
				columns[n] = append(columns[n], v)
			}
		}
		to = append(to, stored)
		lastBefore = b.Last
	}
	for n, values := range columns {
		if len(values) > 0 {
			to = appendColumn(to, values, spareBits[n])
		}
	}
	return to
}

// rawColumn stands in place of the number of decimals before a column of plain floats.
const rawColumn = 0x7f

// appendColumn appends values as decimals, unless they use all their digits. In that case it appends
// the first byte of every value, then the second byte and so on, so that the exponents compress.
func appendColumn(to []byte, values []float64, spareBits int) []byte {
	if decimal := appendFloats(to, len(values), func(i int) float64 { return values[i] }); len(decimal)-len(to) <= 1+(8-spareBits/8)*len(values) {
		return decimal
	}
	for i, v := range values {
		if unit := uint64(1) << spareBits; math.Abs(v) < math.MaxFloat64/2 {
			values[i] = math.Float64frombits((math.Float64bits(v) + unit/2) &^ (unit - 1))
		}
	}
	to = append(to, rawColumn)
	for shift := 56; shift >= 0; shift -= 8 {
		for _, v := range values {
			to = append(to, byte(math.Float64bits(v)>>shift))
		}
	}
	return to
}

// column reads what appendColumn wrote.
func (in *Input) column(values []float64) {
	n := len(values)
	if len(in.Data) <= 8*n || in.Data[0] != rawColumn {
		in.floats(n, func(i int, v float64) { values[i] = v })
		return
	}
	for i := range values {
		var bits uint64
		for at := 1 + i; at <= 8*n; at += n {
			bits = bits<<8 | uint64(in.Data[at])
		}
		values[i] = math.Float64frombits(bits)
	}
	in.Data = in.Data[1+8*n:]
}

// DecodeRollups reads at most limit rollups that EncodeRollups wrote, in strictly ascending order
// of time.
func DecodeRollups(data []byte, limit int) ([]Bucket, error) {
	in := &Input{Data: data}
	if in.Unsigned() != RollupsMark {
		return nil, ErrDamaged
	}
	buckets := make([]Bucket, in.Count(limit))
	in.times(len(buckets), func(i int, at int64) { buckets[i].Time = at })
	flags := make([]uint16, len(buckets))
	for i := range flags {
		b, set := &buckets[i], uint16(in.Unsigned())
		flags[i] = set
		b.Holds = set&flagHolds != 0
		b.Gap = set&flagGap != 0
		b.Estimated = set&flagEstimated != 0
	}

	var count, begin, span int64
	for i := range buckets {
		count += in.Signed()
		if count < 0 {
			in.fail()
		}
		buckets[i].Count = count
	}
	for i := range buckets {
		begin += in.Signed()
		buckets[i].Begin = buckets[i].Time + begin
	}

	for i := range buckets {
		span += in.Signed()
		buckets[i].LastTime = buckets[i].Begin + span
	}
	for i := range buckets {
		times := plainTimes(&buckets[i])
		for n := 0; n < len(times) && flags[i]&flagTimes != 0; n++ {
			times[n] += in.Signed()
		}
		buckets[i].FirstTime = times[0]
		buckets[i].ReadTime = times[1]
		buckets[i].Held = times[2]
	}
	for i := range flags {
		flags[i] = uint16(in.Unsigned())
	}
	in.rollupColumns(buckets, flags)
	return buckets, in.End()
}

// rollupColumns reads the values. flags has a bit for each column that is stored.
func (in *Input) rollupColumns(buckets []Bucket, flags []uint16) {
	values := make([]float64, len(buckets))
	for n, column := range rollupColumns {
		stored := 0
		for _, set := range flags {
			stored += int(set >> n & 1)
		}
		if stored > 0 {
			in.column(values[:stored])
		}
		next, lastBefore := values, 0.0
		for i := range buckets {
			b := &buckets[i]
			if flags[i]&(1<<n) != 0 {
				*column.field(b), next = next[0], next[1:]
			} else {
				*column.field(b) = column.guess(b, lastBefore)
			}
			lastBefore = b.Last
		}
	}
}
