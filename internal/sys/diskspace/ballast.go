package diskspace

import (
	"context"
	"crypto/rand"
	"io"
	"os"
	"path/filepath"
	"time"

	"banyan/internal/backoff"
)

const (
	ballastFile = "disk.ballast"
	// The ballast is a file that holds disk space, so that a node can free some to start on a full
	// disk. Its size is a quarter of the reserve, and at most maxBallast.
	maxBallast = 8 << 20
	// ballastParts is for how many starts the ballast lasts if another program takes all that is freed.
	ballastParts = 8
	ballastEvery = time.Minute
)

func (d Disk) ballast() int64 { return min(d.Reserve()/4, maxBallast) }

// ReleaseBallast frees a part of the ballast in a node's directory if the disk is nearly full, and
// reports whether it did. A running node survives a full disk, but has to write in order to start. If
// the part is not enough, the next start frees another.
func ReleaseBallast(dir string) bool {
	d, name := Of(dir), filepath.Join(dir, ballastFile)
	info, err := os.Stat(name)
	if err != nil || info.Size() == 0 || d.Free >= d.ballast() {
		return false
	}
	part := max(d.ballast()/ballastParts, 512<<10)
	return os.Truncate(name, max(info.Size()-part, 0)) == nil
}

// KeepBallast writes the ballast whenever a part is missing and the disk has space, until ctx ends.
func KeepBallast(ctx context.Context, dir string) {
	for {
		_ = fillBallast(dir) // the node works without it, and the next round tries again
		if !backoff.Sleep(ctx, ballastEvery) {
			return
		}
	}
}

func fillBallast(dir string) error {
	d := Of(dir)
	if d.Free < 2*d.Reserve() {
		return nil
	}
	file, err := os.OpenFile(filepath.Join(dir, ballastFile), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer file.Close()

	size, err := file.Seek(0, io.SeekEnd)
	if err != nil || size >= d.ballast() {
		return err
	}
	_, err = io.CopyN(file, rand.Reader, d.ballast()-size) // a file system may compress zeros
	return err
}
