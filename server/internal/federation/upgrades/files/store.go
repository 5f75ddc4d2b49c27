// Package files stores the compressed programs of releases by their checksum, and sends them in paced
// chunks. It does not know whether they are signed.
package files

import (
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"banyan/internal/release"
	"banyan/internal/sys/atomicfile"
	"banyan/internal/sys/diskspace"
	"banyan/model"
)

const (
	// maxFiles is enough for all platforms of two releases.
	maxFiles = 8
	// retention is how long a file is stored after it was last asked for.
	retention = 30 * 24 * time.Hour
	// reserve is the minimum disk space that an upgrade leaves for the node's data.
	reserve = 256 << 20

	partSuffix = ".part"
)

// Store is a folder of files. A file gets its final name only once it is complete and verified.
type Store struct {
	Dir string
	// Needed reports whether a file must not be deleted.
	Needed func(sum string) bool

	mu sync.Mutex // one chunk or deletion at a time
}

// Path returns where a complete file is.
func (s *Store) Path(d release.Digest) string { return filepath.Join(s.Dir, d.SHA256) }

// Has reports whether a file is complete.
func (s *Store) Has(d release.Digest) bool { return d.IsValid() && sizeOf(s.Path(d)) == d.Size }

func sizeOf(path string) int64 {
	if info, err := os.Stat(path); err == nil {
		return info.Size()
	}
	return 0
}

// CheckSpace fails unless the disk of a folder has space for size more bytes.
func CheckSpace(dir string, size int64) error {
	var disk syscall.Statfs_t
	if err := syscall.Statfs(dir, &disk); err != nil {
		return err
	}
	if free := int64(disk.Bavail * uint64(disk.Bsize)); free-reserve < size {
		return model.Errorf(model.KindExhausted, "too little disk space: %d MiB are free, and the upgrade needs %d", free>>20, size>>20+reserve>>20)
	}
	return diskspace.Check(dir, size, diskspace.ForEvents)
}

// Receive appends a chunk if it continues the file, and returns how many bytes the store has. So a chunk
// may be repeated, and an empty one asks where to resume.
func (s *Store) Receive(d release.Digest, offset int64, chunk []byte) (int64, error) {
	if !d.IsValid() || d.Size > release.MaxFileBytes {
		return 0, model.Errorf(model.KindInvalid, "a file needs a SHA-256 sum, and a size of at most %d MiB", release.MaxFileBytes>>20)
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if s.Has(d) {
		touch(s.Path(d))
		return d.Size, nil
	}

	part := s.Path(d) + partSuffix
	has := sizeOf(part)
	if offset == has && len(chunk) > 0 {
		if has == 0 {
			s.prune(maxFiles - 1)
		}
		if err := s.append(part, chunk, d.Size-has); err != nil {
			return 0, err
		}
		has += int64(len(chunk))
	}
	if has < d.Size {
		return has, nil
	}

	if err := d.Check(part); err != nil {
		_ = os.Remove(part) // on failure, the next attempt removes it
		return 0, err
	}
	return d.Size, os.Rename(part, s.Path(d))
}

// touch postpones a file's expiry. It does so at most once a day, because each time a cluster's
// members copy the file again.
func touch(path string) {
	if info, err := os.Stat(path); err == nil && time.Since(info.ModTime()) > 24*time.Hour {
		_ = os.Chtimes(path, time.Time{}, time.Now()) // on failure, the file only expires sooner
	}
}

// append adds a chunk to a partial file. It does not sync: a file that a power cut has damaged fails
// its check, and is sent again.
func (s *Store) append(part string, chunk []byte, missing int64) error {
	if err := atomicfile.MakeDirs(s.Dir, 0o700); err != nil {
		return err
	}
	if err := CheckSpace(s.Dir, missing); err != nil {
		return err
	}

	file, err := os.OpenFile(part, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = file.Write(chunk)
	return err
}

// DropIfDamaged verifies a complete file again, and deletes it if it is corrupt.
func (s *Store) DropIfDamaged(d release.Digest) {
	if s.Has(d) && model.KindOf(d.Check(s.Path(d))) == model.KindCorrupt {
		s.Drop(d)
	}
}

// Drop deletes a complete file.
func (s *Store) Drop(d release.Digest) {
	if s.Has(d) {
		_ = os.Remove(s.Path(d)) // on failure, the next attempt removes it
	}
}

// Expire deletes the files that nobody has asked for lately.
func (s *Store) Expire() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.prune(maxFiles)
}

// prune deletes expired files, and all but the newest keep of the others. It spares needed files.
func (s *Store) prune(keep int) {
	entries, _ := os.ReadDir(s.Dir) // there may be none yet
	var spare []os.FileInfo
	for _, e := range entries {
		if info, err := e.Info(); err == nil && !s.Needed(e.Name()) {
			spare = append(spare, info)
		}
	}

	slices.SortFunc(spare, func(a, b os.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	for i, info := range spare {
		if i >= keep || time.Since(info.ModTime()) > retention {
			_ = os.Remove(filepath.Join(s.Dir, info.Name())) // on failure, the next prune removes it
		}
	}
}
