package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"banyan/internal/fault"
)

// Sync makes a file's content durable, but not its directory entry.
func Sync(f *os.File) error {
	if fault.Planted(fault.RenameWithoutFsync) {
		return nil
	}
	err := f.Sync()
	if err != nil && fault.Planted(fault.FsyncTriedAgain) {
		err = f.Sync()
	}
	return err
}

// SyncDir makes a directory's entries durable.
func SyncDir(dir string) error {
	if fault.Planted(fault.NamesNotKept) {
		return nil
	}
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

// MakeDirs creates a directory and any missing parents, and makes their entries durable. It also
// syncs the entries of existing directories, because their creator may have crashed before doing
// so. Errors in syncing those are ignored, since the process may lack permission to read their
// parents.
func MakeDirs(dir string, mode fs.FileMode) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	existing := dir
	for existing != filepath.Dir(existing) {
		if _, err := os.Stat(existing); err == nil {
			break
		}
		existing = filepath.Dir(existing)
	}

	if err := os.MkdirAll(dir, mode); err != nil {
		return err
	}
	for current := dir; current != filepath.Dir(current); current = filepath.Dir(current) {
		if err := SyncDir(filepath.Dir(current)); err != nil {
			if len(current) > len(existing) {
				return err
			}
			return nil //nolint:nilerr // the entry of a directory that existed already; see the doc comment
		}
	}
	return nil
}

// Replace atomically writes data to path: after a crash, the file has the old content or the new.
func Replace(path string, data []byte, mode fs.FileMode) error {
	return writeAtomically(path, data, mode, os.Rename)
}

// ReplaceAsOwner is like Replace, but if root calls it, the file belongs to the owner of its
// directory. A service that runs as that user could not read it otherwise.
func ReplaceAsOwner(path string, data []byte, mode fs.FileMode) error {
	info, err := os.Stat(filepath.Dir(path))
	if err != nil {
		return err
	}
	owner, known := info.Sys().(*syscall.Stat_t)
	if !known || os.Geteuid() != 0 {
		return Replace(path, data, mode)
	}

	return writeAtomically(path, data, mode, func(temporary, path string) error {
		if err := os.Lchown(temporary, int(owner.Uid), int(owner.Gid)); err != nil {
			return err
		}
		return os.Rename(temporary, path)
	})
}

// Create is like Replace, but fails with fs.ErrExist if the file exists, even when two processes
// race.
func Create(path string, data []byte, mode fs.FileMode) error {
	return writeAtomically(path, data, mode, func(temporary, path string) error {
		if err := os.Link(temporary, path); err != nil {
			return err
		}
		return os.Remove(temporary)
	})
}

// writeAtomically writes and syncs a temporary file, lets install give it its name, and syncs the
// directory.
func writeAtomically(path string, data []byte, mode fs.FileMode, install func(temporary, path string) error) (err error) {
	f, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".*") // created with mode 0600
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			_ = os.Remove(f.Name())
		}
	}()
	_, err = f.Write(data)
	err = errors.Join(err, f.Chmod(mode), Sync(f), f.Close())
	if err == nil {
		err = install(f.Name(), path)
	}
	if err == nil {
		err = SyncDir(filepath.Dir(path))
	}
	return err
}
