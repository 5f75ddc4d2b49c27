package archive

import (
	"context"
	"errors"
	"time"

	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
)

// expire deletes data that is older than its retention, up to a week late, and data that no longer
// fits in a lowered budget.
func (a *Archive) expire(ctx context.Context, settings *Settings) error {
	a.budgetState.mu.Lock()
	reconfigured := a.budgetState.swept != settings
	due := reconfigured || !time.Now().Before(a.budgetState.nextSweep)
	a.budgetState.mu.Unlock()
	if !due {
		return nil
	}

	began := time.Now()
	s := sweep{Archive: a, settings: settings}
	if err := s.run(ctx); err != nil {
		return err
	}
	took := time.Since(began)
	a.budgetState.mu.Lock()
	a.budgetState.swept = settings
	if took > 10*time.Second { // sweeps take at most 1 % of the time
		a.budgetState.nextSweep = time.Now().Add(100 * took)
	}
	a.budgetState.mu.Unlock()

	a.segments.cleanUpDue.Store(true)
	if err := a.cleanUpSegments(ctx, cleanUpFor); err != nil {
		return err
	}
	if err := a.enforceBudget(ctx); err != nil {
		return err
	}
	return a.shrink(ctx, reconfigured && s.shortened)
}

// sweep applies retention and declared units to all series.
type sweep struct {
	*Archive
	settings *Settings

	after     int64           // the ID of the last series that was handled
	pending   []pendingRollup // series that can expire only after their rollups are stored
	shortened bool            // some samples have expired
}

// sweepCandidate is a series that has a retention or declared units, so a sweep must check it.
type sweepCandidate struct {
	id       int64
	key      Key
	declared bool // its past has declared units, or had some
}

func (s *sweep) run(ctx context.Context) error {
	for more := true; more; {
		more = false
		err := s.withDisk(ctx, false, func() error {
			if s.db == nil {
				return nil
			}
			return s.write(ctx, s.db, func(ctx context.Context, tx *disk.Tx) (err error) {
				more, err = s.next(ctx, tx)
				return err
			})
		})
		if err != nil {
			return err
		}
	}

	// Without space for a segment, the rollups go into the table.
	_ = s.withSegmentLock(ctx, func(*disk.DB) error { return s.rollUp(ctx, s.pending, true) })
	return s.inBatches(ctx, len(s.pending), func(ctx context.Context, tx *disk.Tx, i int) error {
		return s.expireSeries(ctx, tx, s.pending[i].id, false)
	})
}

// next handles the next batch of series, and reports whether more may follow.
func (s *sweep) next(ctx context.Context, tx *disk.Tx) (more bool, err error) {
	var found []sweepCandidate
	var id int64
	var text string
	var declared bool
	const query = "SELECT id, key, declared != 0 FROM series WHERE id > ? ORDER BY id LIMIT 4096"
	err = disk.EachRow(ctx, tx, query, []any{s.after}, []any{&id, &text, &declared}, func() error {
		more = true
		key, err := disk.ParseKey(text)
		if err != nil {
			return err
		}
		declared = declared || len(s.settings.declared(key)) > 0
		if rule := s.settings.RuleOf(key); rule.Retention > 0 || rule.RollupRetention > 0 || declared {
			found = append(found, sweepCandidate{id, key, declared})
		}
		if len(found) == s.batch(tx) {
			return disk.ErrEnough
		}
		return nil
	})

	tx.KeepsRows = len(found) == 0
	for i := 0; i < len(found) && err == nil; i++ {
		f := &found[i]
		if tx.Blocks >= batchBlocks {
			id = f.id - 1
			break
		}
		if f.declared {
			err = tx.NoteDeclared(ctx, f.key, s.settings.declared(f.key))
		}
		if err == nil {
			err = s.expireSeries(ctx, tx, f.id, true)
		}
	}
	s.after = id
	if err == nil && !more {
		_, err = tx.ExecContext(ctx, "DELETE FROM cursors WHERE time < ?", s.cutoff(forgetCursorsAfter))
	}
	return more, err
}

