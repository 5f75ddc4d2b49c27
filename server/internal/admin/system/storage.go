package system

import (
	"io/fs"
	"path/filepath"
	"strings"
	"syscall"

	"banyan/model"
)

// storage is the size of the node's files, and the free space of their disk.
type storage struct {
	database, log   int64 // node.db and its write-ahead log, bytes
	values, mirrors int64 // the caches with their logs, bytes
	free, size      int64 // of the file system, bytes; free is what the process may use
	inodes          int64 // free ones; -1 if the file system has no fixed number
	fullSince       model.Time
}

func (s *storage) total() int64 { return s.database + s.log + s.values + s.mirrors }

// full returns when the disk was found full, or no value if it has free space.
func (s *storage) full() model.Value {
	if s.fullSince == 0 {
		return model.Value{}
	}
	return model.Instant(s.fullSince)
}

// storage measures the node's files. A file that cannot be measured counts as empty.
func (n *System) storage() storage {
	s := measureFiles(n.Dir)
	s.fullSince = n.Disk.FullSince()
	return s
}

// measureFiles measures a node's directory.
func measureFiles(dir string) storage {
	var s storage
	_ = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && strings.HasSuffix(path, ".db-blocks") {
			return fs.SkipDir // history measures its own files, which can be tens of thousands
		}
		if err != nil || entry.IsDir() {
			return nil //nolint:nilerr // a file that was just deleted takes no space
		}
		info, err := entry.Info()
		if err != nil {
			return nil //nolint:nilerr // likewise
		}
		name, _ := filepath.Rel(dir, path)
		switch {
		case name == "node.db":
			s.database += info.Size()
		case strings.HasPrefix(name, "node.db-"):
			s.log += info.Size()
		case strings.HasPrefix(name, "values.db"):
			s.values += info.Size()
		case strings.HasPrefix(name, "mirrors"+string(filepath.Separator)):
			s.mirrors += info.Size()
		}
		return nil
	})
	var system syscall.Statfs_t
	if syscall.Statfs(dir, &system) == nil {
		s.free, s.size = int64(system.Bavail)*int64(system.Bsize), int64(system.Blocks)*int64(system.Bsize) //nolint:unconvert // Bsize is int32 on 32-bit ARM
		s.inodes = int64(system.Ffree)
		if system.Files == 0 {
			s.inodes = -1
		}
	}
	return s
}

// ownerOf returns the user ID of a file's owner, or -1 if it is unknown.
func ownerOf(info fs.FileInfo) int {
	if system, ok := info.Sys().(*syscall.Stat_t); ok {
		return int(system.Uid)
	}
	return -1
}
