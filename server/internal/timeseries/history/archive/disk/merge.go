package disk

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"math"

	"banyan/server/internal/timeseries/history/archive/codec"
)

// Merge stores points, which are in order, and returns how many samples were new. A stored point
// wins over another of the same time, so merging the same points twice changes nothing.
func (tx *Tx) Merge(ctx context.Context, key Key, points []Point, through int64) (samples int, err error) {
	clear(tx.DB.cache)
	s, err := tx.DB.FindSeries(ctx, tx, key)
	if err != nil || len(points) == 0 && (s.ID == 0 || through == 0) {
		return 0, err
	}
	if text := key.Text(); s.key != text {
		const upsert = `INSERT INTO series (id, key, identity, last, open, expired) VALUES (nullif(?1, 0), ?2, ?3, 0, 0, 0)
			ON CONFLICT (id) DO UPDATE SET key = ?2, identity = ?3, block_type = ?4 RETURNING id`
		identity := key.Identity()
		if err := tx.QueryRowContext(ctx, upsert, s.ID, text, identity[:], s.blockType).Scan(&s.ID); err != nil {
			return 0, err
		}
		if s.key = text; s.blockType != 0 {
			if err := tx.noteMixed(ctx); err != nil {
				return 0, err
			}
		}
	}
	var added, removed []Point // as far as rollups cover them
	newest, filled := s, false
	err = s.samples(key.Type).rewrite(ctx, tx, s, points, func(old, incoming []Point) []Point {
		merged := interleave(old, incoming, key.Via != "", func(p Point) {
			if !p.IsGap() {
				samples++
			}
			if p.Time >= newest.Last {
				newest.Last, newest.open = p.Time, !p.IsGap()
			}
			if p.Time <= s.rolled {
				added = append(added, p)
			}
		})
		if incoming[0].Time <= s.rolled {
			removed = append(removed, droppedGaps(old, merged, s.rolled)...)
		}
		behind := len(old) == 0 && leavesRollupsBehind(&s, incoming)
		filled = filled || behind || fillsDenseBlock(merged)
		return merged
	})
	if err != nil {
		return 0, err
	}
	const update = "UPDATE series SET last = ?, open = ?, through = ? WHERE id = ?"
	if _, err := tx.ExecContext(ctx, update, newest.Last, newest.open, cmp.Or(through, s.Through), s.ID); err != nil {
		return 0, err
	}
	if err := tx.amend(ctx, s, key.Type, added, removed); err != nil || !filled {
		return samples, err
	}
	return samples, tx.RollUp(ctx, &newest, key.Type, newest.Last, maxRollUpBlocks)
}

// droppedGaps returns the gaps up to a time that a merge has removed.
func droppedGaps(old, merged []Point, through int64) (dropped []Point) {
	for _, p := range old {
		if p.IsGap() && p.Time <= through {
			if i := codec.FirstFrom(merged, p.Time); i == len(merged) || merged[i] != p {
				dropped = append(dropped, p)
			}
		}
	}
	return dropped
}

// interleave merges two ordered lists and reports each incoming point that it keeps. The gap that
// ends an imported sample is dropped where a point of the other list comes before or with it: that
// one has taken over, and has its own end. If verbatim is set, every incoming gap stays.
func interleave(old, incoming []Point, verbatim bool, added func(Point)) []Point {
	merged := make([]Point, 0, len(old)+len(incoming))
	lastIsNew, repeated := false, int64(0)
	for len(old)+len(incoming) > 0 {
		isNew := len(old) == 0 || len(incoming) > 0 && incoming[0].Time < old[0].Time
		if !isNew && len(incoming) > 0 && incoming[0].Time == old[0].Time {
			if (old[0].Code == codec.GapNoData || old[0].Code == codec.GapDeleted) && !incoming[0].IsGap() {
				old = old[1:]
			} else {
				repeated, incoming = incoming[0].Time, incoming[1:]
			}
			continue
		}
		var p Point
		if isNew {
			p, incoming = incoming[0], incoming[1:]
		} else {
			p, old = old[0], old[1:]
		}
		if p.Code == codec.GapNoData && len(merged) > 0 && lastIsNew != isNew && (!verbatim || !isNew && p.Time != repeated) {
			continue
		}
		if merged, lastIsNew = append(merged, p), isNew; isNew {
			added(p)
		}
	}
	return merged
}

