package backup

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"syscall"

	"banyan/internal/sys/atomicfile"
	"banyan/model"
)

const temporarySuffix = ".tmp"

// PutFile writes a file atomically: it gets its name only when it is complete and fsynced. A
// concurrent writer is refused.
func PutFile(name string, write func(*os.File) error) error {
	temporary := name + temporarySuffix
	f, err := os.OpenFile(temporary, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		return errors.Join(f.Close(), &model.Error{Kind: model.KindConflict, Detail: temporary + " is being written already", Err: err})
	}

	err = f.Truncate(0)
	if err == nil {
		err = f.Chmod(0o600)
	}
	if err == nil {
		err = write(f)
	}
	if err == nil {
		err = atomicfile.Sync(f)
	}
	if err == nil {
		err = os.Rename(temporary, name) // while it is locked
	}
	if err != nil {
		return errors.Join(err, os.Remove(temporary), f.Close())
	}
	return errors.Join(f.Close(), atomicfile.SyncDir(filepath.Dir(name)))
}

// limitedWriter refuses to write more than limit bytes in all, unless limit is 0.
type limitedWriter struct {
	to             io.Writer
	written, limit int64
}

// Write implements io.Writer.
func (w *limitedWriter) Write(b []byte) (int, error) {
	w.written += int64(len(b))
	if w.limit > 0 && w.written > w.limit {
		return 0, tooLarge(w.limit)
	}
	return w.to.Write(b)
}

func tooLarge(limit int64) error {
	return model.Errorf(model.KindExhausted, "the backup is larger than the %.1f MB that it may take", float64(limit)/1e6)
}

// RoomError returns a copy of known with the operation op. If cause is a full disk, it says so.
func RoomError(known *model.Error, op string, cause error) error {
	result := *known
	if result.Op == "" {
		result.Op = op
	}
	explained := known.Kind == model.KindExhausted && known.Remedy != ""
	if !explained && (errors.Is(cause, syscall.ENOSPC) || errors.Is(cause, syscall.EDQUOT)) {
		result.Kind = model.KindExhausted
		result.Detail = "there is no room on the disk"
		result.Err = cause
		result.Remedy = "make room and try again; nothing was left behind"
	}
	return &result
}

// Sweep removes the temporary files that a killed PutFile left for names that match a pattern.
// Files that are still being written stay.
func Sweep(pattern string) {
	left, _ := filepath.Glob(pattern + temporarySuffix) // a bad pattern finds nothing
	for _, name := range left {
		f, err := os.OpenFile(name, os.O_RDWR, 0)
		if err != nil {
			continue
		}
		if syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == nil {
			_ = os.Remove(name)
		}
		_ = f.Close()
	}
}
