package archive

import (
	"context"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
)

// Delete removes the points of a series in [from, until), and returns the number of samples removed.
// A gap with the reason "deleted" takes their place, and lasts until the next point. A rollup whose
// samples have expired is emptied if it overlaps the range.
func (a *Archive) Delete(ctx context.Context, key Key, from, until int64) (deleted int, err error) {
	return a.deleteEverywhere(ctx, key, from, until)
}

// deleteRange is Delete on this member alone.
func (a *Archive) deleteRange(ctx context.Context, key Key, from, until int64) (deleted int, err error) {
	from, until = max(from, 1), min(until, codec.EndOfTime)
	if from >= until {
		return 0, model.Errorf(model.KindInvalid, "the range to delete must end after it begins")
	}
	err = a.withDisk(ctx, true, func() error {
		if err := a.storeBuffers(ctx, key); err != nil {
			return err
		}
		var gap Point
		err := a.write(ctx, a.db, func(ctx context.Context, tx *disk.Tx) (err error) {
			deleted, gap, err = tx.DeleteRange(ctx, key, from, until)
			return err
		})
		a.mu.Lock()
		defer a.mu.Unlock()
		s := a.inMemory(key)
		if err != nil || gap.Time == 0 || s == nil {
			return err
		}
		lastDeleted := s.last.Time >= from && s.last.Time < until
		if len(s.buffer) == 0 && lastDeleted {
			s.last = gap // so that the next sample is recorded even if it is the same
		}
		return err
	})
	a.noteChanged(key)
	return deleted, err
}
