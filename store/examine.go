package store

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"banyan/model"
	"banyan/store/internal/sqlite"

	"github.com/mattn/go-sqlite3"
)

// Examined is the result of inspecting a node's directory.
type Examined struct {
	Running string // ID of the process that has the directory open, if any
	Layout  int    // schema version of node.db
	Newest  int    // newest layout that this version knows; a higher one is from a newer version
	Damaged []Damage
}

// SQLiteVersion returns the version of SQLite in this program, with an error if that version can
// lose data.
func SQLiteVersion() (string, error) {
	text, _, _ := sqlite3.Version()
	return text, sqlite.CheckVersion()
}

// Layout returns the layout of node.db, which is the newest that this version knows.
func (s *Store) Layout() int {
	newest, err := sqlite.NewestLayout("node")
	if err != nil {
		return 0 // cannot happen: opening the store has already read the layouts
	}
	return newest
}

// QuickCheck checks the structure of node.db until ctx ends, without blocking other work. It takes
// about half a second per GB.
func (s *Store) QuickCheck(ctx context.Context) error {
	return expectClean(ctx, s.reader, "PRAGMA quick_check(3)")
}

// Examine inspects a node's directory without starting an epoch, whether or not the node is
// running. Its error says what is wrong with the database.
func Examine(ctx context.Context, dir string) (Examined, error) {
	var e Examined
	file := filepath.Join(dir, "node.db")
	if _, err := os.Stat(file); err != nil {
		return e, model.Errorf(model.KindNotFound, "there is no database: %w", err)
	}
	lock, running, err := holdIfFree(filepath.Join(dir, "node.lock"))
	if err != nil {
		return e, err
	}
	if lock != nil {
		defer lock.Close()
	}
	e.Running = running
	db := sqlite.Authoritative.Open(file, 2, true)
	defer db.Close()
	if e.Newest, err = sqlite.NewestLayout("node"); err != nil {
		return e, err
	}
	if err := db.QueryRowContext(ctx, "PRAGMA user_version").Scan(&e.Layout); err != nil {
		return e, fmt.Errorf("node.db: %w", err)
	}
	if err := expectClean(ctx, db, "PRAGMA quick_check(3)"); err != nil || e.Layout != e.Newest {
		return e, err
	}

	s, err := readOnly(ctx, db, nil)
	if err == nil {
		e.Damaged, err = s.Verify(ctx)
	}
	return e, err
}

// holdIfFree locks the directory so that no node starts during the inspection. If one is running,
// it returns its process ID instead.
func holdIfFree(name string) (lock *os.File, running string, err error) {
	lock, err = os.Open(name)
	if errors.Is(err, os.ErrNotExist) {
		return nil, "", nil
	}
	if err != nil {
		return nil, "", err
	}
	if syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == nil {
		return lock, "", nil
	}
	holder, err := io.ReadAll(io.LimitReader(lock, 32))
	return nil, strings.TrimSpace(string(holder)), errors.Join(err, lock.Close())
}

// Layouts returns the layout that this version writes for each type of file.
func Layouts() map[string]int { return sqlite.Layouts() }
