package doctor

import (
	"syscall"
)

// Thresholds for free space. A node that cannot write refuses every change, so the warning comes
// early.
const (
	lowSpace       = 1 << 30
	criticalSpace  = 64 << 20
	lowInodes      = 10_000
	criticalInodes = 100
)

// Disk checks the free space of a directory's file system.
func Disk(dir string) []Finding {
	var fs syscall.Statfs_t
	if err := syscall.Statfs(dir, &fs); err != nil {
		return []Finding{Found("disk", Failed, "check that the directory exists and its disk is mounted", "%s: %v", dir, err)}
	}
	return disk(dir, int64(fs.Bavail)*int64(fs.Bsize), int64(fs.Blocks)*int64(fs.Bsize), int64(fs.Ffree), int64(fs.Files)) //nolint:unconvert // Bsize is int32 on 32-bit ARM
}

// disk checks free and total bytes, and free and total inodes. totalInodes is 0 if the file system
// has no fixed number of inodes.
func disk(dir string, free, size, inodes, totalInodes int64) []Finding {
	const freeSpaceHint = "free some disk space, or give the node a larger disk"
	state, remedy := OK, freeSpaceHint
	switch {
	case free < criticalSpace:
		state = Failed
		remedy = freeSpaceHint + "; when the disk is full, all writes are refused"
	case free < lowSpace && free < size/5, free < size/20:
		state = Warning
	}
	found := []Finding{Found("disk", state, remedy, "%s of %s are free for %s", Size(free), Size(size), dir)}
	if totalInodes == 0 {
		return found
	}
	state = OK
	switch {
	case inodes < criticalInodes:
		state = Failed
	case inodes < lowInodes && inodes < totalInodes/20:
		state = Warning
	}
	return append(found, Found("inodes", state, "remove unneeded files, or recreate the file system with more inodes", "%d of %d are free", inodes, totalInodes))
}
