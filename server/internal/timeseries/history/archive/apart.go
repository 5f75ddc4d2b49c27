package archive

import (
	"context"
	"slices"

	"banyan/server/internal/core/subjects"
	"banyan/server/internal/timeseries/history/archive/disk"
)

// Only the tree says that the devices of one path are kept apart, and only while the later one exists. A series
// without a row would afterwards take over the other's row. So both get their rows at the next flush.

// apartSeries is a series that may have no row yet.
type apartSeries struct {
	*series
	contested bool // another series had its slot, so it continues none
}

// noteApart lists a series of a device that is kept apart, and the one that it displaces, if any. mu is held.
func (a *Archive) noteApart(s, displaced *series) {
	if s.key.unpack().Via != "" {
		return
	}
	if _, isApart := subjects.KeptApart(a.cfg.Tree, s.key.Path); !isApart {
		return
	}
	if displaced != nil {
		a.apart = append(a.apart, apartSeries{displaced, true})
	}
	a.apart = append(a.apart, apartSeries{s, displaced != nil})
}

// storeApart stores the buffers of the listed series. One without points stays listed until it has some.
func (a *Archive) storeApart(ctx context.Context) error {
	var due []*series
	var own []Key
	a.mu.Lock()
	listed := len(a.apart)
	for _, s := range a.apart {
		if len(s.buffer) > 0 {
			due = append(due, s.series)
			if key := s.key.unpack(); s.contested || len(a.cfg.Tree.ByID(key.Context)) == 0 {
				own = append(own, key)
			}
		}
	}
	waiting := slices.DeleteFunc(slices.Clone(a.apart), func(s apartSeries) bool { return len(s.buffer) > 0 || a.series[s.slot()] != s.series })
	a.mu.Unlock()

	if len(due) > 0 {
		err := a.withDisk(ctx, true, func() error {
			if err := a.write(ctx, a.db, func(ctx context.Context, tx *disk.Tx) error { return tx.EnsureOwnRows(ctx, own) }); err != nil {
				return err
			}
			return a.compactAll(ctx, due)
		})
		if err != nil {
			return err
		}
	}

	a.mu.Lock()
	defer a.mu.Unlock()
	a.apart = append(waiting, a.apart[listed:]...)
	return nil
}
