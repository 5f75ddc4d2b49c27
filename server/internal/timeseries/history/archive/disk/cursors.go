package disk

import (
	"context"
	"database/sql"
	"slices"
	"strings"
)

// Cursor is the time of the last point of a series that a sink has accepted.
type Cursor struct {
	Identity Identity
	Time     int64
}

// cursorLogSchema is created on first use, so that a file has it only when no earlier release will
// open that file again. It has no index: an append then changes a single page.
const cursorLogSchema = "CREATE TABLE IF NOT EXISTS cursor_log (id INTEGER PRIMARY KEY, sink TEXT NOT NULL, data BLOB NOT NULL) STRICT"

// Cursors returns the cursors of a sink: for each series, the later of those in the table and the log.
func (d *DB) Cursors(ctx context.Context, sink string) (map[Identity]int64, error) {
	cursors, err := d.LoggedCursors(ctx, sink)
	if err != nil {
		return nil, err
	}

	var identity []byte
	var at int64
	return cursors, EachRow(ctx, d.SQL, "SELECT identity, time FROM cursors WHERE sink = ?", []any{sink}, []any{&identity, &at}, func() error {
		if len(identity) != len(Identity{}) {
			return nil
		}
		if logged, known := cursors[Identity(identity)]; !known || at > logged {
			cursors[Identity(identity)] = at
		}
		return nil
	})
}

// LoggedCursors returns the cursors of a sink that are in the log. It skips a damaged row and the
// rows that depend on it. That is safe, since an older cursor only makes the sink repeat samples.
func (d *DB) LoggedCursors(ctx context.Context, sink string) (map[Identity]int64, error) {
	decoder := cursorDecoder{cursors: map[Identity]int64{}}
	exists, err := d.hasCursorLog(ctx)
	if err != nil || !exists {
		return decoder.cursors, err
	}

	var packed sql.RawBytes
	err = EachRow(ctx, d.SQL, "SELECT data FROM cursor_log WHERE sink = ? ORDER BY id", []any{sink}, []any{&packed}, func() error {
		row, err := d.Unpack(packed)
		if err != nil || decoder.decode(row) != nil {
			decoder.endNumbering()
		}
		return nil
	})
	decoder.endNumbering()
	return decoder.cursors, err
}

// LoggedSinks returns the sinks that have rows in the cursor log, and the ID of its last row.
func (d *DB) LoggedSinks(ctx context.Context) (sinks []string, last int64, err error) {
	exists, err := d.hasCursorLog(ctx)
	if err != nil || !exists {
		return nil, 0, err
	}

	var sink string
	var id int64
	err = EachRow(ctx, d.SQL, "SELECT sink, max(id) FROM cursor_log GROUP BY sink", nil, []any{&sink, &id}, func() error {
		sinks = append(sinks, sink)
		last = max(last, id)
		return nil
	})
	return sinks, last, err
}

func (d *DB) hasCursorLog(ctx context.Context) (exists bool, err error) {
	const query = "SELECT EXISTS (SELECT 1 FROM sqlite_schema WHERE name = 'cursor_log')"
	err = d.SQL.QueryRowContext(context.WithoutCancel(ctx), query).Scan(&exists)
	return exists, err
}

// LogCursors appends a row of a CursorEncoder to the cursor log, and returns the bytes that it takes.
func (tx *Tx) LogCursors(ctx context.Context, sink string, row []byte) (size int, err error) {
	if _, err := tx.ExecContext(ctx, cursorLogSchema); err != nil {
		return 0, err
	}

	packed := tx.DB.Pack(row)
	_, err = tx.ExecContext(ctx, "INSERT INTO cursor_log (sink, data) VALUES (?, ?)", sink, packed)
	return len(sink) + len(packed), err
}

// TrimCursorLog deletes the rows of the cursor log up to an ID.
func (tx *Tx) TrimCursorLog(ctx context.Context, last int64) error {
	_, err := tx.ExecContext(ctx, "DELETE FROM cursor_log WHERE id <= ?", last)
	return err
}

// PutCursors writes cursors to their table. Unless replace is set, it never moves a cursor back.
func (tx *Tx) PutCursors(ctx context.Context, sink string, cursors []Cursor, replace bool) error {
	// Several cursors go into one statement for speed. During the trial of an upgrade the log is not
	// used, and several jobs of a large site must still save all their cursors within a stop.
	const cursorsPerStatement = 10
	update := " ON CONFLICT DO UPDATE SET time = max(time, excluded.time)"
	if replace {
		update = " ON CONFLICT DO UPDATE SET time = excluded.time"
	}

	for batch := range slices.Chunk(cursors, cursorsPerStatement) {
		values := make([]any, 0, 3*len(batch))
		for i := range batch {
			values = append(values, sink, batch[i].Identity[:], batch[i].Time)
		}
		insert := "INSERT INTO cursors (sink, identity, time) VALUES (?, ?, ?)" + strings.Repeat(", (?, ?, ?)", len(batch)-1)
		if _, err := tx.ExecContext(ctx, insert+update, values...); err != nil {
			return err
		}
	}
	return nil
}
