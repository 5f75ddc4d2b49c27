package archive

import (
	"context"

	"banyan/server/internal/timeseries/history/archive/disk"
)

// storedRollups returns the rollups of a series whose samples have expired. Another cluster member
// cannot compute those from the samples.
func (a *Archive) storedRollups(ctx context.Context, key Key) (c Coarse, err error) {
	err = a.withReader(ctx, func(db *disk.DB) error {
		if db == nil || !Numeric(key.Type) {
			return nil
		}
		s, err := db.FindSeries(ctx, db.SQL, key)
		if err == nil {
			c, err = db.CoarseOf(ctx, s)
		}
		return err
	})
	return c, err
}

// adoptRollups stores another member's rollups where they hold more information than the local
// ones. The series must already be stored, so merge its points first. The call is idempotent.
func (a *Archive) adoptRollups(ctx context.Context, key Key, c Coarse) error {
	if len(c.Days)+len(c.Hours) == 0 {
		return nil
	}
	return a.withDisk(ctx, true, func() error {
		if err := a.storeBuffers(ctx, key); err != nil {
			return err
		}
		return a.write(ctx, a.db, func(ctx context.Context, tx *disk.Tx) error { return tx.Adopt(ctx, key, c) })
	})
}
