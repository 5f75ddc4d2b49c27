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

// level is how rows of one resolution are kept in blocks.
type level[T row] struct {
	number int
	span   int64 // of a block at most, so that retention does not wait for a slow series to fill it
	encode func([]T) []byte
	decode func([]byte) ([]T, error)
	common func([]T) int // how many of the first encoded bytes depend on the times alone
	lost   func(at int64) T
}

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

// rows decodes a block. A damaged one is an error in the table, and a gap in a segment.
func (l level[T]) rows(d *DB, b *block) (rows []T, err error) {
	switch {
	case b.lost:
		return []T{l.lost(b.First)}, nil
	case b.in == nil:
		return l.open(d, b.data)
	}

	if rows, err = l.filedRows(d, b); errors.Is(err, codec.ErrDamaged) {
		return []T{l.lost(b.First)}, nil
	}
	return rows, err
}

func (l level[T]) filedRows(d *DB, b *block) ([]T, error) {
	data, err := d.reader.Read(d.unpacked[:0], &b.Block)
	if err != nil {
		return nil, err
	}
	d.keepUnpacked(data)
	return l.decode(data)
}

// continueLost wraps a visitor of the points from a time on. If the samples before that time are lost, it
// first gets a gap: rollups that end there do not know of the loss, and their last value would seem to hold.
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

// firstBlock returns how many of some ordered rows make a block, their encoding, and the length of
// its beginning that depends on their times alone.
func (l level[T]) firstBlock(rows []T) (n int, encoded []byte, times int) {
	n = codec.FirstFrom(rows[:min(len(rows), BlockRows)], rows[0].At()+l.span)
	return n, l.encode(rows[:n]), l.common(rows[:n])
}

// remove deletes a block, or makes it no longer count if it is in a segment.
func (tx *Tx) remove(ctx context.Context, series int64, b *block) error {
	tx.DB.touch(series, b.First)
	switch {
	case b.lost:
		return nil
	case b.in == nil:
		_, err := tx.ExecContext(ctx, "DELETE FROM blocks WHERE rowid = ?", b.rowid)
		return err
	}

	if err := tx.supersede(ctx, b.in, series, b.First); err != nil {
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
