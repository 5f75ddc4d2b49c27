package sqlite

import (
	"context"
	"database/sql"
	"errors"
	"io/fs"
	"os"
	"time"
)

// Session is the single write connection to a file, with its prepared statements. It is not safe
// for concurrent use. Its methods take no context, because a write must not be interrupted.
type Session struct {
	DB            *sql.DB
	Conn          *sql.Conn
	statements    map[string]*sql.Stmt
	bulks         map[string]*Bulk
	cacheReleased time.Time // when its page cache was last released
}

// NewSession returns a session on a connection of db. If conn is nil, the caller sets it before any use.
func NewSession(db *sql.DB, conn *sql.Conn) *Session {
	return &Session{DB: db, Conn: conn, statements: map[string]*sql.Stmt{}, bulks: map[string]*Bulk{}, cacheReleased: time.Now()}
}

// OpenSession opens a file for writing and migrates it to the newest layout of its kind.
func OpenSession(ctx context.Context, file string, d Durability, kind string) (*Session, error) {
	// Create the file here, since SQLite would make it world-readable. An existing one must not be
	// opened: closing it would release SQLite's locks.
	made, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err == nil {
		err = made.Close()
	}
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	s := NewSession(d.Open(file, 1, false), nil)
	if s.Conn, err = s.DB.Conn(ctx); err == nil {
		if err = d.check(ctx, s.Conn); err == nil {
			err = migrate(ctx, s.Conn, kind)
		}
	}
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func (s *Session) prepare(query string) (*sql.Stmt, error) {
	statement := s.statements[query]
	if statement == nil {
		var err error
		if statement, err = s.Conn.PrepareContext(context.Background(), query); err != nil {
			return nil, err
		}
		s.statements[query] = statement
	}
	return statement, nil
}

// Exec runs a statement that returns no rows.
func (s *Session) Exec(query string, arguments ...any) error {
	statement, err := s.prepare(query) //nolint:sqlclosecheck // it is kept, and closed with the session
	if err == nil {
		_, err = statement.Exec(arguments...)
	}
	return err
}

// Query calls scan for each row.
func (s *Session) Query(scan func(*sql.Rows) error, query string, arguments ...any) error {
	statement, err := s.prepare(query) //nolint:sqlclosecheck // it is kept, and closed with the session
	if err != nil {
		return err
	}
	rows, err := statement.Query(arguments...)
	if err != nil {
		return err
	}
	return ScanAll(rows, scan)
}

// ScanAll calls scan for each of the rows, and closes them.
func ScanAll(rows *sql.Rows, scan func(*sql.Rows) error) error {
	defer rows.Close()
	for rows.Next() {
		if err := scan(rows); err != nil {
			return err
		}
	}
	return rows.Err()
}

// PageCacheLifetime is how long a writer keeps its page cache.
const PageCacheLifetime = time.Minute

// ReleasePageCache periodically releases the page cache, before a transaction. Logs only grow at the end,
// and SQLite caches every page it writes until the cache is full, so a quiet node would grow for
// hours with pages that are never read again. Those still needed come back from the kernel's cache.
func (s *Session) ReleasePageCache() {
	if time.Since(s.cacheReleased) >= PageCacheLifetime {
		s.cacheReleased = time.Now()
		// Not a prepared statement, since this PRAGMA runs when it is prepared. If it fails, so
		// will the transaction, with the reason.
		_, _ = s.Conn.ExecContext(context.Background(), "PRAGMA shrink_memory")
	}
}

// Transaction runs do between BEGIN and COMMIT, and rolls back on error.
func (s *Session) Transaction(do func() error) error {
	s.ReleasePageCache()
	if err := s.Exec("BEGIN IMMEDIATE"); err != nil {
		return err
	}
	err := do()
	if err == nil {
		err = s.Exec("COMMIT")
	}
	if err != nil {
		// This fails harmlessly if SQLite has already rolled back.
		_ = s.Exec("ROLLBACK")
	}
	return err
}

// CheckpointWAL checkpoints the WAL. If all is set, it waits for readers, up to the busy timeout, and
// empties the WAL. Otherwise it does what it can without waiting.
func (s *Session) CheckpointWAL(all bool) error {
	pragma := "PRAGMA wal_checkpoint(PASSIVE)"
	if all {
		pragma = "PRAGMA wal_checkpoint(TRUNCATE)"
	}
	_, err := s.checkpoint(pragma)
	return err
}

// TruncateLog is CheckpointWAL(true) for callers that depend on an empty WAL. SQLite reports a
// blocking reader in the result, not as an error.
func (s *Session) TruncateLog() (emptied bool, err error) {
	return s.checkpoint("PRAGMA wal_checkpoint(TRUNCATE)")
}

// SecureDelete sets the pragma secure_delete. Its statement is not cached, because it acts when it is prepared.
func (s *Session) SecureDelete(mode string) error {
	_, err := s.Conn.ExecContext(context.Background(), "PRAGMA secure_delete = "+mode)
	return err
}

func (s *Session) checkpoint(pragma string) (complete bool, err error) {
	var busy, frames, moved int
	err = s.Conn.QueryRowContext(context.Background(), pragma).Scan(&busy, &frames, &moved)
	return err == nil && busy == 0, err
}

// TryCheckpoint checkpoints the WAL without waiting, and reports whether it was complete. Another program
// reading the file can prevent that.
func (s *Session) TryCheckpoint() (moved bool, err error) {
	if err := s.CheckpointWAL(false); err != nil {
		return false, err
	}
	_, left, err := s.LogLength()
	return left == 0, err
}

// LogLength returns the WAL's size in bytes, and how much of it is not yet checkpointed.
func (s *Session) LogLength() (length, left int64, err error) {
	var busy, frames, moved int64
	err = s.Query(func(rows *sql.Rows) error { return rows.Scan(&busy, &frames, &moved) }, "PRAGMA wal_checkpoint(NOOP)")
	return frames * frameBytes, (frames - moved) * frameBytes, err
}

const (
	// PageBytes is the size of a page in every file.
	PageBytes  = 4096
	frameBytes = 24 + PageBytes // size of one page in the WAL
)

// Close closes the statements, the connection and its pool.
func (s *Session) Close() error {
	var problems []error
	for _, statement := range s.statements {
		problems = append(problems, statement.Close())
	}
	for _, b := range s.bulks {
		problems = append(problems, b.close())
	}
	if s.Conn != nil {
		problems = append(problems, s.Conn.Close())
	}
	return errors.Join(append(problems, s.DB.Close())...)
}

// ScanInto scans single-column rows into to; the last row wins.
func ScanInto[T any](to *T) func(*sql.Rows) error {
	return func(rows *sql.Rows) error { return rows.Scan(to) }
}

// Collect scans all single-column rows into a slice.
func Collect[T any](to *[]T) func(*sql.Rows) error {
	return func(rows *sql.Rows) error {
		var value T
		err := rows.Scan(&value)
		*to = append(*to, value)
		return err
	}
}
