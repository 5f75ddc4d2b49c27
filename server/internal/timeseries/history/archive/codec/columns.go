package codec

import (
	"bytes"
	"math"
	"slices"
	"sync"

	"banyan/model"
)

// Columns holds encoded points decoded into columns, so that a reader pays only for building the
// Points that it needs. It reuses its memory.
type Columns struct {
	Times []int64
	// AllGood is set if every point is a value of good quality.
	AllGood bool

	typ           model.Type
	codes         []uint16
	values, rests []int64 // a float is values[i]/scale, with rests[i] added to its bits; see split
	scale         float64
	texts         [][]byte
}

var idleColumns = sync.Pool{New: func() any { return &Columns{} }}

// DecodePoints reads at most limit points, in strictly ascending order of time.
func DecodePoints(t model.Type, data []byte, limit int) ([]Point, error) {
	c := idleColumns.Get().(*Columns) //nolint:forcetypeassert // nothing else is stored
	defer idleColumns.Put(c)

	err := c.Decode(t, data, limit)
	points := c.AppendAll(make([]Point, 0, len(c.Times)))
	clear(c.texts)
	return points, err
}

// Decode reads the output of EncodePoints, as DecodePoints does. Texts still refer to data.
func (c *Columns) Decode(t model.Type, data []byte, limit int) error {
	in := &Input{Data: data}
	n := in.Count(limit)
	c.typ = t
	c.decodeTimes(in, n)

	c.codes = c.codes[:0]
	if c.AllGood = in.skipZeros(n); !c.AllGood {
		for range n {
			c.codes = append(c.codes, uint16(in.Unsigned()))
		}
	}

	c.rests, c.texts = c.rests[:0], c.texts[:0]
	switch {
	case t == model.TypeFloat64:
		c.scale = math.Pow10(int(min(in.Unsigned(), maxDecimals)))
		c.decodeValues(in, n)
		if !in.skipZeros(n) {
			c.rests = in.signedColumn(c.rests, n)
		}
	case t.IsScalar():
		c.decodeValues(in, n)
	default:
		for range n {
			c.texts = append(c.texts, in.Bytes())
		}
	}
	return in.End()
}

func (c *Columns) decodeTimes(in *Input, n int) {
	c.Times = in.signedColumn(c.Times, n)
	if n == 0 {
		return
	}

	at, distance := c.Times[0], int64(0)
	ascending := at >= 0
	for i, change := range c.Times[1:] {
		distance += change
		at += distance
		c.Times[i+1] = at
		ascending = ascending && distance > 0 && at > 0
	}
	if !ascending {
		in.fail()
	}
}

func (c *Columns) decodeValues(in *Input, n int) {
	c.values = in.signedColumn(c.values, n)
	var value int64
	for i, change := range c.values {
		value += change
		c.values[i] = value
	}
}

// Point returns the point at an index.
func (c *Columns) Point(i int) Point {
	p := Point{Time: c.Times[i]}
	if !c.AllGood {
		p.Code = c.codes[i]
	}

	switch {
	case len(c.texts) > 0:
		p.Text = string(c.texts[i])
	case p.HasValue():
		p.Bits = c.bits(i)
	}
	return p
}

func (c *Columns) bits(i int) uint64 {
	if c.typ != model.TypeFloat64 {
		return uint64(c.values[i])
	}
	bits := math.Float64bits(float64(c.values[i]) / c.scale)
	if len(c.rests) > 0 {
		bits += uint64(c.rests[i])
	}
	return bits
}

// AppendAll appends every point.
func (c *Columns) AppendAll(points []Point) []Point { return c.AppendRange(points, 0, len(c.Times)) }

// AppendRange appends the points with indexes in [from, until).
func (c *Columns) AppendRange(points []Point, from, until int) []Point {
	start := len(points)
	points = slices.Grow(points, until-from)[:start+until-from]
	added := points[start:]
	if !c.AllGood || !c.typ.IsScalar() {
		for i := range added {
			added[i] = c.Point(from + i)
		}
		return points
	}

	// Setting two fields in place is several times as fast as copying whole points.
	clear(added)
	for i := range added {
		added[i].Time = c.Times[from+i]
		added[i].Bits = c.bits(from + i)
	}
	return points
}

// skipZeros skips n numbers if each of them is a zero byte, and reports whether it did.
func (in *Input) skipZeros(n int) bool {
	if n > len(in.Data) || bytes.Count(in.Data[:n], []byte{0}) < n {
		return false
	}
	in.Data = in.Data[n:]
	return true
}

// signedColumn reads n signed numbers into the memory of an earlier result.
func (in *Input) signedColumn(to []int64, n int) []int64 {
	to = slices.Grow(to[:0], n)[:n]
	data, read := in.Data, 0
	for i := range to {
		var v uint64
		if read < len(data) && data[read] < 0x80 {
			v = uint64(data[read])
			read++
		} else {
			var size int
			if v, size = uvarint(data[read:]); size <= 0 {
				clear(to[i:])
				in.fail()
				return to
			}
			read += size
		}
		to[i] = int64(v>>1) ^ -int64(v&1)
	}
	in.Data = data[read:]
	return to
}
