package archive

import (
	"context"

	"banyan/model"
)

// belowPath selects the blocks of the series whose keys are between ?1 and ?2.
const belowPath = `FROM blocks WHERE series IN (SELECT id FROM series WHERE key >= ?1 AND key < ?2)`

// Trim deletes blocks of the series below a path until they take at most limit bytes, and returns
// what they take. Samples go before rollups, the oldest first. Buffers are not counted.
func (a *Archive) Trim(ctx context.Context, below model.Path, limit int64) (size int64, err error) {
	keys := []any{below.String() + "/", below.String() + "0"} // '0' follows '/'
	for more := true; more && err == nil; {
		err = a.withDisk(ctx, false, func() error {
			if more = false; a.db == nil {
				return nil
			}
			err := a.db.sql.QueryRowContext(ctx, `SELECT coalesce(sum(length(data)), 0) `+belowPath, keys...).Scan(&size)
			if more = err == nil && size > limit; !more {
				return err
			}
			return a.write(ctx, a.db, func(ctx context.Context, tx *writing) error { return tx.deleteOldest(ctx, keys, size-limit) })
		})
	}
	return size, err
}

// deleteOldest deletes up to 256 blocks of one level, until they add up to some bytes. Deleting
// samples can add rollups, so the caller measures again.
func (tx *writing) deleteOldest(ctx context.Context, keys []any, bytes int64) error {
	const oldest = `SELECT series, level, last, length(data) ` + belowPath + ` ORDER BY level, last LIMIT 256`
	type block struct{ series, level, last, length int64 }
	var b block
	var chosen []block
	err := eachRow(ctx, tx, oldest, keys, []any{&b.series, &b.level, &b.last, &b.length}, func() error {
		if bytes > 0 && (len(chosen) == 0 || b.level == chosen[0].level) {
			chosen, bytes = append(chosen, b), bytes-b.length
		}
		return nil
	})
	for i := 0; i < len(chosen) && err == nil; i++ {
		_, err = tx.deleteBlocks(ctx, "SELECT ?, ?, ?", chosen[i].series, chosen[i].level, chosen[i].last)
	}
	return err
}

// Forget deletes the history below a path where nothing is recorded any more. While samples are
// still buffered it asks for them to be compacted and is not done; call it again later.
func (a *Archive) Forget(ctx context.Context, below model.Path) (done bool, err error) {
	buffered := false
	a.mu.Lock()
	for key := range a.series {
		if buffered = below.Contains(key.Address.Path); buffered {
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
	_, err = a.Trim(ctx, below, 0)
	return err == nil, err
}
