package disk

import (
	"context"

	"banyan/server/internal/timeseries/history/archive/codec"
)

// createCorrections runs at the first correction. Only series with the column "corrected" set have
// rows in this table.
const createCorrections = `CREATE TABLE IF NOT EXISTS corrections (
    series INTEGER NOT NULL, time INTEGER NOT NULL, stamp INTEGER NOT NULL, former BLOB NOT NULL, PRIMARY KEY (series, time)
) STRICT, WITHOUT ROWID`

// Corrections lists the corrections in [from, until), in order.
func (v *View) Corrections(ctx context.Context, from, until int64) (list []codec.Correction, err error) {
	if !v.corrected {
		return nil, nil
	}
	const query = "SELECT time, stamp, former FROM corrections WHERE series = ? AND time >= ? AND time < ? ORDER BY time"
	var c codec.Correction
	err = EachRow(ctx, v.DB.SQL, query, []any{v.ID, from, until}, []any{&c.Time, &c.Stamp, &c.Former}, func() error {
		list = append(list, c)
		return nil
	})
	return list, err
}

// CountCorrections returns how many corrections there are in [from, until).
func (v *View) CountCorrections(ctx context.Context, from, until int64) (count int64, err error) {
	if v.corrected {
		const query = "SELECT count(*) FROM corrections WHERE series = ? AND time >= ? AND time < ?"
		err = v.DB.SQL.QueryRowContext(context.WithoutCancel(ctx), query, v.ID, from, until).Scan(&count)
	}
	return count, err
}

// Correct replaces stored points with those of points that have a correction, unless the stored
// ones are later corrections. Both lists must be in order, and points must already be merged.
func (tx *Tx) Correct(ctx context.Context, key Key, points []Point, corrections []codec.Correction) error {
	if len(corrections) == 0 {
		return nil
	}
	clear(tx.DB.cache)
	s, err := tx.DB.FindSeries(ctx, tx, key)
	if err != nil || s.ID == 0 {
		return err
	}
	if _, err := tx.ExecContext(ctx, createCorrections); err != nil {
		return err
	}

	const upsert = `INSERT INTO corrections (series, time, stamp, former) VALUES (?1, ?2, ?3, coalesce(?4, x''))
		ON CONFLICT DO UPDATE SET stamp = excluded.stamp, former = excluded.former WHERE stamp < excluded.stamp RETURNING 1`
	var winners []Point
	for _, c := range corrections {
		p := between(points, c.Time, c.Time+1)
		if len(p) == 0 { // the point was deleted since
			continue
		}
		err := EachRow(ctx, tx, upsert, []any{s.ID, c.Time, c.Stamp, c.Former}, []any{new(int)}, func() error {
			winners = append(winners, p[0])
			return nil
		})
		if err != nil {
			return err
		}
	}
	if len(winners) == 0 {
		return nil
	}

	if _, err := tx.ExecContext(ctx, "UPDATE series SET corrected = 1 WHERE id = ?", s.ID); err != nil {
		return err
	}
	if err := tx.exchange(ctx, s, key.Type, nil, winners); err != nil || key.IsCopy() {
		return err
	}
	return tx.AddRevision(ctx, Revision{Key: key, From: winners[0].Time, Until: winners[len(winners)-1].Time + 1, Corrected: true})
}

func (tx *Tx) forgetCorrections(ctx context.Context, s *Series, from, until int64) error {
	if !s.corrected {
		return nil
	}
	_, err := tx.ExecContext(ctx, "DELETE FROM corrections WHERE series = ? AND time >= ? AND time < ?", s.ID, from, until)
	return err
}
