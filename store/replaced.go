package store

import (
	"context"
	"errors"
	"net/url"
	"os"

	"banyan/store/internal/sqlite"
)

// ReplacedSpacePrefix begins the names of the record spaces that hold secrets which a change has
// replaced. They are replicated like other records, but left out of backups.
const ReplacedSpacePrefix = "replaced-"

// CopyForBackup is CopyTo without the records of replaced secrets.
func (s *Store) CopyForBackup(ctx context.Context, file string) error {
	if err := s.CopyTo(ctx, file); err != nil {
		return err
	}

	cleaned := file + ".cleaned"
	rewritten, err := copyWithoutReplaced(ctx, file, cleaned)
	if err != nil {
		_ = os.Remove(cleaned) // it may not exist
		return errors.Join(sqlite.CopyFailed(err), os.Remove(file))
	}
	if !rewritten {
		return nil
	}
	if err := os.Chmod(cleaned, 0o600); err != nil {
		return err
	}
	return os.Rename(cleaned, file)
}

// copyWithoutReplaced writes a second copy if the first has replaced secrets. Deleting them would
// leave their bytes in the file.
func copyWithoutReplaced(ctx context.Context, file, cleaned string) (rewritten bool, err error) {
	values := url.Values{"mode": {"rw"}, "_journal_mode": {"OFF"}, "_synchronous": {"OFF"}}
	name := (&url.URL{Scheme: "file", Opaque: (&url.URL{Path: file}).EscapedPath(), RawQuery: values.Encode()}).String()
	db := sqlite.OpenPlain(name)
	defer db.Close()

	deleted, err := db.ExecContext(ctx, "DELETE FROM records WHERE space >= ?1 AND space < ?2", ReplacedSpacePrefix, ReplacedSpacePrefix+"\xff")
	if err != nil {
		return false, err
	}
	count, err := deleted.RowsAffected()
	if err != nil || count == 0 {
		return false, err
	}
	_, err = db.ExecContext(ctx, "VACUUM INTO ?1", cleaned)
	return true, err
}
