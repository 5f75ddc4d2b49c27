// Package diskspace defines the part of a disk that is reserved for alerts, settings and the audit
// log, and keeps large files out of it. Events are refused while less than the reserve is free.
//
// It deletes nothing but its own ballast: the caller removes its file after an error.
package diskspace

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
)

const (
	reserveShare = 16      // the reserve is 1/16 of the disk
	maxReserve   = 1 << 30 // but at most this many bytes
	// maxLast limits the last quarter of the reserve, which no large file may use.
	maxLast = 32 << 20

	// Free space is polled during a write, at an interval that assumes 1 GB/s, within these bounds.
	minInterval, maxInterval = time.Millisecond, time.Second
	// A write is cancelled a little before the floor, since it does not stop at once. That margin is
	// at most maxOvershoot, and at most an eighth of the reserve.
	maxOvershoot = 8 << 20
)

// Disk is the state of a file system, in bytes. It is zero if the system cannot report it, and
// nothing is refused then.
type Disk struct{ Free, Size int64 }

// Of returns the state of a directory's file system.
func Of(dir string) Disk {
	var system syscall.Statfs_t
	if syscall.Statfs(dir, &system) != nil {
		return Disk{}
	}
	block := int64(system.Bsize) //nolint:unconvert // Bsize is int32 on 32-bit ARM
	return Disk{Free: int64(system.Bavail) * block, Size: int64(system.Blocks) * block}
}

// Same reports whether two paths exist, and are on one file system.
func Same(one, other string) bool {
	var a, b syscall.Stat_t
	return syscall.Stat(one, &a) == nil && syscall.Stat(other, &b) == nil && a.Dev == b.Dev
}

// Reserve returns the free space below which events are refused.
func (d Disk) Reserve() int64 { return min(d.Size/reserveShare, maxReserve) }

// Floor returns how much of a disk a file must leave free.
type Floor func(Disk) int64

// ForEvents leaves the reserve. If events are refused already, it leaves half of what remains, so
// that a small backup can still be made.
func ForEvents(d Disk) int64 {
	if d.Free >= d.Reserve() {
		return d.Reserve()
	}
	return max(d.Free/2, ForAlerts(d))
}

// ForAlerts leaves the last part of the reserve. It is for files that replace others, without which
// a disk could stay full.
func ForAlerts(d Disk) int64 { return min(d.Reserve()/4, maxLast) }

// Nothing is the floor of a disk that has no node on it.
func Nothing(Disk) int64 { return 0 }

// Check refuses to write size bytes below a directory if they do not fit above the floor. The error
// is of kind exhausted, and wraps ENOSPC.
func Check(dir string, size int64, floor Floor) error { return Of(dir).check(dir, size, floor) }

func (d Disk) check(dir string, size int64, floor Floor) error {
	if d.Size == 0 || d.Free-floor(d) >= size {
		return nil
	}
	return noSpaceError(dir, fmt.Sprintf("%.1f MB are free, and at least %.1f MB are needed", megabytes(d.Free), megabytes(size)), floor(d))
}

// Write calls write for a file of unknown size. It first checks for minSize bytes, and cancels the
// context if the free space then falls to the floor. Its errors are as those of Check.
func Write(ctx context.Context, dir string, minSize int64, floor Floor, write func(context.Context) error) error {
	return watchedWrite(ctx, Of, dir, minSize, floor, write)
}

func watchedWrite(ctx context.Context, statDisk func(dir string) Disk, dir string, minSize int64, floor Floor, write func(context.Context) error) error {
	before := statDisk(dir)
	if err := before.check(dir, minSize, floor); err != nil {
		return err
	}

	left := floor(before)
	stopAt := left + min(before.Reserve()/8, maxOvershoot, (before.Free-left)/2)
	stopped := noSpaceError(dir, fmt.Sprintf("%.1f MB were free, which was not enough", megabytes(before.Free)), left)
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		for d := before; d.Size > 0; d = statDisk(dir) {
			if d.Free < stopAt {
				cancel(stopped)
			}
			if !backoff.Sleep(ctx, min(max(time.Duration(d.Free-stopAt), minInterval), maxInterval)) {
				return
			}
		}
	}()

	err := write(ctx)
	if err != nil && errors.Is(context.Cause(ctx), stopped) {
		return stopped
	}
	return err
}

func noSpaceError(dir, why string, floor int64) error {
	if floor > 0 {
		why += fmt.Sprintf("; the last %.1f MB are left for alerts and events", megabytes(floor))
	}
	err := model.Errorf(model.KindExhausted, "there is no room on the disk of %s (%w): %s", dir, syscall.ENOSPC, why)
	err.Remedy = "free some disk space, and try again"
	return err
}

func megabytes(bytes int64) float64 { return float64(bytes) / 1e6 }
