package sqlite

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"

	"banyan/model"

	"github.com/hashicorp/go-hclog"
	"github.com/mattn/go-sqlite3"
)

// OpenCache opens an expendable file and reads it with load. A corrupt file is renamed to *.damaged
// and replaced with a new one, which lost reports. Any other error leaves the file alone for a
// retry.
func OpenCache(ctx context.Context, file, kind string, log hclog.Logger, load func(*Session) error) (s *Session, lost bool, err error) {
	s, err = openLoaded(ctx, file, kind, load)
	if !IsUnusable(err) {
		return s, false, err
	}
	log.Warn("cache is damaged and set aside", "file", file, "error", err)
	if problem := SetAside(file); problem != nil {
		return nil, true, errors.Join(err, problem)
	}
	s, err = openLoaded(ctx, file, kind, load)
	return s, true, err
}

func openLoaded(ctx context.Context, file, kind string, load func(*Session) error) (*Session, error) {
	s, err := OpenSession(ctx, file, Cache, kind)
	if err == nil {
		if err = load(s); err == nil {
			return s, nil
		}
		err = errors.Join(err, s.Close())
	}
	return nil, fmt.Errorf("opening %s: %w", file, err)
}

// IsUnusable reports whether a cache can never be read again: it is corrupt, on unreadable sectors,
// or from a newer version. Other errors, such as a cancelled start or too many open files, are not
// the file's fault.
func IsUnusable(err error) bool {
	var e sqlite3.Error
	if IsDamaged(err) || errors.As(err, &e) && e.ExtendedCode == unreadableFile {
		return true
	}
	kind := model.KindOf(err)
	return kind == model.KindCorrupt || kind == model.KindUnsupported
}

// unreadableFile is SQLITE_IOERR_CORRUPTFS, for which the driver has no name.
var unreadableFile = sqlite3.ErrIoErr.Extend(33)

// Decode is query for a cache: a row that scan cannot read counts as corruption.
func (s *Session) Decode(scan func(*sql.Rows) error, query string) error {
	return s.Query(func(rows *sql.Rows) error {
		if err := scan(rows); err != nil {
			return model.Errorf(model.KindCorrupt, "a row that cannot be decoded: %w", err)
		}
		return nil
	}, query)
}

// SetAside renames a database to *.damaged, replacing any earlier one.
func SetAside(file string) error {
	for _, suffix := range []string{"-wal", "-shm"} {
		if err := os.Remove(file + suffix); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	return os.Rename(file, file+".damaged")
}
