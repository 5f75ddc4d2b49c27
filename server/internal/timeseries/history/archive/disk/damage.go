package disk

import (
	"context"
	"errors"

	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/segment"
)

// A damaged file can be put back, and its blocks would then overlap what was written to their series
// meanwhile. So such a write leaves one of these in superseded.first, for all blocks that the series has
// there. It goes on showing a gap.
const (
	withheld  = -1 // until Reclaim merges them
	abandoned = -2 // for good: they may have deleted samples, or are rollups
)

// withhold precedes a change of a series from one time until just before another.
func (tx *Tx) withhold(ctx context.Context, s *Series, level int, from, until, mark int64) error {
	shelf, err := tx.DB.shelfOf(ctx, s, level)
	if err != nil || shelf == nil || from > s.endOf(level) {
		return err
	}

	for _, g := range shelf.endingFrom(from) {
		if g.First >= until {
			break
		}
		if !g.covers(s.ID) || g.Last < max(from, s.cutOf(level)+1) {
			continue
		}
		_, err := tx.DB.files.Lookup(nil, g.ID, s.ID)
		if errors.Is(err, codec.ErrDamaged) {
			tx.DB.touch(s.ID, 0)
			tx.DB.changeOf(g.ID).scrub = true // so that it is looked at when it is back
			err = tx.supersede(ctx, g, s.ID, mark)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Withheld returns the series whose blocks in a segment wait for Reclaim.
func (d *DB) Withheld(ctx context.Context, g *Segment) (series []int64, err error) {
	const query = `SELECT series FROM superseded WHERE segment = ?1 AND first = ?2
		AND series NOT IN (SELECT series FROM superseded WHERE segment = ?1 AND first = ?3)`
	var id int64
	err = EachRow(ctx, d.SQL, query, []any{g.ID, withheld, abandoned}, []any{&id}, func() error {
		series = append(series, id)
		return nil
	})
	return series, err
}

// Reclaim merges the withheld samples of a series into the table, if their segment can be read again.
func (tx *Tx) Reclaim(ctx context.Context, g *Segment, series int64) error {
	s, err := tx.DB.SeriesByID(ctx, series)
	key, damage := s.Key()
	if err != nil || damage != nil {
		return err
	}
	blocks, points, err := tx.DB.withheldSamples(ctx, g, &s, key)
	if errors.Is(err, codec.ErrDamaged) {
		return nil
	} else if err != nil {
		return err
	}

	if _, err := tx.ExecContext(ctx, "DELETE FROM superseded WHERE segment = ? AND series = ? AND first = ?", g.ID, series, withheld); err != nil {
		return err
	}
	if err := tx.removeAll(ctx, series, blocks); err != nil || len(points) == 0 {
		return err
	}
	if _, err := tx.Merge(ctx, key, points, 0); err != nil || key.IsCopy() {
		return err
	}
	return tx.Revise(ctx, key, points[0].Time, points[len(points)-1].Time+1, false)
}

func (d *DB) withheldSamples(ctx context.Context, g *Segment, s *Series, key Key) (blocks []block, points []Point, err error) {
	var found []segment.Block
	if found, err = d.files.Lookup(nil, g.ID, s.ID); err == nil {
		found, _, err = d.withoutSuperseded(ctx, g, s.ID, found)
	}
	for i := 0; i < len(found) && err == nil; i++ {
		if b := (block{Block: found[i], in: g}); b.Last > s.cut {
			var more []Point
			more, err = s.samples(key.Type).filedRows(d, &b)
			blocks, points = append(blocks, b), append(points, more...)
		}
	}
	return blocks, points, err
}

// lostFrom returns the time from which a level of a series has lost blocks in a range, or else the end of time.
func (d *DB) lostFrom(ctx context.Context, s *Series, level int, from, until int64) (int64, error) {
	lost := int64(codec.EndOfTime)
	if !d.files.hasDamage.Load() {
		return lost, nil
	}
	err := d.walk(ctx, s, level, from, until, func(b *block) error {
		if !b.lost {
			return nil
		}
		lost = b.First
		return ErrEnough
	})
	return lost, err
}