// rewrite combines ordered rows with the blocks that they fall into or follow, one block at a time.
func (l level[T]) rewrite(ctx context.Context, tx *Tx, s Series, rows []T, combine func(old, incoming []T) []T) error {
	for len(rows) > 0 {
		first, next := rows[0].At(), int64(math.MaxInt64)
		if first <= s.Last {
			const following = "SELECT coalesce(min(first), ?) FROM blocks WHERE series = ? AND level = ? AND first > ?"
			if err := tx.QueryRowContext(ctx, following, next, s.ID, l.number, first).Scan(&next); err != nil {
				return err
			}
		}
		n := codec.FirstFrom(rows, next)
		old, err := l.take(ctx, tx, s.ID, first, n)
		if err != nil {
			return err
		}
		if err := l.put(ctx, tx, s.ID, combine(old, rows[:n])); err != nil {
			return err
		}
		rows = rows[n:]
	}
	return nil
}

// roomBelow returns the number of rows below which a block is rewritten to append to it. Filling one
// that is half full saves little space if the new rows then need as many blocks anyway, and would
// write many samples twice. A few rows do fill it.
func roomBelow(adding int) int {
	if adding < BlockRows/4 {
		return BlockRows
	}
	return max(BlockRows/2, BlockRows-(adding-1)%BlockRows)
}

// take removes and returns the block that contains a time, or that precedes it and has room.
func (l level[T]) take(ctx context.Context, tx *Tx, series, at int64, adding int) ([]T, error) {
	const take = `DELETE FROM blocks WHERE rowid = (
		SELECT rowid FROM blocks WHERE series = ?1 AND level = ?2 AND first <= ?3 ORDER BY first DESC LIMIT 1
	) AND (last >= ?3 OR count < ?4 AND first + ?5 > ?3) RETURNING data`
	var packed []byte
	err := tx.QueryRowContext(ctx, take, series, l.number, at, roomBelow(adding), l.span).Scan(&packed)
	if errors.Is(err, sql.ErrNoRows) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	return l.open(tx.DB, packed)
}

// replace passes the rows of all blocks that overlap a time range, both ends included, through
// change. That may add rows within the range. A damaged block is deleted, and is the only change.
func (l level[T]) replace(ctx context.Context, tx *Tx, series, from, through int64, change func([]T) []T) error {
	const blocks = `SELECT first, data FROM blocks WHERE series = ?1 AND level = ?2 AND first <= ?4 AND first >= coalesce(
		(SELECT max(first) FROM blocks WHERE series = ?1 AND level = ?2 AND first <= ?3), 0)
		AND (last >= ?3 OR count < ?5 AND first + ?6 > ?3) ORDER BY first`
	const remove = "DELETE FROM blocks WHERE series = ? AND level = ? AND first BETWEEN ? AND ?"
	var rows []T
	var first int64
	var packed []byte
	err := EachRow(ctx, tx, blocks, []any{series, l.number, from, through, BlockRows, l.span}, []any{&first, &packed}, func() error {
		more, err := l.open(tx.DB, packed)
		rows = append(rows, more...)
		return err
	})
	if errors.Is(err, codec.ErrDamaged) {
		_, failure := tx.ExecContext(ctx, remove, series, l.number, first, first)
		return cmp.Or(failure, err)
	}
	if err == nil && len(rows) > 0 {
		_, err = tx.ExecContext(ctx, remove, series, l.number, rows[0].At(), first)
	}
	if err != nil {
		return err
	}
	return l.put(ctx, tx, series, change(rows))
}
