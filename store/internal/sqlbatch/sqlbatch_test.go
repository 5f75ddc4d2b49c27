package sqlbatch

import (
	"bytes"
	"database/sql"
	"errors"
	"math"
	"strings"
	"testing"

	"github.com/mattn/go-sqlite3"
)

func open(t *testing.T, script string) *sql.Conn {
	t.Helper()
	db, err := sql.Open("sqlite3", ":memory:")
	if err != nil {
		t.Fatal(err)
	}
	conn, err := db.Conn(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = conn.Close(), db.Close() })
	if _, err := conn.ExecContext(t.Context(), script); err != nil {
		t.Fatal(err)
	}
	return conn
}

func with(conn *sql.Conn, query string, do func(*Statement) error) error {
	return conn.Raw(func(raw any) error {
		s, err := Prepare(raw, query)
		if err != nil {
			return err
		}
		return errors.Join(do(s), s.Close())
	})
}

func TestTheDriverReadsWhatIsWritten(t *testing.T) {
	conn, v := open(t, "CREATE TABLE t (v)"), New()
	v.AddText("")
	v.AddBlob([]byte{})
	v.AddBlob(nil)
	v.AddInts(math.MinInt64)
	v.AddText("größe")
	v.AddBlob([]byte{0, 255})
	if err := with(conn, "INSERT INTO t VALUES (?), (?), (?), (?), (?), (?)", func(s *Statement) error { return s.Exec(v) }); err != nil {
		t.Fatal(err)
	}
	var got string
	err := conn.QueryRowContext(t.Context(), "SELECT group_concat(quote(v)) FROM t").Scan(&got)
	if want := "'',X'',NULL,-9223372036854775808,'größe',X'00FF'"; err != nil || got != want {
		t.Errorf("stored %s, want %s: %v", got, want, err)
	}

	text := v.Bytes(4)
	v.Release()
	if len(bytes.Trim(text, "\x00")) > 0 {
		t.Errorf("%q stays in memory", text)
	}
}

func TestRowsArriveOnceWhateverTheLimits(t *testing.T) {
	const total = 60
	conn := open(t, "CREATE TABLE t (n, a, b, c)")
	text := func(n int) string { return strings.Repeat(string(rune('A'+n))+"\x00", n*n*n%20_000) }
	for n := range total {
		if _, err := conn.ExecContext(t.Context(), "INSERT INTO t VALUES (?, ?, ?, 0.5)", n, text(n), []byte(text(n+1))); err != nil {
			t.Fatal(err)
		}
	}
	for _, limit := range []struct{ rows, size int }{{1, 1 << 30}, {7, 1 << 30}, {total, 1 << 30}, {1000, 1}, {1000, 100_000}} {
		n := 0
		err := with(conn, "SELECT * FROM t", func(s *Statement) (err error) {
			for more := true; more; {
				v := &Values{}
				more, err = s.Fetch(v, limit.rows, limit.size)
				if v.Len() > 4*limit.rows || v.Size() > limit.size+80_000 {
					t.Errorf("%v: %d values of %d bytes at once", limit, v.Len(), v.Size())
				}
				for i := 0; i < v.Len(); i, n = i+4, n+1 {
					same := v.Int(i) == int64(n) && string(v.Bytes(i+1)) == text(n) && string(v.Bytes(i+2)) == text(n+1)
					if !same || v.Type(i+1) != Text || v.Type(i+3) != Float {
						t.Errorf("%v: row %d differs", limit, n)
					}
				}
			}
			return err
		})
		if err != nil || n != total {
			t.Errorf("%v: %d rows: %v", limit, n, err)
		}
	}
}

func TestErrorsAreThoseOfTheDriver(t *testing.T) {
	conn := open(t, "CREATE TABLE t (n INTEGER PRIMARY KEY, v); INSERT INTO t VALUES (1, 1), (2, -9223372036854775807 - 1); PRAGMA max_page_count = 3")
	for query, want := range map[string]sqlite3.ErrNoExtended{
		"INSERT INTO t VALUES (?, 0)":                   sqlite3.ErrConstraintPrimaryKey,
		"INSERT INTO t VALUES (? + 9, zeroblob(99999))": sqlite3.ErrFull.Extend(0),
		"INSERT INTO t VALUES (? + 9, ?)":               sqlite3.ErrRange.Extend(0),
	} {
		v := New()
		v.AddInts(1)
		err := with(conn, query, func(s *Statement) error { return s.Exec(v) })
		if e, _ := errors.AsType[sqlite3.Error](err); e.ExtendedCode != want {
			t.Errorf("%s: code %d, want %d: %v", query, e.ExtendedCode, want, err)
		}
	}

	v := New()
	err := with(conn, "SELECT abs(v) FROM t", func(s *Statement) error {
		_, err := s.Fetch(v, 10, 10)
		return err
	})
	if err == nil || !strings.Contains(err.Error(), "overflow") || v.Len() != 1 {
		t.Errorf("%d rows before %v", v.Len(), err)
	}
}
