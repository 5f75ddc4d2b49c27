package diskspace

import (
	"os"

	"golang.org/x/sys/unix"
)

// punchHole frees a part of a file. If that fails, the part is freed with the file.
func punchHole(file *os.File, offset, length int64) {
	_ = unix.Fallocate(int(file.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, offset, length)
}
