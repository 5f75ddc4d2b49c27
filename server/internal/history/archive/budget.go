package archive

import (
	"context"
	"database/sql"
	"errors"
	"slices"
	"time"
)

// MinBytes is the smallest disk budget.
const MinBytes = 16 << 20

// write runs a transaction that also deletes the oldest blocks as far as the budget needs.
func (a *Archive) write(ctx context.Context, db *database, change func(context.Context, *writing) error) error {
	// The rest is for the write-ahead log, which holds a whole transaction.
	budget := a.settings.Load().MaxBytes
	target := budget - max(budget/8, MinBytes/2)
	return db.write(ctx, func(ctx context.Context, tx *writing) error {
		if err := change(ctx, tx); err != nil {
			return err
		}
		return tx.evict(ctx, target)
	})
}

// evict deletes blocks until the database has at most target bytes: the oldest samples, or the
// oldest rollups while those take more than half. Then it shrinks a file that is too large.
func (tx *writing) evict(ctx context.Context, target int64) error {
	const usage = `SELECT page_count * page_size, (page_count - freelist_count) * page_size, rollup_bytes
		FROM pragma_page_count, pragma_page_size, pragma_freelist_count, state`
	for {
		var size, used, rollupBytes int64
		if err := tx.QueryRowContext(ctx, usage).Scan(&size, &used, &rollupBytes); err != nil || size <= target {
			return err
		}
		if used <= target {
			// Each step of the statement returns one page to the file system.
			return eachRow(ctx, tx, "PRAGMA incremental_vacuum", nil, nil, func() error { return nil })
		}
		order := []int{levelSamples, levelRollups}
		if rollupBytes > target/2 {
			slices.Reverse(order)
		}
		const oldest = "SELECT series, level, last FROM blocks WHERE level = ? ORDER BY last LIMIT 1"
		deleted, err := tx.deleteBlocks(ctx, oldest, order[0])
		if err == nil && !deleted {
			deleted, err = tx.deleteBlocks(ctx, oldest, order[1])
		}
		if err != nil || !deleted {
			return err
		}
	}
}

// deleteBlocks deletes the block that a query selects, and the older ones of its series and level.
// Samples are rolled up first.
func (tx *writing) deleteBlocks(ctx context.Context, query string, args ...any) (deleted bool, err error) {
	var s stored
	var level, last int64
	if err := tx.QueryRowContext(ctx, query, args...).Scan(&s.id, &level, &last); errors.Is(err, sql.ErrNoRows) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	if clear(tx.db.cache); level == levelSamples {
		if err := tx.QueryRowContext(ctx, selectSeries+"id = ?", s.id).Scan(s.columns()...); err != nil {
			return false, err
		}
		// A damaged block of rollups has been dropped by now, and must not keep the samples alive.
		if err := tx.rollUp(ctx, &s, last); err != nil && !errors.Is(err, errDamaged) {
			return false, err
		}
		if _, err := tx.ExecContext(ctx, "UPDATE series SET expired = max(expired, ?), rolled = ? WHERE id = ?", last, s.rolled, s.id); err != nil {
			return false, err
		}
	}
	if _, err := tx.ExecContext(ctx, "DELETE FROM blocks WHERE series = ? AND level = ? AND first <= ?", s.id, level, last); err != nil {
		return false, err
	}
	_, err = tx.ExecContext(ctx, "DELETE FROM series WHERE id = ?1 AND NOT EXISTS (SELECT 1 FROM blocks WHERE series = ?1)", s.id)
	return true, err
}

// expire deletes the blocks that are wholly older than their retention.
func (a *Archive) expire(ctx context.Context, settings *Settings) error {
	for after := int64(0); after >= 0; {
		err := a.withDisk(ctx, false, func() error {
			if a.db == nil {
				after = -1
				return nil
			}
			return a.write(ctx, a.db, func(ctx context.Context, tx *writing) (err error) {
				for range batchSeries {
					if after, err = tx.expireNext(ctx, after, settings, a.now()); err != nil || after < 0 {
						break
					}
				}
				return err
			})
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// expireNext applies retention to the series after an ID, and returns its ID, or -1 at the end.
func (tx *writing) expireNext(ctx context.Context, after int64, settings *Settings, now int64) (id int64, err error) {
	var text string
	err = tx.QueryRowContext(ctx, "SELECT id, key FROM series WHERE id > ? ORDER BY id LIMIT 1", after).Scan(&id, &text)
	if errors.Is(err, sql.ErrNoRows) {
		_, err = tx.ExecContext(ctx, "DELETE FROM cursors WHERE time < ?", now-forgetCursorsAfter)
		return -1, err
	} else if err != nil {
		return 0, err
	}
	key, err := parseKey(text)
	if err != nil {
		return 0, err
	}
	rule := settings.RuleOf(key)
	const old = `SELECT series, level, last FROM blocks WHERE series = ?1 AND level = ?2 AND first < ?3 AND last < ?3
		ORDER BY first DESC LIMIT 1`
	for level, retention := range [...]time.Duration{levelSamples: rule.Retention, levelRollups: rule.RollupRetention} {
		if retention > 0 {
			// The time of a rollup is its beginning.
			if _, err := tx.deleteBlocks(ctx, old, id, level, now-retention.Milliseconds()-int64(level)*Hour); err != nil {
				return 0, err
			}
		}
	}
	return id, nil
}
