package disk

import (
	"cmp"
	"slices"

	"banyan/server/internal/timeseries/history/archive/codec"
)

// blockDecoder reads blocks of samples, each into the memory of the one before.
type blockDecoder struct {
	columns codec.Columns
	picked  []int
	points  []Point
}

// takeDecoder lends out the connection's decoder. A visitor that scans too gets another.
func (d *DB) takeDecoder() *blockDecoder {
	b := cmp.Or(d.block, &blockDecoder{})
	d.block = nil
	return b
}

func (d *DB) returnDecoder(b *blockDecoder) { d.block = b }

// decode returns the points of a block that a range needs, and the last one before it. It takes
// the buffered points that are still to come, since those among the block's may change the quality.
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
