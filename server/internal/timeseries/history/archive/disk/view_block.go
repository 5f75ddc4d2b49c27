package disk

import (
	"cmp"
	"slices"

	"banyan/server/internal/timeseries/history/archive/codec"
)

// blockDecoder decodes blocks of samples, reusing its memory from one block to the next.
type blockDecoder struct {
	columns codec.Columns
	picked  []int
	points  []Point
}

// takeDecoder borrows the connection's decoder. A nested scan gets a new one.
func (d *DB) takeDecoder() *blockDecoder {
	b := cmp.Or(d.block, &blockDecoder{})
	d.block = nil
	return b
}

func (d *DB) returnDecoder(b *blockDecoder) { d.block = b }

// decode returns the points of a block that a range needs, and the last point before the range.
// buffered holds the buffered points that are still to come. If one falls within the block it may
// change the quality, so no points are skipped then.
func (b *blockDecoder) decode(data []byte, v *View, r *Range, buffered []Point) ([]Point, error) {
	stored, data := typeOfBlock(data, cmp.Or(v.blockType, v.Typ))
	c := &b.columns
	if err := c.Decode(stored, data, BlockRows); err != nil {
		return nil, err
	}

	first, _ := slices.BinarySearch(c.Times, r.From)
	first = max(0, first-1)
	end, _ := slices.BinarySearch(c.Times, r.Until)
	if first >= end {
		return nil, nil
	}
	interleaved := len(buffered) > 0 && buffered[0].Time <= c.Times[end-1]

	b.points = b.points[:0]
	if r.Steps.Sparse() && c.AllGood && !interleaved {
		b.picked = r.Steps.Pick(b.picked[:0], c.Times[first:end])
		for _, i := range b.picked {
			b.points = c.AppendRange(b.points, first+i, first+i+1)
		}
	} else {
		b.points = c.AppendRange(b.points, first, end)
	}
	return codec.Retype(b.points, stored, v.Typ), nil
}
