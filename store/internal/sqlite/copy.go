package sqlite

import (
	"context"
	"errors"
	"path/filepath"

	"banyan/internal/sys/diskspace"
	"banyan/model"

	"github.com/mattn/go-sqlite3"
)

// SelectUsedBytes returns the size of a database without its free pages.
const SelectUsedBytes = "SELECT (page_count - freelist_count) * page_size FROM pragma_page_count, pragma_freelist_count, pragma_page_size"

// CopyFailed classifies a copy's error. It is never a Failure, since node.db was not written.
func CopyFailed(err error) error {
	var e sqlite3.Error
	switch {
	case errors.As(err, &e) && e.Code == sqlite3.ErrFull:
		return &model.Error{Kind: model.KindExhausted, Op: "copy the database", Detail: "there is no room on the disk", Err: err, Remedy: "make room and try again"}
	case errors.As(err, &e) && e.Code == sqlite3.ErrInterrupt:
		return &model.Error{Kind: model.KindCanceled, Op: "copy the database", Err: err}
	case IsDamaged(err):
		return &model.Error{Kind: model.KindCorrupt, Op: "copy the database", Err: err, Remedy: "restore the newest backup"}
	}
	return &model.Error{Kind: model.KindOf(err), Op: "copy the database", Err: err}
}

// CopyTo writes a consistent copy of the database to a new file.
func (s *Session) CopyTo(file string) error {
	var used int64
	if err := s.Conn.QueryRowContext(context.Background(), SelectUsedBytes).Scan(&used); err != nil {
		return CopyFailed(err)
	}
	if err := diskspace.Check(filepath.Dir(file), used, diskspace.ForEvents); err != nil {
		return err
	}

	if _, err := s.Conn.ExecContext(context.Background(), "VACUUM INTO ?1", file); err != nil {
		return CopyFailed(err)
	}
	return nil
}
