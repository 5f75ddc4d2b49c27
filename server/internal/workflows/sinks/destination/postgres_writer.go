package destination

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

const uniqueViolation = "23505"

// indexColumns joins each index i with its key columns a.
const indexColumns = `pg_index i LEFT JOIN pg_attribute a ON a.attrelid = i.indrelid AND a.attnum = ANY ((i.indkey::int2[])[0:i.indnkeyatts-1])`

// arbiterQuery finds the columns of a unique index with id that the role may name in ON CONFLICT.
const arbiterQuery = `SELECT string_agg(quote_ident(a.attname), ', ') FROM ` + indexColumns + `
	WHERE i.indrelid = to_regclass($1) AND i.indisunique AND i.indisvalid AND i.indimmediate
		AND i.indpred IS NULL AND i.indexprs IS NULL AND NOT row_security_active(i.indrelid)
	GROUP BY i.indexrelid HAVING bool_or(a.attname = 'id') AND bool_and(has_column_privilege(i.indrelid, a.attnum, 'SELECT'))
	ORDER BY count(*) LIMIT 1`

// conflictsQuery lists the indexes with which a row can conflict, and whether each has id. It covers
// the table and its partitions. Behind a view, it covers the table that an error has named.
const conflictsQuery = `SELECT c.relname, bool_or(a.attname = 'id' AND i.indisunique) FROM ` + indexColumns + `
	JOIN pg_class c ON c.oid = i.indexrelid
	WHERE (i.indisunique OR i.indisexclusion) AND i.indrelid IN (
		SELECT to_regclass($1)::oid UNION SELECT relid::oid FROM pg_partition_tree(to_regclass($1))
		UNION SELECT t.oid FROM pg_class t JOIN pg_namespace n ON n.oid = t.relnamespace
			WHERE n.nspname = $2 AND t.relname = $3
			AND EXISTS (SELECT FROM pg_class WHERE oid = to_regclass($1) AND (relkind = 'v' OR relhassubclass)))
	GROUP BY c.oid, c.relname`

type postgresWriter struct {
	confirming
	conn   *pgconn.PgConn
	layout *Layout
	table  string // quoted
	insert string
	// onConflict skips rows whose ID the table has. It is empty if the role may not read the IDs.
	onConflict string
}

func (w *postgresWriter) exec(ctx context.Context, statement string, parameters ...[]byte) *pgconn.Result {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return w.conn.ExecParams(ctx, statement, parameters, nil, nil, nil).Read()
}

// skipRepeats sets onConflict. Without a target, the clause would also skip a new record that
// conflicts with any other unique index.
func (w *postgresWriter) skipRepeats(ctx context.Context) error {
	found := w.exec(ctx, arbiterQuery, []byte(w.table))
	if len(found.Rows) > 0 {
		w.onConflict = fmt.Sprintf(" ON CONFLICT (%s) DO NOTHING", found.Rows[0][0])
	}
	return found.Err
}

func (w *postgresWriter) Write(ctx context.Context, records []Record) (o Outcome, err error) {
	all := make([]int, len(records))
	for i := range all {
		all[i] = i
	}
	if err := w.send(ctx, records, all, &o); err != nil {
		return o, fmt.Errorf("inserting into %s: %w", w.table, err)
	}
	return o, nil
}

// send inserts some of the records in one transaction, or else in halves.
func (w *postgresWriter) send(ctx context.Context, records []Record, batch []int, o *Outcome) error {
	switch err := w.insertNew(ctx, w.encode(records, batch), len(batch)); {
	case err == nil:
		o.Stored = append(o.Stored, batch...)
		return nil
	case len(batch) == 0 || !postgresRefuses(err):
		return err
	case len(batch) == 1:
		o.refuse(batch[0], err)
		return nil
	}
	return bisect(batch, func(half []int) error { return w.send(ctx, records, half, o) })
}

func (w *postgresWriter) encode(records []Record, batch []int) []byte {
	rows := []byte{'['}
	for n, i := range batch {
		if n > 0 {
			rows = append(rows, ',')
		}
		rows = w.layout.AppendJSON(rows, &records[i])
	}
	return []byte(withoutNUL.Replace(string(append(rows, ']'))))
}

// insertNew returns nil if the table has the IDs of all rows afterwards. A role that may only insert
// recognizes a repeat by the index that it violates.
func (w *postgresWriter) insertNew(ctx context.Context, rows []byte, count int) error {
	err := w.exec(ctx, w.insert+w.onConflict, rows).Err
	var conflict *pgconn.PgError
	if !errors.As(err, &conflict) || conflict.Code != uniqueViolation {
		return err
	}

	indexes := w.exec(ctx, conflictsQuery, []byte(w.table), []byte(conflict.SchemaName), []byte(conflict.TableName))
	var withID []string
	for _, index := range indexes.Rows {
		if string(index[1]) == "t" {
			withID = append(withID, string(index[0]))
		}
	}

	switch {
	case indexes.Err != nil:
		return indexes.Err
	case !slices.Contains(withID, conflict.ConstraintName):
		return err
	case count == 1:
		return nil
	case len(withID) == len(indexes.Rows): // every conflict is a repeat
		return w.exec(ctx, w.insert+" ON CONFLICT DO NOTHING", rows).Err
	}
	return err
}

// rowErrors begin the SQLSTATE codes that a row causes: data exception, integrity constraint, a
// view's check option, program limit (such as the size of an index entry), and a trigger's exception.
var rowErrors = []string{"22", "23", "44", "54", "P0"}

func postgresRefuses(err error) bool {
	var answer *pgconn.PgError
	if !errors.As(err, &answer) {
		return false
	}
	byPolicy := answer.Routine == "ExecWithCheckOptions" // row security has the code of a missing privilege
	return byPolicy || slices.ContainsFunc(rowErrors, func(class string) bool { return strings.HasPrefix(answer.Code, class) })
}

func (w *postgresWriter) Close() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = w.conn.Close(ctx) // all writes were confirmed before
}
