package disk

import (
	"context"
	"errors"
	"math"
	"slices"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/rollup"
)

// Shorten evicts a level of a series up to a time. Samples are replaced by hourly rollups, hourly
// rollups by daily ones, and daily ones by nothing. The last sample and the last daily rollup stay,
// because their values may hold for long afterwards. A last sample in a segment is dropped too if
// the next sample follows within an hour.
func (tx *Tx) Shorten(ctx context.Context, series int64, level int, through int64) error {
	return tx.shorten(ctx, series, level, through, through+Hour)
}

// shorten is Shorten for a series whose value must stay known from the time needed on.
func (tx *Tx) shorten(ctx context.Context, series int64, level int, through, needed int64) error {
	clear(tx.DB.cache)
	for {
		s, err := tx.DB.SeriesByID(ctx, series)
		if err != nil {
			return err
		}
		key, err := ParseKey(s.key)
		lastLevel := err == nil && (level == LevelDays || !hasCoarserLevel(key))
		switch {
		case err != nil || s.EndedBy(through) && lastLevel:
			return tx.DropSeries(ctx, series)
		case KeepsChanges(key):
			err = tx.Thin(ctx, s, 0, through)
		case level == LevelSamples:
			err = tx.shortenSamples(ctx, &s, key.Type, through, needed)
		case level == LevelRollups:
			err = tx.shortenHours(ctx, &s, key.Type, through)
		default:
			err = tx.shortenDays(ctx, &s, through)
		}
		// A damaged block of rollups has been dropped by now. Retry, so that the other blocks are evicted.
		if !errors.Is(err, codec.ErrDamaged) {
			return err
		}
	}
}

// EndedBy reports whether nothing is known of the series after a time.
func (s *Series) EndedBy(at int64) bool {
	lastValueEnded := !s.open || s.Through != 0 && s.Through <= at
	return s.Last <= at && lastValueEnded
}

// hasCoarserLevel reports whether anything of a series outlasts its samples: rollups, or its changes.
func hasCoarserLevel(key Key) bool { return codec.Numeric(key.Type) || KeepsChanges(key) }

// DropSeries deletes a series. Its blocks in segments stay on disk until those are rewritten.
func (tx *Tx) DropSeries(ctx context.Context, series int64) error {
	s, err := tx.DB.SeriesByID(ctx, series)
	for level := 0; level <= LevelRollups && s.HasSegments() && err == nil; level++ {
		err = tx.DB.walk(ctx, &s, level, 0, math.MaxInt64, func(b *block) error {
			tx.release(b)
			return nil
		})
	}
	if err != nil {
		return err
	}
	return tx.dropRows(ctx, series)
}

// release counts a block of a segment as unused, and returns its size.
func (tx *Tx) release(b *block) int64 {
	if b.seg == nil {
		return 0
	}
	tx.DB.changeOf(b.seg.ID).released += b.Size()
	return b.Size()
}