// batch returns how many series a transaction handles. With segments, most series change only a
// short row, so it can be more.
func (s *sweep) batch(tx *disk.Tx) int {
	if tx.DB.SegmentBytes() > 0 {
		return rowsAtOnce
	}
	return batchSeries
}

// cutOf returns the newest time that has expired under a retention, or 0 if nothing expires.
func (s *sweep) cutOf(retention time.Duration) int64 {
	if retention == 0 {
		return 0
	}
	return max(s.cutoff(retention)-1, 0)
}

// expireSeries applies retention to one series. If mayWait is set, a series whose rollups can go
// into a segment is only added to the list for later.
func (s *sweep) expireSeries(ctx context.Context, tx *disk.Tx, id int64, mayWait bool) error {
	row, err := tx.DB.SeriesByID(ctx, id)
	if err != nil || row.ID == 0 {
		return err
	}
	key, err := row.Key()
	if err != nil {
		return err
	}
	rule := s.settings.RuleOf(key)
	if rule.Retention+rule.RollupRetention == 0 {
		return nil
	}
	samples := s.cutOf(rule.Retention)
	rollups := s.cutOf(rule.RollupRetention)

	due, err := tx.DB.Due(ctx, &row, disk.LevelSamples, samples)
	if err == nil && due != 0 && mayWait {
		var through int64
		if through, err = tx.DB.UnrolledBefore(ctx, &row, key, due); through != 0 {
			s.pending = append(s.pending, s.pendingRollupOf(id, key, through))
			return err
		}
	}
	if err == nil && due != 0 {
		s.shortened = true
		row, err = tx.Expire(ctx, id, disk.LevelSamples, due, samples)
	}
	if err != nil || row.ID == 0 {
		return err
	}

	hasOnlySamples := !Numeric(key.Type) && !disk.KeepsChanges(key)
	if row.EndedBy(samples) && (hasOnlySamples || row.EndedBy(rollups)) {
		return tx.DropSeries(ctx, id)
	}
	if ended := min(samples, rollups); disk.KeepsChanges(key) && ended > row.Expired {
		if err := tx.Thin(ctx, row, ended, ended); !errors.Is(err, codec.ErrDamaged) {
			return err
		}
	}
	return expireRollups(ctx, tx, &row, min(rollups, row.Expired)) // rollups stay at least as long as their samples
}

func expireRollups(ctx context.Context, tx *disk.Tx, row *disk.Series, through int64) error {
	if through <= 0 {
		return nil
	}
	due, err := tx.DB.Due(ctx, row, disk.LevelRollups, through)
	switch {
	case err != nil:
	case due != 0:
		err = tx.Shorten(ctx, row.ID, disk.LevelRollups, due)
	default:
		due, err = tx.DB.Due(ctx, row, disk.LevelDays, through)
	}
	if err != nil || due == 0 {
		return err
	}
	return tx.Shorten(ctx, row.ID, disk.LevelDays, due)
}

// shrink returns the free pages of the database to the file system. The journal frees and reuses
// some pages every hour, so shrink acts only if many more than that are free, or if force is set
// because a changed policy has just freed them.
func (a *Archive) shrink(ctx context.Context, force bool) error {
	var free, size int64
	err := a.withDisk(ctx, false, func() error {
		if a.db == nil {
			return nil
		}
		u, err := disk.UsageOf(ctx, a.db.SQL)
		free, size = u.Size-u.Used, u.Size
		return err
	})

	a.mu.Lock()
	reused := 4 * int64(a.compactThreshold())
	a.mu.Unlock()
	isWorthIt := force || free > max(size/4, reused)
	if err != nil || size == 0 || !isWorthIt {
		return err
	}
	if err := a.releasePages(ctx); err != nil {
		return err
	}

	// The file shrinks when the log is copied.
	return a.withDisk(ctx, true, func() error {
		_, err := a.db.TruncateLog(ctx)
		return err
	})
}
