package sqlite

import (
	"database/sql"
	"path/filepath"
	"testing"

	"banyan/internal/release/formats"
)

// It is not parallel, because a trial applies to the whole process.
func TestAVersionOnTrialDoesNotMigrate(t *testing.T) {
	defer formats.Hold(nil)
	for kind, newest := range Layouts() {
		file := filepath.Join(t.TempDir(), kind+".db")
		before := max(newest-1, 1)

		formats.Hold(&formats.Set{Layouts: map[string]int{kind: before}})
		if got := layoutAfterMigration(t, file, kind); got != before {
			t.Errorf("on trial, %s has layout %d, want %d", kind, got, before)
		}

		formats.Hold(nil)
		if got := layoutAfterMigration(t, file, kind); got != newest {
			t.Errorf("after the trial, %s has layout %d, want %d", kind, got, newest)
		}
	}
}

func layoutAfterMigration(t *testing.T, file, kind string) (layout int) {
	t.Helper()
	db, err := sql.Open("sqlite3", file)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	conn, err := db.Conn(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()

	if err := migrate(t.Context(), conn, kind); err != nil {
		t.Fatal(err)
	}
	if err := conn.QueryRowContext(t.Context(), "PRAGMA user_version").Scan(&layout); err != nil {
		t.Fatal(err)
	}
	return layout
}
