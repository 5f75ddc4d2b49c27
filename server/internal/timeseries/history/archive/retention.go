package archive

import (
	"context"
	"database/sql"
	"errors"
	"time"

	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
)

// expire deletes what is older than its retention, up to a week late, and what a lowered budget
// has no room for.
func (a *Archive) expire(ctx context.Context, settings *Settings) error {
	a.keeper.mu.Lock()
	rested := a.keeper.swept != settings || !time.Now().Before(a.keeper.nextSweep)
	a.keeper.mu.Unlock()
	if !rested {
		return nil
	}
	began := time.Now()
	for after, more := int64(0), true; more; {
		more = false
		err := a.withDisk(ctx, false, func() error {
			if a.db == nil {
				return nil
			}
			return a.write(ctx, a.db, func(ctx context.Context, tx *disk.Tx) (err error) {
				after, more, err = a.expireNext(ctx, tx, after, settings)
				return err
			})
		})
		if err != nil {
			return err
		}
		a.keeper.mu.Lock()
		more = more || a.keeper.pending
		a.keeper.mu.Unlock()
	}
	a.keeper.mu.Lock()
	defer a.keeper.mu.Unlock()
	if a.keeper.swept = settings; time.Since(began) > 10*time.Second { // at most 1 % of the time
		a.keeper.nextSweep = time.Now().Add(100 * time.Since(began))
	}
	return nil
}

// expireNext applies retention and declared units to some series after an ID, and returns the last ID.
func (a *Archive) expireNext(ctx context.Context, tx *disk.Tx, after int64, settings *Settings) (_ int64, more bool, err error) {
	type limited struct {
		id       int64
		rule     *Rule
		key      Key
		declared bool // its past has declared units, or had some
	}
	var found []limited
	var text string
	var declared bool
	err = disk.EachRow(ctx, tx, "SELECT id, key, declared != 0 FROM series WHERE id > ? ORDER BY id LIMIT 4096", []any{after}, []any{&after, &text, &declared}, func() error {
		more = true
		key, err := disk.ParseKey(text)
		if err != nil {
			return err
		}
		declared = declared || len(settings.declared(key)) > 0
		if rule := settings.RuleOf(key); rule.Retention > 0 || rule.RollupRetention > 0 || declared {
			if found = append(found, limited{after, rule, key, declared}); len(found) == batchSeries {
				return disk.ErrEnough
			}
		}
		return nil
	})
	for i := 0; i < len(found) && err == nil; i++ {
		f := &found[i]
		if f.declared {
			err = tx.NoteDeclared(ctx, f.key, settings.declared(f.key))
		}
		if err == nil && f.rule.Retention+f.rule.RollupRetention != 0 {
			err = a.expireSeries(ctx, tx, f.id, f.rule, f.key)
		}
	}
	if err == nil && !more {
		_, err = tx.ExecContext(ctx, "DELETE FROM cursors WHERE time < ?", a.cutoff(forgetCursorsAfter))
	}
	return after, more, err
}

func (a *Archive) expireSeries(ctx context.Context, tx *disk.Tx, id int64, rule *Rule, key Key) error {
	cutOf := func(retention time.Duration) int64 {
		if retention == 0 {
			return 0
		}
		return max(a.cutoff(retention)-1, 0)
	}
	samples, rollups := cutOf(rule.Retention), cutOf(rule.RollupRetention)
	if err := tx.ShortenIfDue(ctx, id, disk.LevelSamples, samples); err != nil {
		return err
	}
	var s disk.Series
	if err := tx.QueryRowContext(ctx, disk.SelectSeries+"id = ?", id).Scan(s.Columns()...); errors.Is(err, sql.ErrNoRows) {
		return nil
	} else if err != nil {
		return err
	}
	if s.EndedBy(samples) && (!Numeric(key.Type) && !disk.KeepsChanges(key) || s.EndedBy(rollups)) {
		return tx.DropSeries(ctx, id)
	}
	if ended := min(samples, rollups); disk.KeepsChanges(key) && ended > s.Expired {
		if err := tx.Thin(ctx, s, ended, ended); !errors.Is(err, codec.ErrDamaged) {
			return err
		}
	}
	// Rollups stay as long as their samples.
	if rollups = min(rollups, s.Expired); rollups <= 0 {
		return nil
	}
	hours, err := tx.IsDue(ctx, id, disk.LevelRollups, rollups)
	if err != nil {
		return err
	}
	if !hours {
		return tx.ShortenIfDue(ctx, id, disk.LevelDays, rollups)
	}
	if err := tx.Shorten(ctx, id, disk.LevelRollups, rollups); err != nil {
		return err
	}
	return tx.Shorten(ctx, id, disk.LevelDays, rollups)
}
