package disk

import (
	"context"
	"database/sql"
	"errors"
	"slices"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/rollup"
)

// Shorten makes a level of a series give way up to a time: samples to hourly rollups, those to daily
// ones, and those to nothing. The last sample and the last daily rollup stay,
// because its value may hold for long after.
func (tx *Tx) Shorten(ctx context.Context, series int64, level int, through int64) error {
	clear(tx.DB.cache)
	for {
		var s Series
		if err := tx.QueryRowContext(ctx, SelectSeries+"id = ?", series).Scan(s.Columns()...); errors.Is(err, sql.ErrNoRows) {
			return tx.DropSeries(ctx, series)
		} else if err != nil {
			return err
		}
		key, err := ParseKey(s.key)
		switch {
		case err != nil || s.EndedBy(through) && (level == LevelDays || !codec.Numeric(key.Type) && !KeepsChanges(key)):
			return tx.DropSeries(ctx, series)
		case KeepsChanges(key):
			err = tx.Thin(ctx, s, 0, through)
		case level == LevelSamples:
			err = tx.shortenSamples(ctx, &s, key.Type, through)
		case level == LevelRollups:
			err = tx.shortenHours(ctx, &s, key.Type, through)
		default:
			err = tx.shortenDays(ctx, s.ID, through)
		}
		// A damaged block of rollups has been dropped by now, and must not keep the others alive.
		if !errors.Is(err, codec.ErrDamaged) {
			return err
		}
	}
}

// EndedBy reports whether nothing is known of the series after a time.
func (s *Series) EndedBy(at int64) bool {
	return s.Last <= at && (!s.open || s.Through != 0 && s.Through <= at)
}

func (tx *Tx) DropSeries(ctx context.Context, series int64) error {
	clear(tx.DB.cache)
	if _, err := tx.ExecContext(ctx, "DELETE FROM blocks WHERE series = ?", series); err != nil {
		return err
	}
	s := Series{ID: series}
	err := EachRow(ctx, tx, "DELETE FROM series WHERE id = ? RETURNING corrected", []any{series}, []any{&s.corrected}, func() error { return nil })
	if err != nil {
		return err
	}
	return tx.forgetCorrections(ctx, &s, 0, codec.EndOfTime)
}

// markRemnant hides the blocks up to a time from the disk budget, once they have given way.
const markRemnant = "UPDATE blocks SET count = 0 WHERE series = ?1 AND level = ?2 AND first <= ?3 AND last <= ?3"

// maxChanges is how many changes of a state outlive its samples, as Point.Cost counts them.
const maxChanges = 8192

// KeepsChanges reports whether the changes of a series stand in for rollups. Availability is
// computed from the states of devices.
func KeepsChanges(key Key) bool { return key.Type == model.TypeString && key.Name == "state" }

// Thin deletes the points up to a time that repeat the one before, and those that ended by an
// earlier time.
func (tx *Tx) Thin(ctx context.Context, s Series, ended, through int64) error {
	clear(tx.DB.cache)
	expired := s.Expired
	var rest []Point
	err := s.samples(model.TypeString).replace(ctx, tx, s.ID, 0, through, func(points []Point) []Point {
		old := points[:codec.FirstFrom(points, through+1)]
		rest = points[len(old):]
		old = slices.CompactFunc(old, func(a, b Point) bool { return a.Code == b.Code && a.Text == b.Text })
		first := len(old) - 1
		for cost := 0; first > 0 && old[first].Time > ended && cost < maxChanges; first-- {
			cost += old[first].Cost()
		}
		if first > 0 {
			old, expired = old[first:], max(expired, old[first].Time-1)
		}
		return old
	})
	if err != nil {
		return err
	}
	if _, err := tx.ExecContext(ctx, markRemnant, s.ID, LevelSamples, through); err != nil {
		return err
	}
	if _, err := tx.ExecContext(ctx, "UPDATE series SET expired = ? WHERE id = ?", expired, s.ID); err != nil {
		return err
	}
	return s.samples(model.TypeString).put(ctx, tx, s.ID, rest)
}

func (tx *Tx) shortenSamples(ctx context.Context, s *Series, t model.Type, through int64) error {
	if err := tx.storeHolds(ctx, s, through); err != nil {
		return err
	}

	const newest = "SELECT first, last FROM blocks WHERE series = ? AND level = 0 AND first <= ? ORDER BY first DESC LIMIT 1"
	var first, last int64
	if err := tx.QueryRowContext(ctx, newest, s.ID, through).Scan(&first, &last); errors.Is(err, sql.ErrNoRows) {
		return nil
	} else if err != nil {
		return err
	}
	var points []Point // none if the block is damaged
	if err := tx.EachPoint(ctx, s, t, first, last+1, func(p Point) { points = append(points, p) }); err != nil {
		return err
	}
	n, expired := codec.FirstFrom(points, through+1), last
	if n > 0 {
		last, expired = points[n-1].Time, points[n-1].Time-1
	}
	if err := tx.RollUp(ctx, s, t, last, 0); err != nil {
		return err
	}
	deleted, err := tx.ExecContext(ctx, "DELETE FROM blocks WHERE series = ? AND level = 0 AND first <= ?", s.ID, first)
	if err != nil {
		return err
	}
	if err := s.samples(t).put(ctx, tx, s.ID, points[max(0, n-1):n]); err != nil {
		return err
	}
	if err := s.samples(t).put(ctx, tx, s.ID, points[n:]); err != nil {
		return err
	}
	if _, err := tx.ExecContext(ctx, markRemnant, s.ID, LevelSamples, last); err != nil {
		return err
	}
	if blocks, err := deleted.RowsAffected(); err != nil || blocks == 1 && n == 1 {
		return err // nothing is lost
	}
	s.Expired = max(s.Expired, expired)
	_, err = tx.ExecContext(ctx, "UPDATE series SET expired = ? WHERE id = ?", s.Expired, s.ID)
	if err != nil {
		return err
	}
	return tx.forgetCorrections(ctx, s, 0, s.Expired+1)
}

