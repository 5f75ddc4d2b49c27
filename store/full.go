package store

import (
	"errors"
	"syscall"

	"github.com/mattn/go-sqlite3"
)

// IsFull reports whether an operation failed for lack of blocks, inodes or quota. It then had no
// effect, and may be retried. A failed fsync never counts, whatever its cause, because the kernel
// afterwards treats the unwritten pages as written.
func IsFull(err error) bool {
	if failed, ok := errors.AsType[*Failure](err); ok {
		return failed.Full
	}
	var e sqlite3.Error
	if !errors.As(err, &e) {
		return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
	}
	noSpace := e.SystemErrno == syscall.ENOSPC || e.SystemErrno == syscall.EDQUOT
	switch {
	case e.Code == sqlite3.ErrFull, isIndexFull(err):
		return true
	case e.Code == sqlite3.ErrCantOpen, e.ExtendedCode == sqlite3.ErrIoErrWrite, e.ExtendedCode == sqlite3.ErrIoErrSHMOpen:
		return noSpace
	}
	return false
}

// isFullAt is IsFull for opening files in a directory. SQLite does not say that a file could not be
// created for lack of space.
func isFullAt(dir string, err error) bool {
	var e sqlite3.Error
	if IsFull(err) || !errors.As(err, &e) || e.Code != sqlite3.ErrCantOpen {
		return IsFull(err)
	}
	var fs syscall.Statfs_t
	if syscall.Statfs(dir, &fs) != nil {
		return false
	}
	outOfInodes := fs.Files > 0 && fs.Ffree == 0
	return fs.Bavail == 0 || outOfInodes
}

// isIndexFull reports whether the WAL index could not grow. It is the only disk-full error that
// occurs after the transaction has been written to the WAL.
func isIndexFull(err error) bool {
	var e sqlite3.Error
	if !errors.As(err, &e) || e.ExtendedCode != sqlite3.ErrIoErrSHMSize {
		return false
	}
	return e.SystemErrno == syscall.ENOSPC || e.SystemErrno == syscall.EDQUOT
}

// eraseFailedCommit erases a transaction whose COMMIT failed because the WAL index was full. It is invisible
// now, but its frames are valid, and the next start would recover it. A dummy transaction
// overwrites them in place, which needs no space. It does not matter whether the index has room for
// that one.
func (s *session) eraseFailedCommit() error {
	err := s.transaction(func() error {
		return s.exec("INSERT INTO meta (key, value) VALUES ('void', randomblob(8)) ON CONFLICT (key) DO UPDATE SET value = excluded.value")
	})
	if isIndexFull(err) {
		return nil
	}
	return err
}
