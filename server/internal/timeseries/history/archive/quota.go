package archive

import (
	"context"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/disk"
)

// Trim deletes blocks of the series below a path until they take at most limit bytes, and returns
// their remaining size. It deletes samples before rollups, oldest first. Buffers are not counted.
func (a *Archive) Trim(ctx context.Context, below model.Path, limit int64) (size int64, err error) {
	from, until := keysBelow(below)
	for more := true; more && err == nil; {
		more = false
		err = a.withDisk(ctx, false, func() (err error) {
			if a.db == nil {
				return nil
			}
			if size, err = a.db.SizeBetween(ctx, from, until); err != nil || size <= limit {
				return err
			}
			more = true
			return a.write(ctx, a.db, func(ctx context.Context, tx *disk.Tx) error {
				if limit == 0 {
					return tx.EraseBetween(ctx, from, until)
				}
				return tx.DeleteOldest(ctx, from, until, size-limit)
			})
		})
	}
	return size, err
}

// keysBelow returns the range of the keys below a path.
func keysBelow(path model.Path) (from, until string) {
	return path.String() + "/", path.String() + "0" // '0' follows '/'
}

// Forget deletes the history below a path where nothing is recorded any more. While samples are
// still buffered it asks for them to be compacted and is not done; call it again later.
func (a *Archive) Forget(ctx context.Context, below model.Path) (done bool, err error) {
	buffered := false
	a.mu.Lock()
	a.unreserve(func(s *series) bool { return below.Contains(s.key.Path) })
	for _, s := range a.series {
		if buffered = below.Contains(s.key.Path); buffered {
			break
		}
	}
	a.mu.Unlock()
	if buffered {
		settings := a.settings.Load()
		same := *settings
		a.settings.CompareAndSwap(settings, &same) // new settings cause a compaction
		signal(a.compactWake)
		return false, nil
	}
	if err := a.shipForget(ctx, below); err != nil {
		return false, err
	}
	if _, err = a.Trim(ctx, below, 0); err == nil {
		err = a.scrubSegments(ctx)
	}
	return err == nil, err
}
