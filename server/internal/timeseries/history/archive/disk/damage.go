package disk

import (
	"context"
	"errors"

	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/segment"
)

// A damaged segment file can be restored, and its blocks would then overlap what was written to
// their series meanwhile. Such a write therefore stores one of these markers in superseded.first.
// The marker disables all blocks of the series in that segment, so reads continue to show a gap.
const (
	withheld  = -1 // disabled until Reclaim merges them
	abandoned = -2 // disabled for good: they may hold deleted samples, or are rollups
	// outdated accompanies abandoned for rollups from which nothing was deleted, so that Reclaim may use
	// them. Earlier releases know only abandoned.
	outdated = -3
)

// withhold is called before a series changes in [from, until). It stores mark for the series in
// each damaged segment that overlaps that range.
func (tx *Tx) withhold(ctx context.Context, s *Series, level int, from, until, mark int64) error {
	index, err := tx.DB.indexOf(ctx, s, level)
	if err != nil || index == nil || from > s.endOf(level) {
		return err
	}

	for _, g := range index.endingFrom(from) {
		if g.First >= until {
			break
		}
		if !g.covers(s.ID) || g.Last < max(from, s.cutOf(level)+1) {
			continue
		}
		_, err := tx.DB.files.Lookup(nil, g.ID, s.ID)
		if errors.Is(err, codec.ErrDamaged) {
			tx.DB.touch(s.ID, 0)
			tx.DB.changeOf(g.ID).scrub = true // so that it is checked again once it is restored
			err = tx.disable(ctx, g, s.ID, mark)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// disable stores a marker. Once blocks are abandoned for a deletion, they never become merely outdated.
func (tx *Tx) disable(ctx context.Context, g *Segment, series, mark int64) (err error) {
	switch mark {
	case abandoned:
		_, err = tx.ExecContext(ctx, "DELETE FROM superseded WHERE segment = ? AND series = ? AND first = ?", g.ID, series, outdated)
	case outdated:
		const insert = `INSERT INTO superseded (segment, series, first) SELECT ?1, ?2, ?3
			WHERE NOT EXISTS (SELECT 1 FROM superseded WHERE segment = ?1 AND series = ?2 AND first < 0)`
		_, err = tx.ExecContext(ctx, insert, g.ID, series, outdated)
		mark = abandoned
	}
	if err != nil {
		return err
	}
	return tx.supersede(ctx, g, series, mark)
}

// Withheld returns the series whose blocks in a segment wait for Reclaim.
func (d *DB) Withheld(ctx context.Context, g *Segment) (series []int64, err error) {
	const query = `SELECT series FROM superseded WHERE segment = ?1 AND first = ?2
		AND series NOT IN (SELECT series FROM superseded WHERE segment = ?1 AND first = ?3)`
	waiting, excluded := withheld, abandoned
	if g.Level == LevelRollups {
		waiting, excluded = abandoned, withheld
	}
	var id int64
	err = EachRow(ctx, d.SQL, query, []any{g.ID, waiting, excluded}, []any{&id}, func() error {
		series = append(series, id)
		return nil
	})
	return series, err
}

// Reclaim merges the withheld samples or rollups of a series into the table, if their segment can be read again.
func (tx *Tx) Reclaim(ctx context.Context, g *Segment, series int64) error {
	s, err := tx.DB.SeriesByID(ctx, series)
	key, damageErr := s.Key()
	if err != nil || damageErr != nil {
		return err
	}
	if g.Level == LevelRollups {
		clear(tx.DB.cache)
		return tx.reclaimRollups(ctx, g, &s, key.Type)
	}
	blocks, points, err := s.samples(key.Type).withheldRows(ctx, tx.DB, g, &s)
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

// withheldRows returns the blocks of a series in a segment that are neither superseded nor
// expired, and their rows.
func (l level[T]) withheldRows(ctx context.Context, d *DB, g *Segment, s *Series) (blocks []block, rows []T, err error) {
	var found []segment.Block
	if found, err = d.files.Lookup(nil, g.ID, s.ID); err == nil {
		found, _, err = d.withoutSuperseded(ctx, g, s.ID, found)
	}
	for i := 0; i < len(found) && err == nil; i++ {
		if b := (block{Block: found[i], seg: g}); b.Last > s.cutOf(l.number) {
			var more []T
			more, err = l.segmentRows(d, &b)
			blocks = append(blocks, b)
			rows = append(rows, more...)
		}
	}
	return blocks, rows, err
}

// lostFrom returns the time of the first lost block of a series on a level within a range, or
// codec.EndOfTime if there is none.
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
