package sqlite

import (
	"errors"
	"io"
	"os"
	"path/filepath"

	"banyan/model"

	"github.com/mattn/go-sqlite3"
)

// explainDamage adds the cause and a hint to a database error. SQLite also calls a file malformed
// if the disk could not read it, and then no restore is needed. The files must not be open, since
// closing one here would release SQLite's locks.
func explainDamage(dir string, e *model.Error) {
	var cause sqlite3.Error
	if !errors.As(e.Err, &cause) {
		return
	}
	malformed := cause.Code == sqlite3.ErrCorrupt || cause.Code == sqlite3.ErrNotADB
	if !malformed && cause.Code != sqlite3.ErrIoErr {
		return
	}
	if err := ReadAll(dir); err != nil {
		e.Kind = model.KindUnavailable
		e.Detail = "the disk cannot read the database"
		e.Err = errors.Join(err, e.Err)
		e.Remedy = "check the disk and the kernel log, and start the node again once the disk works; if it does not, restore the newest backup on another disk"
	} else if malformed {
		e.Kind = model.KindCorrupt
		e.Detail = "the database is damaged"
		e.Remedy = "keep a copy of the directory as it is, and restore the newest backup"
	}
}

// ReadAll reads the databases of a directory and their WALs from end to end.
func ReadAll(dir string) error {
	for _, pattern := range []string{"*.db", "*.db-wal"} {
		files, err := filepath.Glob(filepath.Join(dir, pattern))
		if err != nil {
			return err
		}
		for _, name := range files {
			if err := readThrough(name); err != nil {
				return err
			}
		}
	}
	return nil
}

func readThrough(name string) error {
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = io.Copy(io.Discard, file)
	return err
}

// CannotOpen explains why a directory cannot be used. A node writes before anything else, so it
// cannot start on a full disk.
func CannotOpen(dir string, err error, full bool) error {
	e := &model.Error{Kind: model.KindOf(err), Op: "open " + dir, Err: err}
	if full {
		e.Kind = model.KindExhausted
		e.Detail = "the disk is full"
		e.Remedy = "make room on it, or free inodes, and start the node again; nothing is lost"
	} else {
		explainDamage(dir, e)
	}
	return e
}
