package disk

import (
	"context"
	"errors"

	"banyan/server/internal/timeseries/history/archive/codec"
)

type row interface {
	codec.Row
	comparable
}

// level describes how the rows of one resolution, samples or rollups, are stored in blocks.
type level[T row] struct {
	number int
	span   int64 // the longest time in a block, so that retention need not wait for a slow series
	encode func([]T) []byte
	decode func([]byte) ([]T, error)
	common func([]T) int    // the length of the encoded prefix that depends only on the times
	lost   func(at int64) T // returns the gap row that stands for a lost block
}

// The levels of a series, and the most rows in a block.
const (
	LevelSamples = 0
	LevelRollups = 1
	LevelDays    = 2
	BlockRows    = 512
)

// Scan visits the rows before until in order, beginning with the block that has the last row before
// from. It ends when visit returns false.
func (l level[T]) Scan(ctx context.Context, d *DB, s *Series, from, until int64, visit func(T) bool) error {
	return d.walk(ctx, s, l.number, from, until, func(b *block) error {
		rows, err := l.rows(d, b)
		if err != nil {
			return err
		}
		for _, r := range rows {
			if r.At() >= until || !visit(r) {
				return ErrEnough
			}
		}
		return nil
	})
}

// rows decodes a block. Damage is an error for a block in the table, and a gap for one in a segment.
func (l level[T]) rows(d *DB, b *block) (rows []T, err error) {
	switch {
	case b.lost:
		return []T{l.lost(b.First)}, nil
	case b.seg == nil:
		return l.unpack(d, b.data)
	}

	if rows, err = l.segmentRows(d, b); errors.Is(err, codec.ErrDamaged) {
		return []T{l.lost(b.First)}, nil
	}
	return rows, err
}

// segmentRows decodes a block that is in a segment.
func (l level[T]) segmentRows(d *DB, b *block) ([]T, error) {
	data, err := d.reader.Read(d.unpacked[:0], &b.Block)
	if err != nil {
		return nil, err
	}
	d.keepUnpacked(data)
	return l.decode(data)
}

// continueLost wraps a visitor of the points from a time on. If the samples just before that time
// are lost, the visitor first gets a gap. Rollups that end there do not show the loss, so their last
// value would otherwise seem to hold. Call each for every point, and end afterwards.
func continueLost(from int64, visit func(Point)) (each func(Point), end func()) {
	lost := false
	end = func() {
		if lost {
			visit(Point{Time: from, Code: codec.GapLost})
		}
		lost = false
	}
	return func(p Point) {
		if p.Time <= from {
			lost = p.Time < from && p.Code == codec.GapLost
		} else {
			end()
		}
		if p.Time >= from {
			visit(p)
		}
	}, end
}

// firstBlock encodes the first block of some ordered rows. It returns the number of rows in it, the
// encoding, and the length of the prefix that depends only on their times.
func (l level[T]) firstBlock(rows []T) (n int, encoded []byte, times int) {
	n = codec.FirstFrom(rows[:min(len(rows), BlockRows)], rows[0].At()+l.span)
	return n, l.encode(rows[:n]), l.common(rows[:n])
}

// remove deletes a block from the table, or supersedes it if it is in a segment.
func (tx *Tx) remove(ctx context.Context, series int64, b *block) error {
	tx.DB.touch(series, b.First)
	switch {
	case b.lost:
		return nil
	case b.seg == nil:
		_, err := tx.ExecContext(ctx, "DELETE FROM blocks WHERE rowid = ?", b.rowid)
		return err
	}

	if err := tx.supersede(ctx, b.seg, series, b.First); err != nil {
		return err
	}
	return tx.updateEnds(ctx, "filed = max(0, filed - ?)", tx.release(b), series)
}

// removeAll removes blocks that a walk has collected.
func (tx *Tx) removeAll(ctx context.Context, series int64, blocks []block) error {
	for i := range blocks {
		if err := tx.remove(ctx, series, &blocks[i]); err != nil {
			return err
		}
	}
	return nil
}
