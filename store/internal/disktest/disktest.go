// Package disktest gives tests a small file system that they can fill. The product does not use it.
package disktest

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"banyan/store/internal/sqlite"
)

// Disk is a separate file system.
type Disk struct {
	t   *testing.T
	Dir string
}

// Mount mounts a tmpfs with the given options until the test ends. It needs root.
func Mount(t *testing.T, options string) *Disk {
	t.Helper()
	d := &Disk{t, t.TempDir()}
	if err := syscall.Mount("tmpfs", d.Dir, "tmpfs", 0, options); err != nil {
		t.Fatalf("a file system in memory cannot be mounted, which needs root: %v", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(d.Dir, syscall.MNT_DETACH) })
	return d
}

// Fill uses up all space except the given number of pages.
func (d *Disk) Fill(leave int64) {
	d.t.Helper()
	file, err := os.OpenFile(filepath.Join(d.Dir, "filler"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		d.t.Fatal(err)
	}
	defer file.Close()
	var s syscall.Statfs_t
	if err := syscall.Statfs(d.Dir, &s); err != nil {
		d.t.Fatal(err)
	}
	if take := int64(s.Bavail) - leave; take > 0 {
		if _, err := file.Write(make([]byte, take*s.Bsize)); err != nil {
			d.t.Fatal(err)
		}
	}
}

// Free undoes Fill.
func (d *Disk) Free() {
	d.t.Helper()
	if err := os.Remove(filepath.Join(d.Dir, "filler")); err != nil {
		d.t.Fatal(err)
	}
}

// TakeInodes makes files until there can be no more.
func (d *Disk) TakeInodes() (free func()) {
	dir := filepath.Join(d.Dir, "inodes")
	if err := os.Mkdir(dir, 0o700); err != nil {
		d.t.Fatal(err)
	}
	for i := 0; ; i++ {
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprint(i)), nil, 0o600); err != nil {
			if !sqlite.IsFull(err) {
				d.t.Fatal(err)
			}
			break
		}
	}
	return func() {
		if err := os.RemoveAll(dir); err != nil {
			d.t.Fatal(err)
		}
	}
}
