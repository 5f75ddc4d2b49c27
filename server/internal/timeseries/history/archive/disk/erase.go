package disk

import (
	"context"
	"errors"
	"math"
)

// EraseRevisions deletes the revisions of some series.
func (tx *Tx) EraseRevisions(ctx context.Context, erased map[Identity]bool) error {
	var numbers []int64
	var number int64
	var text string
	err := EachRow(ctx, tx, "SELECT number, key FROM revisions", nil, []any{&number, &text}, func() error {
		if key, err := ParseKey(text); err == nil && erased[key.Identity()] {
			numbers = append(numbers, number)
		}
		return nil
	})
	for i := 0; i < len(numbers) && err == nil; i++ {
		_, err = tx.ExecContext(ctx, "DELETE FROM revisions WHERE number = ?", numbers[i])
	}
	return err
}

// DropKeys deletes series with all their blocks.
func (tx *Tx) DropKeys(ctx context.Context, keys []Key) error {
	for _, key := range keys {
		s, err := tx.DB.FindSeries(ctx, tx, key)
		if err == nil && s.ID != 0 {
			err = tx.Erase(ctx, &s)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Erase is DropSeries, and also marks the segments that hold any data of the series for a rewrite.
func (tx *Tx) Erase(ctx context.Context, s *Series) error {
	if err := tx.Scrub(ctx, s, 0, math.MaxInt64); err != nil {
		return err
	}
	return tx.dropRows(ctx, s.ID)
}

// maxRewritten is the most series for which RewriteKeys does anything. That many take about 6 s and
// 75 MB of log, and flushes wait meanwhile.
const maxRewritten = 100_000

// RewriteKeys rebuilds the tables that contain keys. secure_delete zeroes a deleted row, but not
// the copies that SQLite left in the unused part of a page when it moved the row.
//
// SQLite does not clear a free page that it reuses to deepen a tree. The caller should therefore
// release all free pages first. Pages that become free here are zeroed.
func (tx *Tx) RewriteKeys(ctx context.Context) error {
	var count int
	if err := tx.QueryRowContext(ctx, "SELECT count(*) FROM series").Scan(&count); err != nil || count > maxRewritten {
		return err
	}
	_, err := tx.ExecContext(ctx, `
		PRAGMA secure_delete = ON;
		CREATE TABLE old_series AS SELECT * FROM series;
		CREATE TABLE old_reach AS SELECT * FROM reach;
		CREATE TABLE old_revisions AS SELECT * FROM revisions;
		DELETE FROM reach; DELETE FROM series; DELETE FROM revisions;
		REINDEX series;
		INSERT INTO series SELECT * FROM old_series;
		INSERT INTO reach SELECT * FROM old_reach;
		INSERT INTO revisions SELECT * FROM old_revisions;
		DROP TABLE old_series; DROP TABLE old_reach; DROP TABLE old_revisions`)
	_, restoreErr := tx.ExecContext(ctx, "PRAGMA secure_delete = FAST")
	return errors.Join(err, restoreErr)
}

// ReleasePages returns some free pages to the file system, since they still hold their old content.
// It reports whether there may be more.
func (tx *Tx) ReleasePages(ctx context.Context) (more bool, err error) {
	// More would not fit into SQLite's cache, and would be written to the log before they are cut off.
	err = EachRow(ctx, tx, "PRAGMA incremental_vacuum(500)", nil, nil, func() error {
		more = true
		return nil
	})
	return more, err
}
