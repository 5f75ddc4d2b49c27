package main

import (
	"database/sql"
	"path/filepath"
	"testing"

	_ "github.com/mattn/go-sqlite3"
)

func TestOccupiedAgreesWithSQLite(t *testing.T) {
	const query = "SELECT (page_count - freelist_count) * page_size FROM pragma_page_count, pragma_freelist_count, pragma_page_size"
	const insert = "INSERT INTO t VALUES (zeroblob(100000))"
	name := filepath.Join(t.TempDir(), "test.db")
	db, err := sql.Open("sqlite3", name+"?_journal_mode=WAL")
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()

	for _, step := range []string{"CREATE TABLE t (data)", insert, insert, "PRAGMA wal_checkpoint(RESTART)", "DELETE FROM t", "PRAGMA wal_checkpoint(TRUNCATE)"} {
		var want float64
		if _, err := db.Exec(step); err != nil {
			t.Fatal(err)
		}
		if err := db.QueryRow(query).Scan(&want); err != nil {
			t.Fatal(err)
		}
		if got, err := occupiedIn(name); err != nil || got != want {
			t.Errorf("after %s: got %v and %v, want %v", step, got, err, want)
		}
	}
}
