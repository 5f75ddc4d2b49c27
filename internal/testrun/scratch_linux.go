package main

import (
	"os"

	"golang.org/x/sys/unix"
)

const (
	memoryFolder = "/dev/shm"
	// scratchBytes is several times what a cold build and the gate's tests have on disk at once.
	scratchBytes = 8 << 30
)

// scratchInMemory returns the environment that puts temporary files in memory, if the machine has
// room for that and the caller has not chosen a folder. Linking 200 test programs and syncing their
// databases otherwise costs much time in the kernel. The suites keep to the real disk.
func scratchInMemory() []string {
	var fs unix.Statfs_t
	if os.Getenv("TMPDIR") != "" || unix.Statfs(memoryFolder, &fs) != nil {
		return nil
	}
	runsPrograms := fs.Flags&(unix.ST_NOEXEC|unix.ST_RDONLY) == 0
	if !runsPrograms || fs.Bavail*uint64(fs.Bsize) < scratchBytes {
		return nil
	}
	return []string{"TMPDIR=" + memoryFolder}
}