// shortenHours folds the hourly rollups that end by a time into daily ones.
func (tx *Tx) shortenHours(ctx context.Context, s *Series, t model.Type, through int64) error {
	end := through + 1 - (through+1)%Hour
	if err := tx.shortenSamples(ctx, s, t, end-1); err != nil {
		return err
	}
	if err := tx.RollUp(ctx, s, t, end-1, 0); err != nil {
		return err
	}
	r, err := ReachOf(ctx, tx, *s)
	if err != nil {
		return err
	}
	// This finds a damaged block of days before the hours are taken out of theirs.
	if err := days.replace(ctx, tx, s.ID, r.HoursFrom, end, func(rows []Bucket) []Bucket { return rows }); err != nil {
		return err
	}
	var hours []Bucket
	err = rollups.replace(ctx, tx, s.ID, 0, end-1, func(rows []Bucket) []Bucket {
		hours = rows[:codec.FirstFrom(rows, end)]
		return rows[len(hours):]
	})
	if err != nil || len(hours) == 0 {
		return err
	}
	err = days.replace(ctx, tx, s.ID, hours[0].Time-hours[0].Time%Day, end, func(rows []Bucket) []Bucket {
		for _, b := range hours {
			rows = rollup.Fold(rows, b, Day)
		}
		return rows
	})
	if err != nil {
		return err
	}
	return tx.noteReach(ctx, s.ID, reach{hours[len(hours)-1].Time + Hour, r.KeptFrom})
}

func (tx *Tx) noteReach(ctx context.Context, series int64, r reach) error {
	// Reads look for the row only where samples have expired.
	if _, err := tx.ExecContext(ctx, "UPDATE series SET expired = max(expired, 1) WHERE id = ?", series); err != nil {
		return err
	}
	_, err := tx.ExecContext(ctx, "REPLACE INTO reach (series, hours_from, kept_from) VALUES (?, ?, ?)", series, r.HoursFrom, r.KeptFrom)
	return err
}

// shortenDays deletes the daily rollups whose points are all up to a time.
func (tx *Tx) shortenDays(ctx context.Context, series, through int64) error {
	var remnant Bucket
	err := days.replace(ctx, tx, series, 0, through, func(rows []Bucket) []Bucket {
		n := slices.IndexFunc(rows, func(b Bucket) bool { return b.LastTime > through })
		if n < 0 {
			n = len(rows)
		}
		if n > 0 {
			b := &rows[n-1]
			remnant = Bucket{Time: b.Time, Begin: b.LastTime, LastTime: b.LastTime, Holds: b.Holds, Gap: !b.Holds, Estimated: true}
			if b.Holds {
				remnant.Last = b.Last
			}
		}
		return rows[n:]
	})
	if err != nil || remnant.LastTime == 0 {
		return err
	}
	if err := days.put(ctx, tx, series, []Bucket{remnant}); err != nil {
		return err
	}
	if _, err := tx.ExecContext(ctx, markRemnant, series, LevelDays, remnant.Time); err != nil {
		return err
	}
	_, err = tx.ExecContext(ctx, "UPDATE reach SET kept_from = max(kept_from, ?) WHERE series = ?", remnant.LastTime+1, series)
	return err
}

// lengthOf is how long the last row of a block of a level lasts.
var lengthOf = [...]int64{LevelSamples: 1, LevelRollups: Hour, LevelDays: Day}

// BelowPath selects the blocks of the series whose keys are between ?1 and ?2.
const BelowPath = `series IN (SELECT id FROM series WHERE key >= ?1 AND key < ?2)`

// DeleteOldest makes some of the oldest blocks give way. When none can, or if nothing is to stay, it
// deletes whole series.
func (tx *Tx) DeleteOldest(ctx context.Context, keys []any, bytes int64, all bool) (err error) {
	var blocks []OldBlock
	if !all {
		blocks, err = OldestBlocks(ctx, tx, bytes, BelowPath, keys...)
	}
	for i := 0; i < len(blocks) && err == nil; i++ {
		err = tx.Shorten(ctx, blocks[i].Series, blocks[i].Level, blocks[i].Through)
	}
	if err != nil || len(blocks) > 0 {
		return err
	}
	const oldest = `SELECT series, sum(length(data)) FROM blocks WHERE ` + BelowPath + ` GROUP BY series ORDER BY max(last) LIMIT 256`
	var series, length int64
	var chosen []int64
	err = EachRow(ctx, tx, oldest, keys, []any{&series, &length}, func() error {
		if bytes > 0 {
			chosen, bytes = append(chosen, series), bytes-length
		}
		return nil
	})
	for i := 0; i < len(chosen) && err == nil; i++ {
		err = tx.DropSeries(ctx, chosen[i])
	}
	return err
}
