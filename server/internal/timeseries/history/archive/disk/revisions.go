package disk

import (
	"context"
	"time"
)

// Revision is a past range of a series that was changed. Copies and sinks that have already read
// that range must read it again.
type Revision struct {
	Number      int64 // increases; it is at least the time of the change in microseconds
	Key         Key
	From, Until int64
	Deleted     bool
	Corrected   bool // samples in the range have other values now
	UnitChange
}

// UnitChange is the part of a revision that tells a copy of a change of declared units. It is not stored.
type UnitChange struct {
	Declares   bool          // the revision is such a change
	Redeclared bool          // it is not the first one of its series
	Units      []Declaration // what the present declarations change; RecordedAs is the unit that applies without them
}

const (
	forgetRevisionsAfter = 400 * 24 * time.Hour
	// Beyond the newest maxRevisions, the revisions of a series are merged into one that covers them all.
	maxRevisions = 20_000
	pruneEvery   = 1021 // revisions, on average
)

// Revise records a revision.
func (tx *Tx) Revise(ctx context.Context, key Key, from, until int64, deleted bool) error {
	return tx.AddRevision(ctx, Revision{Key: key, From: from, Until: until, Deleted: deleted})
}

// AddRevision is Revise, with r.Number as a minimum for the revision's number. Without that, a
// number from a clock that is far behind would be pruned as old before it is read.
func (tx *Tx) AddRevision(ctx context.Context, r Revision) error {
	const insert = `INSERT INTO revisions (number, key, first, until, deleted, corrected)
		VALUES (max(?, (SELECT coalesce(max(number), 0) + 1 FROM revisions)), ?, ?, ?, ?, ?) RETURNING number`
	now, number := time.Now(), int64(0)
	err := tx.QueryRowContext(ctx, insert, max(now.UnixMicro(), r.Number), r.Key.Text(), r.From, r.Until, r.Deleted, r.Corrected).Scan(&number)
	if err != nil || number%pruneEvery != 0 {
		return err
	}
	return tx.pruneRevisions(ctx, now, maxRevisions)
}

// pruneRevisions bounds the table. A reader that is far behind then rereads more than has changed.
func (tx *Tx) pruneRevisions(ctx context.Context, now time.Time, keep int) error {
	const old = "NOT deleted AND number <= (SELECT number FROM revisions ORDER BY number DESC LIMIT 1 OFFSET ?1)"
	const join = `REPLACE INTO revisions (number, key, first, until, deleted, corrected)
		SELECT max(number), key, min(first), max(until), 0, max(corrected) FROM revisions WHERE ` + old + ` GROUP BY key HAVING count(*) > 1`
	if _, err := tx.ExecContext(ctx, join, keep); err != nil {
		return err
	}
	const forget = `DELETE FROM revisions WHERE number < ?2 OR ` + old + `
		AND number NOT IN (SELECT max(number) FROM revisions WHERE ` + old + ` GROUP BY key)`
	_, err := tx.ExecContext(ctx, forget, keep, now.Add(-forgetRevisionsAfter).UnixMicro())
	return err
}
