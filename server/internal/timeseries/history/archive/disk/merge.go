package disk

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"banyan/server/internal/timeseries/history/archive/codec"
)

// Merge stores points, which are in order, and returns how many samples were new. A stored point
// wins over another of the same time, so merging the same points twice changes nothing.
func (tx *Tx) Merge(ctx context.Context, key Key, points []Point, through int64) (samples int, err error) {
	clear(tx.DB.cache)
	s, err := tx.DB.FindSeries(ctx, tx, key)
	nothingToStore := len(points) == 0 && (s.ID == 0 || through == 0)
	if err != nil || nothingToStore {
		return 0, err
	}
	if err := tx.setKey(ctx, &s, key); err != nil {
		return 0, err
	}

	var added, removed []Point // the changes at times that stored rollups cover
	newest, rollUpDue := s, false
	err = s.samples(key.Type).rewrite(ctx, tx, &s, points, func(old, incoming []Point) []Point {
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
		rollUpDue = rollUpDue || behind || fillsDenseBlock(merged)
		return merged
	})
	if err != nil {
		return 0, err
	}

	if err := tx.updateEnds(ctx, "last = ?, open = ?, through = ?", newest.Last, newest.open, cmp.Or(through, s.Through), s.ID); err != nil {
		return 0, err
	}
	if err := tx.updateRollups(ctx, s, key.Type, added, removed); err != nil || !rollUpDue {
		return samples, err
	}
	return samples, tx.RollUp(ctx, &newest, key.Type, newest.Last, maxRollUpBlocks)
}

// Row returns the row of a series. It adds the row, or updates its key, if necessary. first is the
// first item of the series' buffer. If that is a unit mark, a new row gets the unit at once, which
// saves writing its page again.
func (tx *Tx) Row(ctx context.Context, key Key, first Point) (Series, error) {
	s, err := tx.DB.FindSeries(ctx, tx, key)
	isNew := s.ID == 0
	if err == nil {
		err = tx.setKey(ctx, &s, key)
	}
	if err == nil && isNew && first.Code == codec.MarkUnit {
		err = tx.putUnits(ctx, s, []UnitSince{{first.Time, first.Text}})
	}
	return s, err
}

