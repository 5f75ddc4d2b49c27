package mirror

import (
	"context"
	"database/sql"
	"errors"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"banyan/model"
	"banyan/store/internal/sqlbatch"
	"banyan/store/internal/sqlite"

	"github.com/hashicorp/go-hclog"
)

// sampleRow is a row of a samples table: the last values of one context.
type sampleRow struct {
	path   model.Path // for a mirror, the path relative to the mount
	id     model.ContextID
	schema model.SchemaHash
	body   []byte // as in decodeBody; keys are indexes in the schema + 1
}

// sampleFile is values.db.
type sampleFile struct {
	file string
	log  hclog.Logger

	io      sync.Mutex      // guards session
	session *sqlite.Session // nil once the file has been abandoned

	writes atomic.Uint64 // counts changes of the file
}

func openSampleFile(ctx context.Context, file string, log hclog.Logger) (*sampleFile, error) {
	f := &sampleFile{file: file, log: log.Named("values")}
	var err error
	f.session, _, err = sqlite.OpenCache(ctx, file, "values", f.log, func(*sqlite.Session) error { return nil })
	return f, err
}

func (f *sampleFile) close() error {
	f.io.Lock()
	defer f.io.Unlock()
	if f.session == nil {
		return nil
	}
	err := errors.Join(sqlite.UnlessFull(f.session.CheckpointWAL(true)), f.session.Close())
	f.session = nil
	return err
}

// write saves rows, and reports whether the disk was full. After any other error the file is unused
// until the next start.
func (f *sampleFile) write(rows []sampleRow) (full bool) {
	f.io.Lock()
	defer f.io.Unlock()
	if f.session == nil {
		return false
	}
	defer f.writes.Add(1)
	err := f.session.Transaction(func() error { return writeSamples(f.session, rows) })
	if sqlite.IsFull(err) {
		return true
	}
	if info, problem := os.Stat(f.file + "-wal"); err == nil && problem == nil && info.Size() >= maxMirrorLog {
		err = sqlite.UnlessFull(f.session.CheckpointWAL(false))
	}
	if err != nil {
		f.log.Warn("last values can no longer be saved", "error", err)
		if problem := f.session.Close(); problem != nil {
			f.log.Warn("the file of last values was not closed cleanly", "error", problem)
		}
		f.session = nil
	}
	return false
}

// saveSamples saves the last values of mirrored contexts, and reports whether the disk was full.
func (m *Mirror) saveSamples(rows []sampleRow) (full bool) {
	m.io.Lock()
	defer m.io.Unlock()
	if m.reopen() {
		return true
	}
	if m.session == nil {
		return false
	}
	err := m.session.Transaction(func() error { return writeSamples(m.session, rows) })
	if sqlite.IsFull(err) {
		return true
	}
	if err == nil {
		m.noteWritten()
		signal(m.wake)
		err = sqlite.UnlessFull(m.keepLogShort())
	}
	if err != nil {
		m.abandon(err)
	}
	return false
}

// useRowIDs rebuilds a samples table that is WITHOUT ROWID. There, a row of over 1,000 bytes, such as
// a switch port's, takes an overflow page of 4 KiB for itself. This is not a numbered migration,
// because older members of a cluster can use either table, but would discard a newer layout.
func useRowIDs(s *sqlite.Session) error {
	var without bool
	err := s.Query(sqlite.ScanInto(&without), "SELECT instr(sql, 'WITHOUT ROWID') > 0 FROM sqlite_schema WHERE name = 'samples'")
	if err != nil || !without {
		return err
	}

	_, err = s.Conn.ExecContext(context.Background(), `ALTER TABLE samples RENAME TO old_samples;
		CREATE TABLE samples (path TEXT PRIMARY KEY, context BLOB NOT NULL, schema BLOB NOT NULL, body BLOB NOT NULL) STRICT;
		INSERT INTO samples SELECT path, context, schema, body FROM old_samples;
		DROP TABLE old_samples`)
	return err
}

func writeSamples(s *sqlite.Session, rows []sampleRow) error {
	if err := useRowIDs(s); err != nil {
		return err
	}

	slices.SortFunc(rows, func(a, b sampleRow) int { return strings.Compare(a.path.String(), b.path.String()) })
	table := s.Bulk("INSERT INTO samples (path, context, schema, body)", 4,
		"ON CONFLICT (path) DO UPDATE SET context = excluded.context, schema = excluded.schema, body = excluded.body")
	return table.Write(len(rows), func(i int, to *sqlbatch.Values) error {
		r := &rows[i]
		to.AddText(r.path.String())
		to.AddBlob(sqlite.EncodeID(r.id))
		to.AddBlob(r.schema[:])
		to.AddBlob(r.body)
		return nil
	})
}

// readSamples passes each saved row to use, and deletes the rows that it rejects.
func readSamples(s *sqlite.Session, use func(*sampleRow) (wanted bool)) error {
	var unwanted []string
	err := s.Query(func(rows *sql.Rows) error {
		var path string
		var id, schema, body sql.RawBytes
		if err := rows.Scan(&path, &id, &schema, &body); err != nil {
			return err
		}
		row := sampleRow{body: body}
		var err error
		if row.path, err = model.ParsePath(path); err != nil || len(schema) != len(row.schema) {
			unwanted = append(unwanted, path)
			return nil
		}
		copy(row.schema[:], schema)
		if row.id, err = sqlite.DecodeID(id); err != nil || !use(&row) {
			unwanted = append(unwanted, path)
		}
		return nil
	}, "SELECT path, context, schema, body FROM samples")
	if err != nil || len(unwanted) == 0 {
		return err
	}
	return s.Transaction(func() error {
		for _, path := range unwanted {
			if err := s.Exec("DELETE FROM samples WHERE path = ?1", path); err != nil {
				return err
			}
		}
		return nil
	})
}
