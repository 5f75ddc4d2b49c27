package store

import (
	"context"
	"database/sql"
	"errors"
	"io/fs"
	"os"
	"time"
)

// session is the one writing connection to a file, with its prepared statements. It is for one goroutine at a time. It takes no
// contexts: a write that was begun is ended.
type session struct {
	db         *sql.DB
	conn       *sql.Conn
	statements map[string]*sql.Stmt
	bulks      map[string]*bulk
	shed       time.Time // when it last gave up its pages
}

// openSession opens a file for writing and brings it to the newest layout of its kind.
func openSession(ctx context.Context, file string, d durability, kind string) (*session, error) {
	// SQLite would make it readable for everybody. One that is there is not opened here: closing it would give SQLite's locks on it up.
	made, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err == nil {
		err = made.Close()
	}
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	s := &session{db: d.open(file, 1, false), statements: map[string]*sql.Stmt{}, bulks: map[string]*bulk{}, shed: time.Now()}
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

// pagesKept is how long a writer keeps pages of its file in memory.
const pagesKept = time.Minute

// shedPages gives up the pages that are in memory, now and then, before a transaction. Logs grow at their ends, and SQLite keeps each page that it has written until its cache is
// full: a node that writes little would grow for hours, by pages that nobody reads again. The few that are in use come back from the kernel.
func (s *session) shedPages() {
	if time.Since(s.shed) >= pagesKept {
		s.shed = time.Now()
		// Not as a prepared statement, since it is done while it is prepared. Where it fails the transaction will, and say why.
		_, _ = s.conn.ExecContext(context.Background(), "PRAGMA shrink_memory")
	}
}

// transaction runs do between BEGIN and COMMIT, or undoes it.
func (s *session) transaction(do func() error) error {
	s.shedPages()
	if err := s.exec("BEGIN IMMEDIATE"); err != nil {
		return err
	}
	err := do()
	if err == nil {
		err = s.exec("COMMIT")
	}
	if err != nil {
		// Where SQLite has rolled back by itself this is an error, and means the same.
		_ = s.exec("ROLLBACK")
	}
	return err
}

// shorten moves what stands in the write-ahead log into the file. With all set it waits for readers, for the busy timeout at most, and
// makes the log empty; else it does what can be done beside them.
func (s *session) shorten(all bool) error {
	pragma := "PRAGMA wal_checkpoint(PASSIVE)"
	if all {
		pragma = "PRAGMA wal_checkpoint(TRUNCATE)"
	}
	_, err := s.checkpoint(pragma)
	return err
}

// truncateLog is shorten(true) for callers that depend on an empty log. SQLite does not report a reader
// that is in the way as an error, but in the result.
func (s *session) truncateLog() (emptied bool, err error) {
	return s.checkpoint("PRAGMA wal_checkpoint(TRUNCATE)")
}

func (s *session) checkpoint(pragma string) (complete bool, err error) {
	var busy, frames, moved int
	err = s.conn.QueryRowContext(context.Background(), pragma).Scan(&busy, &frames, &moved)
	return err == nil && busy == 0, err
}

// settle moves the write-ahead log into the file, and reports whether all of it is there: another program that reads the file may be in the way. It waits for
// nobody.
func (s *session) settle() (moved bool, err error) {
	if err := s.shorten(false); err != nil {
		return false, err
	}
	_, left, err := s.logLength()
	return left == 0, err
}

// logLength is how many bytes the write-ahead log has, and how many of them are not in the file yet.
func (s *session) logLength() (length, left int64, err error) {
	var busy, frames, moved int64
	err = s.query(func(rows *sql.Rows) error { return rows.Scan(&busy, &frames, &moved) }, "PRAGMA wal_checkpoint(NOOP)")
	return frames * frameBytes, (frames - moved) * frameBytes, err
}

const (
	pageBytes  = 4096
	frameBytes = 24 + pageBytes // what a page takes in the log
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
