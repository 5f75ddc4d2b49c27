package disk

import (
	"context"
	"math"

	"banyan/server/internal/timeseries/history/archive/segment"
)

// Draft is a segment that is being written. Writing takes seconds, so other transactions continue
// meanwhile, and the draft's commit checks what they have changed. Only one exists at a time.
type Draft struct {
	Segment
	db     *DB
	writer *segment.Writer // nil until the first block
	err    error
}

// Watch starts tracking which series are changed, and forgets earlier changes. Call it before
// reading the data for a draft, and call Unwatch after the draft's commit.
func (d *DB) Watch() { d.touched, d.deletedMeanwhile = map[int64]int64{}, false }

// Unwatch ends Watch.
func (d *DB) Unwatch() { d.touched = nil }

// touch notes that the blocks of a series change from a time on.
func (d *DB) touch(series, from int64) {
	if earlier, known := d.touched[series]; d.touched != nil && (!known || from < earlier) {
		d.touched[series] = from
	}
}

// touchedFrom returns the earliest time that was changed in a series since Watch.
func (d *DB) touchedFrom(series int64) int64 {
	if from, known := d.touched[series]; known {
		return from
	}
	return math.MaxInt64
}

// NewDraft adds the row of a segment. Its ID is the time in microseconds, or else the next free one,
// so that the files of two databases hardly ever have the same name.
func (tx *Tx) NewDraft(ctx context.Context, level int, class, now int64) (*Draft, error) {
	draft := &Draft{Segment: Segment{Level: level, Class: class}, db: tx.DB}
	const insert = "INSERT INTO segments (id) VALUES (max(?, (SELECT coalesce(max(id), 0) + 1 FROM segments))) RETURNING id"
	err := tx.QueryRowContext(ctx, insert, max(now*1000, int64(tx.DB.lastDraft)+1)).Scan(&draft.ID)
	tx.DB.lastDraft = draft.ID
	return draft, err
}

// open creates the file if necessary, and reports whether blocks can be added.
func (f *Draft) open() bool {
	if f.writer == nil && f.err == nil {
		f.writer, f.err = f.db.files.Create(f.ID)
	}
	return f.err == nil
}

// write adds ordered rows to a draft, and returns the bytes that they take. previous is the time of
// the series' last row before them.
func (l level[T]) write(f *Draft, series, previous int64, rows []T) (size int64) {
	for len(rows) > 0 && f.open() {
		n, encoded, times := l.firstBlock(rows)
		if !isWorthSharing(encoded[:times]) {
			times = 0
		}
		span := segment.Span{First: rows[0].At(), Last: rows[n-1].At(), Previous: previous, Count: n}
		size += f.writer.Add(series, span, encoded[:times], encoded[times:])
		previous, rows = span.Last, rows[n:]
	}
	return size
}

// Finish makes the file durable. If that fails, or if err is not nil, it deletes the file at once,
// to free the space on a full disk.
func (f *Draft) Finish(err error) error {
	if err == nil {
		err = f.err
	}
	if f.writer == nil {
		return err
	}
	if err == nil {
		err = f.writer.Finish()
	}
	if err != nil {
		f.writer.Discard()
	}
	f.Summary = f.writer.Summary
	return err
}

// commitDraft marks a finished draft as in use, or deletes its row if it is empty.
func (tx *Tx) commitDraft(ctx context.Context, f *Draft) error {
	if f.writer == nil {
		_, err := tx.ExecContext(ctx, "DELETE FROM segments WHERE id = ?", f.ID)
		return err
	}

	const update = `UPDATE segments SET state = ?, level = ?, class = ?, low = ?, high = ?, first = ?, last = ?,
		size = ?, total = ?, live = ?, fresh = ?, partial = ? WHERE id = ?`
	_, err := tx.ExecContext(ctx, update, stateInUse, f.Level, f.Class, f.Low, f.High, f.First, f.Last, f.Size, f.Total, f.Total, f.Fresh, f.Partial, f.ID)
	if err != nil {
		return err
	}
	if err := tx.DB.countBytes(ctx); err != nil {
		return err
	}
	return tx.catalogChanged(ctx)
}

// withdraw supersedes a draft's blocks of a series that was changed meanwhile. If the change may
// have been a deletion, it also marks the file to be rewritten.
func (tx *Tx) withdraw(ctx context.Context, f *Draft, series int64) error {
	if f.writer == nil {
		return nil
	}
	blocks, err := tx.DB.files.Lookup(nil, f.ID, series)
	for i := 0; i < len(blocks) && err == nil; i++ {
		change := tx.DB.changeOf(f.ID)
		change.released += blocks[i].Size()
		change.scrub = change.scrub || tx.DB.deletedMeanwhile
		err = tx.supersede(ctx, &f.Segment, series, blocks[i].First)
	}
	return err
}
