package store

import (
	"context"
	"database/sql"
	"errors"
	"io/fs"
	"os"
	"time"
)

// session is the single write connection to a file, with its prepared statements. It is not safe
// for concurrent use. Its methods take no context, because a write must not be interrupted.
type session struct {
	db            *sql.DB
	conn          *sql.Conn
	statements    map[string]*sql.Stmt
	bulks         map[string]*bulk
	cacheReleased time.Time // when its page cache was last released
}

// openSession opens a file for writing and migrates it to the newest layout of its kind.
func openSession(ctx context.Context, file string, d durability, kind string) (*session, error) {
	// Create the file here, since SQLite would make it world-readable. An existing one must not be
	// opened: closing it would release SQLite's locks.
	made, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err == nil {
		err = made.Close()
	}
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	s := &session{db: d.open(file, 1, false), statements: map[string]*sql.Stmt{}, bulks: map[string]*bulk{}, cacheReleased: time.Now()}
	if s.conn, err = s.db.Conn(ctx); err == nil {
		if err = d.check(ctx, s.conn); err == nil {
			err = migrate(ctx, s.conn, kind)
		}
	}
	if err != nil {
		return nil, errors.Join(err, s.close())
	}
	return s, nil
}

func (s *session) prepare(query string) (*sql.Stmt, error) {
	statement := s.statements[query]
	if statement == nil {
		var err error
		if statement, err = s.conn.PrepareContext(context.Background(), query); err != nil {
			return nil, err
		}
		s.statements[query] = statement
	}
	return statement, nil
}

func (s *session) exec(query string, arguments ...any) error {
	statement, err := s.prepare(query) //nolint:sqlclosecheck // it is kept, and closed with the session
	if err == nil {
		_, err = statement.Exec(arguments...)
	}
	return err
}

// query calls scan for each row.
func (s *session) query(scan func(*sql.Rows) error, query string, arguments ...any) error {
	statement, err := s.prepare(query) //nolint:sqlclosecheck // it is kept, and closed with the session
	if err != nil {
		return err
	}
	rows, err := statement.Query(arguments...)
	if err != nil {
		return err
	}
	return scanAll(rows, scan)
}

// scanAll calls scan for each of the rows, and closes them.
func scanAll(rows *sql.Rows, scan func(*sql.Rows) error) error {
	defer rows.Close()
	for rows.Next() {
		if err := scan(rows); err != nil {
			return err
		}
	}
	return rows.Err()
}

// pageCacheLifetime is how long a writer keeps its page cache.
const pageCacheLifetime = time.Minute

// releasePageCache periodically releases the page cache, before a transaction. Logs only grow at the end,
// and SQLite caches every page it writes until the cache is full, so a quiet node would grow for
// hours with pages that are never read again. Those still needed come back from the kernel's cache.
func (s *session) releasePageCache() {
	if time.Since(s.cacheReleased) >= pageCacheLifetime {
		s.cacheReleased = time.Now()
		// Not a prepared statement, since this PRAGMA runs when it is prepared. If it fails, so
		// will the transaction, with the reason.
		_, _ = s.conn.ExecContext(context.Background(), "PRAGMA shrink_memory")
	}
}

// transaction runs do between BEGIN and COMMIT, and rolls back on error.
func (s *session) transaction(do func() error) error {
	s.releasePageCache()
	if err := s.exec("BEGIN IMMEDIATE"); err != nil {
		return err
	}
	err := do()
	if err == nil {
		err = s.exec("COMMIT")
	}
	if err != nil {
		// This fails harmlessly if SQLite has already rolled back.
		_ = s.exec("ROLLBACK")
	}
	return err
}

// checkpointWAL checkpoints the WAL. If all is set, it waits for readers, up to the busy timeout, and
// empties the WAL. Otherwise it does what it can without waiting.
func (s *session) checkpointWAL(all bool) error {
	pragma := "PRAGMA wal_checkpoint(PASSIVE)"
	if all {
		pragma = "PRAGMA wal_checkpoint(TRUNCATE)"
	}
	_, err := s.checkpoint(pragma)
	return err
}

// truncateLog is checkpointWAL(true) for callers that depend on an empty WAL. SQLite reports a
// blocking reader in the result, not as an error.
func (s *session) truncateLog() (emptied bool, err error) {
	return s.checkpoint("PRAGMA wal_checkpoint(TRUNCATE)")
}

func (s *session) checkpoint(pragma string) (complete bool, err error) {
	var busy, frames, moved int
	err = s.conn.QueryRowContext(context.Background(), pragma).Scan(&busy, &frames, &moved)
	return err == nil && busy == 0, err
}

// tryCheckpoint checkpoints the WAL without waiting, and reports whether it was complete. Another program
// reading the file can prevent that.
func (s *session) tryCheckpoint() (moved bool, err error) {
	if err := s.checkpointWAL(false); err != nil {
		return false, err
	}
	_, left, err := s.logLength()
	return left == 0, err
}

// logLength returns the WAL's size in bytes, and how much of it is not yet checkpointed.
func (s *session) logLength() (length, left int64, err error) {
	var busy, frames, moved int64
	err = s.query(func(rows *sql.Rows) error { return rows.Scan(&busy, &frames, &moved) }, "PRAGMA wal_checkpoint(NOOP)")
	return frames * frameBytes, (frames - moved) * frameBytes, err
}

const (
	pageBytes  = 4096
	frameBytes = 24 + pageBytes // size of one page in the WAL
)

func (s *session) close() error {
	var problems []error
	for _, statement := range s.statements {
		problems = append(problems, statement.Close())
	}
	for _, b := range s.bulks {
		problems = append(problems, b.close())
	}
	if s.conn != nil {
		problems = append(problems, s.conn.Close())
	}
	return errors.Join(append(problems, s.db.Close())...)
}
