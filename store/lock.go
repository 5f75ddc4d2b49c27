package store

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"banyan/model"
)

// lockTimeout is how long to wait for the lock. A killed process holds it until its last thread
// leaves the kernel, which a write to a busy disk can delay until after the process looks dead.
const lockTimeout = 3 * time.Second

// lockDirectory excludes other processes from dir. The lock is released however the process ends.
// The file holds the process ID, for the error message of others.
func lockDirectory(dir string) (*os.File, error) {
	name := filepath.Join(dir, "node.lock")
	file, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, fmt.Errorf("opening %s: %w", name, err)
	}
	began := time.Now()
	err = syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	for err != nil && time.Since(began) < lockTimeout {
		time.Sleep(20 * time.Millisecond)
		err = syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	}
	if err != nil {
		holder, _ := io.ReadAll(io.LimitReader(file, 32))
		file.Close()
		return nil, &model.Error{
			Kind: model.KindUnavailable, Op: "open", Err: err,
			Detail: fmt.Sprintf("the directory %s is in use by the process %s", dir, strings.TrimSpace(string(holder))),
			Remedy: "stop it, or give this node a directory of its own",
		}
	}

	// Overwrite in place, which needs no space on a full disk. The lock works without the ID.
	if _, err := file.WriteAt(fmt.Appendf(nil, "%-11d\n", os.Getpid()), 0); err != nil && !IsFull(err) {
		file.Close()
		return nil, fmt.Errorf("writing %s: %w", name, err)
	}
	return file, nil
}
