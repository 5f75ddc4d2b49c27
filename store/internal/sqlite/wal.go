package sqlite

import (
	"errors"
	"io"
	"io/fs"
	"os"

	"banyan/internal/sys/atomicfile"
)

// RewriteLog rewrites a previous process's WAL in place before it is trusted. If that process died
// of a failed fsync, the data is in the page cache but not on disk, and no later fsync would write
// it. SQLite would append after it, and a power cut would lose everything after the hole.
func RewriteLog(name string) error {
	file, err := os.OpenFile(name, os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer file.Close()
	block := make([]byte, 1<<20)
	for at := int64(0); ; {
		n, err := file.ReadAt(block, at)
		if _, problem := file.WriteAt(block[:n], at); problem != nil {
			return problem
		}
		at += int64(n)
		if errors.Is(err, io.EOF) {
			return atomicfile.Sync(file)
		}
		if err != nil {
			return err
		}
	}
}
