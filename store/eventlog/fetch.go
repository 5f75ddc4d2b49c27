package eventlog

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"banyan/model"
	"banyan/store/eventlog/columnar"
	"banyan/store/internal/sqlbatch"
)

// The columns of the events table, in the order of a rowBatch.
const (
	eventColumns     = "key, number, time, late, severity, context, source, name, message, details, checksum"
	eventColumnCount = 11
)

// fetchedBytes is the size at which a reader's batch ends.
const fetchedBytes = 1 << 20

// A statement that scans without an index also returns about every thousandth non-matching row as a
// progress marker, and stops after a few, because the writer waits for it. Markers are chosen by
// key, which is free to test.
const (
	markerEvery = 1021 // a prime, so that no periodic arrival pattern avoids the markers
	maxMarkers  = 5
)

// maxKeyRanges is how many of the key ranges that the full-text index selects are read with one
// statement, and so per hold of the segment's lock.
const maxKeyRanges = 64

// rowBatch holds rows of the events table. They are examined after the segment's lock is released.
type rowBatch struct {
	*sqlbatch.Values
	scratch []byte
}

func newRowBatch() *rowBatch { return &rowBatch{Values: sqlbatch.New()} }

func (b *rowBatch) rows() int { return b.Len() / eventColumnCount }

// add appends a row with its checksum.
func (b *rowBatch) add(r *columnar.Row) {
	var sum uint32
	sum, b.scratch = rowSum(r, b.scratch)
	var details []byte
	if size := len(r.Header) + len(r.Fields); size > 0 {
		details = b.scratch[len(b.scratch)-size:]
	}

	b.AddInts(r.Key, r.Number, r.Time, r.Late, r.Severity, r.Context, r.Source, r.Name)
	b.AddText(borrowed(r.Message))
	b.AddBlob(details)
	b.AddInts(int64(sum))
}

// numbers reads a row's numbers, without checking them.
func (b *rowBatch) numbers(row int, r *columnar.Row) {
	at := row * eventColumnCount
	r.Key = b.Int(at)
	r.Number = b.Int(at + 1)
	r.Time = b.Int(at + 2)
	r.Late = b.Int(at + 3)
	r.Severity = b.Int(at + 4)
	r.Context = b.Int(at + 5)
	r.Source = b.Int(at + 6)
	r.Name = b.Int(at + 7)
}

// load reads a whole row, and verifies its checksum. Its texts point into the batch.
func (b *rowBatch) load(row int, r *columnar.Row) (sum uint32, intact bool) {
	b.numbers(row, r)
	at := row * eventColumnCount
	details := b.Bytes(at + 9)
	r.Message, r.Fields = b.Bytes(at+8), fieldsOf(details)
	r.Header = details[:len(details)-len(r.Fields)]

	sum, b.scratch = rowSum(r, b.scratch)
	return sum, int64(sum) == b.Int(at+10)
}

// query prepares a query of an uncompacted segment, and holds the segment's lock while do reads it.
func (s *segment) query(ctx context.Context, query string, do func(*sqlbatch.Statement) error) error {
	if !s.lockRows() {
		return errCompacted
	}
	defer s.mu.RUnlock()
	if s.db == nil {
		return errSegmentGone
	}

	conn, err := s.db.Conn(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	return conn.Raw(func(raw any) error {
		rows, err := sqlbatch.Prepare(raw, query)
		if err != nil {
			return err
		}
		return errors.Join(do(rows), rows.Close())
	})
}

// fetch fills a batch with the first rows that may match a query, up to limit rows and about size
// bytes. It returns the key up to which it has looked. After an error, the batch has the rows that
// preceded it.
func (s *segment) fetch(ctx context.Context, q Query, limit, size int, into *rowBatch) (through model.EventKey, err error) {
	into.Reset()
	rest, part := q, q
	s.text.narrow(&part)
	if part.After+1 >= part.Before {
		return q.end(), nil
	}

	f := fetcher{into: into, limit: limit, size: size}
	more := false
	err = s.query(ctx, q.statement(), func(rows *sqlbatch.Statement) (err error) {
		for left := maxKeyRanges - 1; part.After+1 < part.Before; left-- {
			if more, err = f.read(rows, &part); err != nil || more || left == 0 {
				return err
			}
			rest.advancePast(part.end())
			part = rest
			s.text.narrow(&part)
		}
		return nil
	})

	switch through = model.EventKey(f.last.Key); {
	case err != nil || !more:
		return part.end(), err
	case through <= q.After || through >= q.Before: // the caller would read the same rows for ever
		return 0, s.errDisorder()
	}
	return through, nil
}

// fetcher fills one batch.
type fetcher struct {
	into        *rowBatch
	limit, size int

	last    columnar.Row
	markers int
}

// read adds the rows of a key range, and reports whether it has stopped before their end.
func (f *fetcher) read(rows *sqlbatch.Statement, q *Query) (more bool, err error) {
	err = rows.Start(int64(q.After), int64(q.Before))
	for more = err == nil; more && f.into.Size() < f.size; {
		from, step := f.into.rows(), f.limit-f.into.rows()
		if q.skipsRows() {
			step = min(step, maxMarkers-f.markers)
		}
		if step == 0 {
			break
		}

		more, err = rows.Fetch(f.into.Values, step, f.size)
		for row := from; row < f.into.rows(); row++ {
			f.into.numbers(row, &f.last)
			if !q.selects(&f.last) {
				f.markers++
			}
		}
	}
	return more, err
}

func (s *segment) errDisorder() error {
	return model.Errorf(model.KindCorrupt, "the events in segment %d of the event log are out of order", s.ordinal)
}

// selects reports whether a row is a real match rather than a progress marker.
func (q *Query) selects(r *columnar.Row) bool {
	inTime := q.committedTo == 0 || r.Committed() >= q.committedFrom && r.Committed() <= q.committedTo
	return inTime && r.Severity >= int64(q.Least)
}

// skipsRows reports whether the query's statement has a condition besides its range of keys.
func (q *Query) skipsRows() bool { return q.Least > model.SeverityDebug || q.committedTo != 0 }

// statement returns the SQL for a query's rows between two keys. Severe events use their index, with
// one branch per severity. Each branch is already in order, so only the rows needed are read.
func (q *Query) statement() string {
	keys, order := "key > ?1 AND key < ?2", " ORDER BY key"
	if q.Newest {
		order += " DESC"
	}
	committed := ""
	if q.committedTo != 0 {
		committed = fmt.Sprintf(" AND (key >> 11) - late BETWEEN %d AND %d", q.committedFrom, q.committedTo)
	}

	if q.Least < model.SeverityWarning {
		if q.skipsRows() {
			keys += fmt.Sprintf(" AND (severity >= %d%s OR key %% %d = 0)", q.Least, committed, markerEvery)
		}
		return "SELECT " + eventColumns + " FROM events WHERE " + keys + order
	}
	var branches []string
	for severity := q.Least; severity <= model.SeverityCritical; severity++ {
		branches = append(branches,
			fmt.Sprintf("SELECT %s FROM events INDEXED BY events_severe WHERE severity >= 4 AND severity = %d AND %s", eventColumns, severity, keys+committed))
	}
	return strings.Join(branches, " UNION ALL ") + order
}
