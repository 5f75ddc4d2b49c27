package archive

import (
	"context"

	"banyan/server/internal/timeseries/history/archive/disk"
)

// storedRollups returns what another member cannot compute from the samples of a series.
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

// adoptRollups takes over another member's rollups where they tell more than its own. The series
// must have been stored, so its points come first. Adopting the same twice changes nothing.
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
