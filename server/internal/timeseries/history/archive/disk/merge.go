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
	if err := tx.name(ctx, &s, key); err != nil {
		return 0, err
	}
	var added, removed []Point // as far as rollups cover them
	newest, filled := s, false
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
		filled = filled || behind || fillsDenseBlock(merged)
		return merged
	})
	if err != nil {
		return 0, err
	}
	if err := tx.updateEnds(ctx, "last = ?, open = ?, through = ?", newest.Last, newest.open, cmp.Or(through, s.Through), s.ID); err != nil {
		return 0, err
	}
	if err := tx.amend(ctx, s, key.Type, added, removed); err != nil || !filled {
		return samples, err
	}
	return samples, tx.RollUp(ctx, &newest, key.Type, newest.Last, maxRollUpBlocks)
}

// Row returns the row of a series, which it adds or gives that key if necessary. If the series' buffer
// begins with a unit, a new row gets that at once, so that its page is not written again for it.
func (tx *Tx) Row(ctx context.Context, key Key, first Point) (Series, error) {
	s, err := tx.DB.FindSeries(ctx, tx, key)
	isNew := s.ID == 0
	if err == nil {
		err = tx.name(ctx, &s, key)
	}
	if err == nil && isNew && first.Code == codec.MarkUnit {
		err = tx.putUnits(ctx, s, []UnitSince{{first.Time, first.Text}})
	}
	return s, err
}

// name gives a key to the result of FindSeries.
func (tx *Tx) name(ctx context.Context, s *Series, key Key) (err error) {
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

// interleave merges two ordered lists and reports each incoming point that it keeps. The gap that
// ends an imported sample is dropped where a point of the other list comes before or with it: that
// one has taken over, and has its own end. If verbatim is set, every such incoming gap stays.
//
// A gap of lost samples is dropped if both lists have the point before it, and the other list goes on.
// Only a verbatim list closes a stored gap that way, because others need not be complete.
func interleave(old, incoming []Point, verbatim bool, added func(Point)) []Point {
	merged := make([]Point, 0, len(old)+len(incoming))
	lastIsNew, repeated := false, int64(0)
	for len(old)+len(incoming) > 0 {
		isNew := len(old) == 0 || len(incoming) > 0 && incoming[0].Time < old[0].Time
		if !isNew && len(incoming) > 0 && incoming[0].Time == old[0].Time {
			givesWay := old[0].Code == codec.GapNoData || old[0].Code == codec.GapDeleted || old[0].Code == codec.GapLost
			if givesWay && !incoming[0].IsGap() {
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
		if merged, lastIsNew = append(merged, p), isNew; isNew {
			added(p)
		}
	}
	return merged
}

// rewrite combines ordered rows with the blocks that they fall into or follow, one block at a time.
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

// roomBelow returns the number of rows below which a block is rewritten to append to it. Filling one
// that is half full saves little space if the new rows then need as many blocks anyway, and would
// write many samples twice. A few rows do fill it.
func roomBelow(adding int) int {
	if adding < BlockRows/4 {
		return BlockRows
	}
	return max(BlockRows/2, BlockRows-(adding-1)%BlockRows)
}

// takes reports whether rows from a time on belong into a block that begins by then: it contains that
// time, or is in the table and has fewer than some rows.
func (l level[T]) takes(b *block, at int64, below int) bool {
	isInTable := b.in == nil && !b.lost
	hasRoom := b.Count < below && b.First+l.span > at
	return b.Last >= at || isInTable && hasRoom
}

// take removes and returns the block that contains a time, or that precedes it and has room.
func (l level[T]) take(ctx context.Context, tx *Tx, s *Series, at int64, adding int) (rows []T, damage error) {
	var taken []block
	err := tx.DB.walk(ctx, s, l.number, at+1, at+1, func(b *block) error {
		if b.lost { // a block that went on after it would hide the gap
			taken, rows, damage = nil, nil, nil
		} else if l.takes(b, at, roomBelow(adding)) {
			taken = append(taken, *b)
			rows, damage = l.rows(tx.DB, b)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if err := tx.removeAll(ctx, s.ID, taken); err != nil {
		return nil, err
	}
	return rows, damage
}

// replace passes the rows of all blocks that overlap a time range, both ends included, through
// change. That may add rows within the range. A damaged block is deleted, and is the only change.
func (l level[T]) replace(ctx context.Context, tx *Tx, s *Series, from, through int64, change func([]T) []T) error {
	return l.rebuild(ctx, tx, s, from, through, false, change)
}

// rebuild is replace. Unless always is set, rows that do not change stay in their segments.
func (l level[T]) rebuild(ctx context.Context, tx *Tx, s *Series, from, through int64, always bool, change func([]T) []T) error {
	if err := tx.withhold(ctx, s, l.number, from, through+1, abandoned); err != nil {
		return err
	}

	var rows []T
	var taken []block
	err := tx.DB.walk(ctx, s, l.number, from+1, through+1, func(b *block) error {
		if !l.takes(b, from, BlockRows) {
			if b.lost { // the block before it is no neighbour of the range
				rows, taken = nil, nil
			}
			return nil
		}
		more, err := l.rows(tx.DB, b)
		rows, taken = append(rows, more...), append(taken, *b)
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
	if !always && slices.ContainsFunc(taken, func(b block) bool { return b.in != nil }) {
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
