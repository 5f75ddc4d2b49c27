package archive

import (
	"context"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/disk"
)

// Trim deletes blocks of the series below a path until they take at most limit bytes, and returns
// what they take. Samples go before rollups, the oldest first. Buffers are not counted.
func (a *Archive) Trim(ctx context.Context, below model.Path, limit int64) (size int64, err error) {
	keys := []any{below.String() + "/", below.String() + "0"} // '0' follows '/'
	for more := true; more && err == nil; {
		err = a.withDisk(ctx, false, func() error {
			if more = false; a.db == nil {
				return nil
			}
			err := a.db.SQL.QueryRowContext(ctx, `SELECT coalesce(sum(length(data)), 0) FROM blocks WHERE `+disk.BelowPath, keys...).Scan(&size)
			if more = err == nil && size > limit; !more {
				return err
			}
			return a.write(ctx, a.db, func(ctx context.Context, tx *disk.Tx) error {
				return tx.DeleteOldest(ctx, keys, size-limit, limit == 0)
			})
		})
	}
	return size, err
}

// Forget deletes the history below a path where nothing is recorded any more. While samples are
// still buffered it asks for them to be compacted and is not done; call it again later.
func (a *Archive) Forget(ctx context.Context, below model.Path) (done bool, err error) {
	buffered := false
	a.mu.Lock()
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
		signal(a.crowded)
		return false, nil
	}
	if err := a.shipForget(ctx, below); err != nil {
		return false, err
	}
	_, err = a.Trim(ctx, below, 0)
	return err == nil, err
}