func (tx *Tx) dropRows(ctx context.Context, series int64) error {
	clear(tx.DB.cache)
	tx.Blocks++
	tx.DB.touch(series, 0)
	if tx.DB.IsSegmented() {
		if _, err := tx.ExecContext(ctx, "DELETE FROM ends WHERE id = ?", series); err != nil {
			return err
		}
	}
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

// markRemnant marks the blocks up to a time as remnants. A remnant remains after eviction only to
// tell which value held. It has the count 0, and the disk budget skips it.
const markRemnant = "UPDATE blocks SET count = 0 WHERE series = ?1 AND level = ?2 AND first <= ?3 AND last <= ?3"

// maxChanges is how many changes of a state outlive its samples, measured in Point.Cost.
const maxChanges = 8192

// KeepsChanges reports whether a series keeps its changes of value in place of rollups. That applies
// to the states of devices, from which availability is computed.
func KeepsChanges(key Key) bool { return key.Type == model.TypeString && key.Name == "state" }

// Thin reduces the points up to through to the changes of value. It also deletes the changes whose
// value ended by the time ended, and the oldest ones beyond maxChanges.
func (tx *Tx) Thin(ctx context.Context, s Series, ended, through int64) error {
	clear(tx.DB.cache)
	expired := s.Expired
	var rest []Point
	err := s.samples(model.TypeString).rebuild(ctx, tx, &s, 0, through, abandoned, true, func(points []Point) []Point {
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
	if err := tx.NoteExpired(ctx, s.ID, expired); err != nil {
		return err
	}
	return s.samples(model.TypeString).put(ctx, tx, s.ID, rest)
}

// shortenSamples rolls up and deletes the samples up to a time. For needed, see shorten.
func (tx *Tx) shortenSamples(ctx context.Context, s *Series, t model.Type, through, needed int64) error {
	if err := tx.storeHolds(ctx, s, through); err != nil {
		return err
	}

	var old []block
	var next block
	err := tx.DB.walk(ctx, s, LevelSamples, 0, max(through, needed)+1, func(b *block) error {
		if b.First > through {
			next = *b
			return ErrEnough
		}
		old = append(old, *b)
		return nil
	})
	if err != nil || len(old) == 0 {
		return err
	}

	newest := &old[len(old)-1]
	if newest.seg == nil || newest.Last > through || next.First == 0 {
		return tx.keepLastSample(ctx, s, t, through, old)
	}
	if err := tx.RollUp(ctx, s, t, newest.Last, 0); err != nil {
		return err
	}
	return tx.dropOld(ctx, s, old, next.First-1)
}

// keepLastSample deletes the old blocks of a series, but keeps the last sample up to through, as a
// remnant, and all later samples.
func (tx *Tx) keepLastSample(ctx context.Context, s *Series, t model.Type, through int64, old []block) error {
	newest := &old[len(old)-1]
	var points []Point // none if the block is damaged
	if err := tx.DB.EachPoint(ctx, s, t, newest.First, newest.Last+1, func(p Point) { points = append(points, p) }); err != nil {
		return err
	}
	n := codec.FirstFrom(points, through+1)
	last, expired := newest.Last, newest.Last
	if n > 0 {
		last, expired = points[n-1].Time, points[n-1].Time-1
	}
	if len(old) == 1 && n == 1 { // nothing is lost
		expired = 0
	}

	if err := tx.RollUp(ctx, s, t, last, 0); err != nil {
		return err
	}
	if err := tx.dropOld(ctx, s, old, expired); err != nil {
		return err
	}
	if err := s.samples(t).put(ctx, tx, s.ID, points[max(0, n-1):n]); err != nil {
		return err
	}
	if err := s.samples(t).put(ctx, tx, s.ID, points[n:]); err != nil {
		return err
	}
	_, err := tx.ExecContext(ctx, markRemnant, s.ID, LevelSamples, last)
	return err
}

// dropOld deletes the oldest blocks of samples of a series. For blocks in segments it only raises
// Series.cut.
func (tx *Tx) dropOld(ctx context.Context, s *Series, old []block, expired int64) error {
	tx.DB.touch(s.ID, 0)
	newest := &old[len(old)-1]
	if slices.ContainsFunc(old, func(b block) bool { return b.rowid != 0 }) {
		if _, err := tx.ExecContext(ctx, "DELETE FROM blocks WHERE series = ? AND level = 0 AND first <= ?", s.ID, newest.First); err != nil {
			return err
		}
	}

	var err error
	s.Expired = max(s.Expired, expired)
	switch {
	case s.HasSegments():
		var released int64
		for i := range old {
			released += tx.release(&old[i])
		}
		s.cut = max(s.cut, newest.Last)
		err = tx.updateEnds(ctx, "expired = ?, cut = ?, filed = max(0, filed - ?)", s.Expired, s.cut, released, s.ID)
	case expired != 0:
		err = tx.NoteExpired(ctx, s.ID, s.Expired)
	}
	if err != nil || expired == 0 {
		return err
	}
	return tx.forgetCorrections(ctx, s, 0, s.Expired+1)
}

// shortenHours folds the hourly rollups that end by a time into daily ones.
func (tx *Tx) shortenHours(ctx context.Context, s *Series, t model.Type, through int64) error {
	end := through + 1 - (through+1)%Hour
	if err := tx.shortenSamples(ctx, s, t, end-1, end-1); err != nil {
		return err
	}
	if err := tx.RollUp(ctx, s, t, end-1, 0); err != nil {
		return err
	}
	r, err := ReachOf(ctx, tx, *s)
	if err != nil {
		return err
	}

	// This changes nothing, but detects a damaged block of days before any hours are removed.
	if err := days.replace(ctx, tx, s, r.HoursFrom, end, func(rows []Bucket) []Bucket { return rows }); err != nil {
		return err
	}
	var hours []Bucket
	err = rollups.replace(ctx, tx, s, 0, end-1, func(rows []Bucket) []Bucket {
		hours = rows[:codec.FirstFrom(rows, end)]
		return rows[len(hours):]
	})
	if err != nil || len(hours) == 0 {
		return err
	}

	err = days.replace(ctx, tx, s, hours[0].Time-hours[0].Time%Day, end, func(rows []Bucket) []Bucket {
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
	if err := tx.NoteExpired(ctx, series, 1); err != nil {
		return err
	}
	_, err := tx.ExecContext(ctx, "REPLACE INTO reach (series, hours_from, kept_from) VALUES (?, ?, ?)", series, r.HoursFrom, r.KeptFrom)
	return err
}

// shortenDays deletes the daily rollups that end by a time, and leaves a remnant with the last value.
func (tx *Tx) shortenDays(ctx context.Context, s *Series, through int64) error {
	var remnant Bucket
	err := days.replace(ctx, tx, s, 0, through, func(rows []Bucket) []Bucket {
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

	if err := days.put(ctx, tx, s.ID, []Bucket{remnant}); err != nil {
		return err
	}
	if _, err := tx.ExecContext(ctx, markRemnant, s.ID, LevelDays, remnant.Time); err != nil {
		return err
	}
	_, err = tx.ExecContext(ctx, "UPDATE reach SET kept_from = max(kept_from, ?) WHERE series = ?", remnant.LastTime+1, s.ID)
	return err
}

// rowDuration is the time that one row of each level covers, in milliseconds.
var rowDuration = [...]int64{LevelSamples: 1, LevelRollups: Hour, LevelDays: Day}
