package sqlite

import (
	"errors"
	"strings"

	"banyan/store/internal/sqlbatch"
)

// Bulk inserts many rows per statement, because a statement's overhead exceeds the cost of a row.
// It is not safe for concurrent use, and is closed with its session.
type Bulk struct {
	begin, end string // the statement's text around VALUES
	columns    int
	session    *Session
	statements [len(bulkRows)]*sqlbatch.Statement
}

// bulkRows lists the statement sizes, largest first. A thousand rows per statement is no faster,
// and costs memory in every open file.
var bulkRows = [...]int{64, 1}

// Bulk returns the bulk writer for a statement. It is prepared on first use.
func (s *Session) Bulk(begin string, columns int, end string) *Bulk {
	b := s.bulks[begin]
	if b == nil {
		b = &Bulk{begin: begin, end: end, columns: columns, session: s}
		s.bulks[begin] = b
	}
	return b
}

// Write inserts the given number of rows. row must add one row's values, and must not use the
// session.
func (b *Bulk) Write(rows int, row func(i int, to *sqlbatch.Values) error) error {
	values := sqlbatch.New()
	defer values.Release()

	return b.session.Conn.Raw(func(conn any) error {
		at := 0
		for size, each := range bulkRows {
			if rows-at < each {
				continue
			}
			statement, err := b.prepared(conn, size)
			if err != nil {
				return err
			}
			for ; rows-at >= each; at += each {
				values.Reset()
				for i := range each {
					if err := row(at+i, values); err != nil {
						return err
					}
				}
				if err := statement.Exec(values); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

func (b *Bulk) prepared(conn any, size int) (_ *sqlbatch.Statement, err error) {
	if b.statements[size] == nil {
		one := "(?" + strings.Repeat(", ?", b.columns-1) + ")"
		b.statements[size], err = sqlbatch.Prepare(conn, b.begin+" VALUES "+one+strings.Repeat(", "+one, bulkRows[size]-1)+" "+b.end)
	}
	return b.statements[size], err
}

func (b *Bulk) close() error {
	var problems []error
	for i, statement := range b.statements {
		if statement != nil {
			problems = append(problems, statement.Close())
		}
		b.statements[i] = nil
	}
	return errors.Join(problems...)
}
