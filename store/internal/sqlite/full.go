package sqlite

import (
	"errors"
	"syscall"

	"github.com/mattn/go-sqlite3"
)

// classified is an error that was judged when it occurred, such as a store.Failure.
type classified interface {
	error
	DiskFull() bool
}

// IsFull reports whether an operation failed for lack of blocks, inodes or quota. It then had no
// effect, and may be retried. A failed fsync never counts, whatever its cause, because the kernel
// afterwards treats the unwritten pages as written.
func IsFull(err error) bool {
	if failed, ok := errors.AsType[classified](err); ok {
		return failed.DiskFull()
	}
	var e sqlite3.Error
	if !errors.As(err, &e) {
		return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
	}
	noSpace := e.SystemErrno == syscall.ENOSPC || e.SystemErrno == syscall.EDQUOT
	switch {
	case e.Code == sqlite3.ErrFull, IsIndexFull(err):
		return true
	case e.Code == sqlite3.ErrCantOpen, e.ExtendedCode == sqlite3.ErrIoErrWrite, e.ExtendedCode == sqlite3.ErrIoErrSHMOpen:
		return noSpace
	}
	return false
}

// IsFullAt is IsFull for opening files in a directory. SQLite does not say that a file could not be
// created for lack of space.
func IsFullAt(dir string, err error) bool {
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

// IsIndexFull reports whether the WAL index could not grow. It is the only disk-full error that
// occurs after the transaction has been written to the WAL.
func IsIndexFull(err error) bool {
	var e sqlite3.Error
	if !errors.As(err, &e) || e.ExtendedCode != sqlite3.ErrIoErrSHMSize {
		return false
	}
	return e.SystemErrno == syscall.ENOSPC || e.SystemErrno == syscall.EDQUOT
}

// EraseFailedCommit erases a transaction whose COMMIT failed because the WAL index was full. It is invisible
// now, but its frames are valid, and the next start would recover it. A dummy transaction
// overwrites them in place, which needs no space. It does not matter whether the index has room for
// that one.
func (s *Session) EraseFailedCommit() error {
	err := s.Transaction(func() error {
		return s.Exec("INSERT INTO meta (key, value) VALUES ('void', randomblob(8)) ON CONFLICT (key) DO UPDATE SET value = excluded.value")
	})
	if IsIndexFull(err) {
		return nil
	}
	return err
}

// UnlessFull ignores a disk-full error. What could not be checkpointed stays in the WAL for the
// next start.
func UnlessFull(err error) error {
	if IsFull(err) {
		return nil
	}
	return err
}
