package archive

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
)

// mergeOldJournal stores the rows that 0.2.0 and earlier have left.
func (a *Archive) mergeOldJournal(ctx context.Context, db *disk.DB) error {
	buffers, names := map[string][]byte{}, map[string]string{}
	var packed []byte
	err := disk.EachRow(ctx, db.SQL, "SELECT data FROM journal WHERE format = 0 ORDER BY id", nil, []any{&packed}, func() error {
		entry, err := db.Unpack(packed)
		if err == nil {
			err = codec.DecodeEntry(entry, names, buffers)
		}
		return err
	})
	for keys := range slices.Chunk(slices.Sorted(maps.Keys(buffers)), batchSeries) {
		if err = errors.Join(err, ctx.Err()); err != nil {
			break
		}
		err = a.write(ctx, db, func(ctx context.Context, tx *disk.Tx) error {
			for _, text := range keys {
				if err := a.mergeOldBuffer(ctx, tx, text, buffers[text]); err != nil {
					return fmt.Errorf("recover %s: %w", text, err)
				}
			}
			return nil
		})
	}
	if err != nil || len(buffers) == 0 {
		return err
	}
	_, err = db.SQL.ExecContext(ctx, "DELETE FROM journal WHERE format = 0")
	return err
}
