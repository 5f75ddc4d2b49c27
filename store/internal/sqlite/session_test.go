package sqlite

import (
	"path/filepath"
	"testing"
)

func TestBlockedCheckpointIsNotDone(t *testing.T) {
	file := filepath.Join(t.TempDir(), "a.db")
	s, err := OpenSession(t.Context(), file, AppendOnly, "events")
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	readers := AppendOnly.Open(file, 1, true)
	defer readers.Close()
	rows, err := readers.QueryContext(t.Context(), "SELECT name FROM sqlite_schema LIMIT 1")
	if err != nil || !rows.Next() {
		t.Fatal(err)
	}
	defer rows.Close()
	if _, err := s.Conn.ExecContext(t.Context(), "PRAGMA busy_timeout = 1; INSERT INTO meta VALUES ('a', x'00')"); err != nil {
		t.Fatal(err)
	}
	if emptied, err := s.TruncateLog(); emptied || err != nil {
		t.Errorf("with a reader: %v, %v", emptied, err)
	}
	if rows.Next() || rows.Err() != nil {
		t.Fatal(rows.Err())
	}
	if emptied, err := s.TruncateLog(); !emptied || err != nil {
		t.Errorf("without a reader: %v, %v", emptied, err)
	}
}

func TestGeneralErrorIsNoDamage(t *testing.T) {
	s, err := OpenSession(t.Context(), filepath.Join(t.TempDir(), "a.db"), AppendOnly, "events")
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for statement, damaged := range map[string]bool{"COMMIT": false, "SELECT abs(-9223372036854775808)": false, "SELEKT 1": false, "SELECT 1 FROM gone": true} {
		if err := s.Exec(statement); err == nil || IsDamaged(err) != damaged {
			t.Errorf("%s: %v counts as damage: %v", statement, err, IsDamaged(err))
		}
	}
}