// setKey gives the result of FindSeries a key. It inserts the row if there is none.
func (tx *Tx) setKey(ctx context.Context, s *Series, key Key) (err error) {
	text := key.Text()
	if s.key == text {
		return nil
	}
	clear(tx.DB.cache)
	tx.KeepsRows, s.key = false, text
	if s.ID == 0 {
		s.ID, err = tx.insertSeries(ctx, key)
		return err
	}

	identity := key.Identity()
	_, err = tx.ExecContext(ctx, "UPDATE series SET key = ?, identity = ?, block_type = ? WHERE id = ?", text, identity[:], s.blockType, s.ID)
	if err != nil || s.blockType == 0 {
		return err
	}
	return tx.noteMixed(ctx)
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

// interleave merges two ordered lists, and calls added for each incoming point that it keeps. At
// equal times the old point wins, except that a sample replaces a no-data, deleted or lost gap.
//
// A GapNoData, which ends an imported sample, is dropped if it directly follows a point of the other
// list: that point has taken over, and has its own end. If verbatim is set, such incoming gaps stay.
//
// A GapLost is dropped if both lists have the point before it, and the other list continues. Only a
// verbatim list closes a stored gap that way, because other lists need not be complete.
func interleave(old, incoming []Point, verbatim bool, added func(Point)) []Point {
	merged := make([]Point, 0, len(old)+len(incoming))
	// repeated is the last time that both lists had.
	lastIsNew, repeated := false, int64(0)
	for len(old)+len(incoming) > 0 {
		isNew := len(old) == 0 || len(incoming) > 0 && incoming[0].Time < old[0].Time
		if !isNew && len(incoming) > 0 && incoming[0].Time == old[0].Time {
			replaceable := old[0].Code == codec.GapNoData || old[0].Code == codec.GapDeleted || old[0].Code == codec.GapLost
			if replaceable && !incoming[0].IsGap() {
				old = old[1:]
			} else {
				repeated, incoming = incoming[0].Time, incoming[1:]
			}
			continue
		}
		var p Point
		var otherGoesOn bool
		if isNew {
			p, incoming = incoming[0], incoming[1:]
			otherGoesOn = len(old) > 0
		} else {
			p, old = old[0], old[1:]
			otherGoesOn = verbatim && len(incoming) > 0
		}
		followsShared := len(merged) > 0 && merged[len(merged)-1].Time == repeated
		if p.Code == codec.GapLost && followsShared && otherGoesOn {
			continue
		}
		followsOtherList := len(merged) > 0 && lastIsNew != isNew
		droppable := !verbatim || !isNew && p.Time != repeated
		if p.Code == codec.GapNoData && followsOtherList && droppable {
			continue
		}
		merged = append(merged, p)
		lastIsNew = isNew
		if isNew {
			added(p)
		}
	}
	return merged
}

// rewrite merges ordered rows into the blocks that contain or precede them, one block at a time.
func (l level[T]) rewrite(ctx context.Context, tx *Tx, s *Series, rows []T, combine func(old, incoming []T) []T) error {
	if len(rows) > 0 {
		if err := tx.withhold(ctx, s, l.number, rows[0].At(), rows[len(rows)-1].At()+1, withheld); err != nil {
			return err
		}
	}

	for len(rows) > 0 {
		first, next := rows[0].At(), int64(math.MaxInt64)
		if first <= s.Last {
			err := tx.DB.walk(ctx, s, l.number, first+1, next, func(b *block) error {
				if b.First <= first {
					return nil
				}
				next = b.First
				return ErrEnough
			})
			if err != nil {
				return err
			}
		}
		n := codec.FirstFrom(rows, next)
		old, err := l.take(ctx, tx, s, first, n)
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

// appendLimit returns how few rows a block must have to be rewritten when rows are appended to it.
// Filling a block that is half full saves little space if the new rows need as many blocks anyway,
// and would write many samples twice. A small addition may fill any block that has space.
func appendLimit(adding int) int {
	if adding < BlockRows/4 {
		return BlockRows
	}
	return max(BlockRows/2, BlockRows-(adding-1)%BlockRows)
}

// accepts reports whether rows from a time on belong in a block that begins by then. That is so if
// the block contains the time, or if it is in the table and has fewer than below rows.
func (l level[T]) accepts(b *block, at int64, below int) bool {
	isInTable := b.seg == nil && !b.lost
	hasRoom := b.Count < below && b.First+l.span > at
	return b.Last >= at || isInTable && hasRoom
}

// take removes the block that contains a time, or that precedes it and has space, and returns its rows.
func (l level[T]) take(ctx context.Context, tx *Tx, s *Series, at int64, adding int) (rows []T, damageErr error) {
	var taken []block
	err := tx.DB.walk(ctx, s, l.number, at+1, at+1, func(b *block) error {
		if b.lost { // extending a block past a lost one would hide the gap
			taken, rows, damageErr = nil, nil, nil
		} else if l.accepts(b, at, appendLimit(adding)) {
			taken = append(taken, *b)
			rows, damageErr = l.rows(tx.DB, b)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if err := tx.removeAll(ctx, s.ID, taken); err != nil {
		return nil, err
	}
	return rows, damageErr
}

// replace rewrites all blocks that overlap [from, through] with the rows that change returns for
// theirs. change may add rows within the range. If a block is damaged, replace only deletes that
// block and returns the error.
func (l level[T]) replace(ctx context.Context, tx *Tx, s *Series, from, through int64, change func([]T) []T) error {
	return l.rebuild(ctx, tx, s, from, through, abandoned, false, change)
}

// update is replace for rollups from which nothing is deleted.
func (l level[T]) update(ctx context.Context, tx *Tx, s *Series, from, through int64, change func([]T) []T) error {
	return l.rebuild(ctx, tx, s, from, through, outdated, false, change)
}

// rebuild implements replace, with the marker for damaged segments. Unless always is set, unchanged rows stay in their segments.
func (l level[T]) rebuild(ctx context.Context, tx *Tx, s *Series, from, through, mark int64, always bool, change func([]T) []T) error {
	if err := tx.withhold(ctx, s, l.number, from, through+1, mark); err != nil {
		return err
	}

	var rows []T
	var taken []block
	err := tx.DB.walk(ctx, s, l.number, from+1, through+1, func(b *block) error {
		if !l.accepts(b, from, BlockRows) {
			if b.lost { // the block before a lost one is not adjacent to the range
				rows, taken = nil, nil
			}
			return nil
		}
		more, err := l.rows(tx.DB, b)
		rows = append(rows, more...)
		taken = append(taken, *b)
		return err
	})
	if errors.Is(err, codec.ErrDamaged) {
		if failure := tx.remove(ctx, s.ID, &taken[len(taken)-1]); failure != nil {
			return failure
		}
	}
	if err != nil {
		return err
	}

	var old []T
	if !always && slices.ContainsFunc(taken, func(b block) bool { return b.seg != nil }) {
		old = slices.Clone(rows)
	}
	rows = change(rows)
	if old != nil && slices.Equal(rows, old) {
		return nil
	}
	if err := tx.removeAll(ctx, s.ID, taken); err != nil {
		return err
	}
	return l.put(ctx, tx, s.ID, rows)
}
