package disk

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"math"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
)

// A variable that changes between int64 and float64 keeps its row and its blocks. The row remembers
// the type that they had, and a block in the other one begins with otherTypeMark.
const (
	otherTypeMark = 0 // an ordinary block begins with its number of points, which is never 0
	// mixedVersion is the schema version of a file with such a series, which an older release would misread.
	mixedVersion = 4
)

// Retyped returns the key that the same series has with the other numeric type, if there is one.
func (k Key) Retyped() (Key, bool) {
	k.Type = codec.OtherType(k.Type)
	return k, k.Type != model.TypeNone
}

// noteMixed raises the file to mixedVersion, unless its version is higher already.
func (tx *Tx) noteMixed(ctx context.Context) error {
	if tx.DB.IsSegmented() {
		return nil
	}
	_, err := tx.ExecContext(ctx, fmt.Sprint("PRAGMA user_version = ", mixedVersion))
	return err
}

// samples returns the level of the series' samples, which reads and writes them as values of type t.
func (s *Series) samples(t model.Type) level[Point] {
	stored := cmp.Or(s.blockType, t)
	return level[Point]{
		number: LevelSamples,
		span:   7 * Day,
		encode: func(points []Point) []byte {
			written, points := codec.Widen(t, points)
			if written != stored {
				return append([]byte{otherTypeMark}, codec.EncodePoints(written, points)...)
			}
			return codec.EncodePoints(written, points)
		},
		decode: func(data []byte) ([]Point, error) { return decodeSamples(data, stored, t) },
		common: func(points []Point) int {
			return len(codec.AppendTimes(binary.AppendUvarint(nil, uint64(len(points))), points))
		},
		lost: func(at int64) Point { return Point{Time: at, Code: codec.GapLost} },
	}
}

// typeOfBlock returns the type of a block's samples, and their encoding.
func typeOfBlock(data []byte, stored model.Type) (model.Type, []byte) {
	if other := codec.OtherType(stored); other != model.TypeNone && len(data) > 1 && data[0] == otherTypeMark {
		return other, data[1:]
	}
	return stored, data
}

func decodeSamples(data []byte, stored, wanted model.Type) ([]Point, error) {
	stored, data = typeOfBlock(data, stored)
	points, err := codec.DecodePoints(stored, data, BlockRows)
	return codec.Retype(points, stored, wanted), err
}

// joinOlder merges the series that has the other numeric type into the series of key, and drops it.
func (tx *Tx) joinOlder(ctx context.Context, key Key) error {
	former, _ := key.Retyped()
	old, err := tx.DB.FindSeries(ctx, tx, former)
	newer, failure := tx.DB.FindSeries(ctx, tx, key)
	if err = cmp.Or(err, failure); err != nil {
		return err
	}
	old.blockType = former.Type
	spans, err := tx.joinedUnits(ctx, [2]View{{Series: old, DB: tx.DB, Typ: key.Type}, {Series: newer, DB: tx.DB, Typ: key.Type}})
	if err != nil {
		return err
	}

	for from := int64(1); from != 0; {
		var page Result
		v := View{Series: old, DB: tx.DB, Typ: key.Type}
		if err := v.Points(ctx, Range{From: from, Until: math.MaxInt64, Limit: 64 * BlockRows}, &page); err != nil {
			return err
		}
		if _, err := tx.Merge(ctx, key, page.Points, 0); err != nil {
			return err
		}
		from = page.Next
	}

	coarse, err := tx.DB.CoarseOf(ctx, old)
	if err == nil {
		err = tx.Adopt(ctx, key, coarse)
	}
	joined, failure := tx.DB.FindSeries(ctx, tx, key)
	if err = cmp.Or(err, failure); err != nil {
		return err
	}

	if err := tx.putUnits(ctx, joined, spans); err != nil {
		return err
	}
	return tx.DropSeries(ctx, old.ID)
}

// joinedUnits returns the combined unit spans of two series. Imports can make their samples
// alternate, so where the series overlap every sample is checked. At equal times the second wins.
func (tx *Tx) joinedUnits(ctx context.Context, both [2]View) (_ []UnitSince, err error) {
	var marks []UnitSince
	var from int64
	for i := range both {
		v := &both[i]
		if v.Spans = withUnits(v.units, nil); len(v.Spans) == 0 {
			v.Spans = []UnitSince{{}}
		}

		// The first unit of an imported series has no time.
		const oldest = "SELECT coalesce(min(first), 0) FROM blocks WHERE series = ? AND (level = 0 OR ?)"
		var first int64
		if err := tx.QueryRowContext(ctx, oldest, v.ID, v.Expired > 0 && v.Spans[0].Time == 0).Scan(&first); err != nil {
			return nil, err
		}
		v.Spans[0].Time = min(first, cmp.Or(v.Spans[0].Time, first))
		from = max(from, v.Spans[0].Time)
		marks = append(marks, v.Spans...)
	}

	for i := 0; i < len(both) && err == nil; i++ {
		v := &both[i]
		err = v.Scan(ctx, from, math.MaxInt64, func(p Point) bool {
			if !p.HasValue() {
				return true
			}
			marks = append(marks, UnitSince{p.Time, v.Spans[unitAt(v.Spans, p.Time)].Unit})
			return p.Time <= both[1-i].Last
		})
	}
	return withUnits("", effectiveSpans(SortUnits(marks))), err
}
