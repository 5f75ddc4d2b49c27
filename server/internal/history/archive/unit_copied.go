package archive

import (
	"context"
	"slices"

	"banyan/server/internal/history/archive/fill"
)

// InsertCopied is Insert for points that were read from a history. That has converted them to the
// variable's present unit, and each is stored in the unit of its time.
func (a *Archive) InsertCopied(ctx context.Context, additions []Addition) error {
	if len(additions) == 0 {
		return nil
	}
	additions = slices.Clone(additions)
	for i := range additions {
		add := &additions[i]
		readings := make([]fill.Reading, len(add.Points))
		for j := range readings {
			readings[j].Point = add.Points[j]
		}
		err := a.withDisk(ctx, true, func() (err error) {
			readings, err = a.inUnitOfTheirTime(ctx, *add.Key, readings, false)
			return err
		})
		if err != nil {
			return err
		}
		add.Points = make([]Point, len(readings))
		for j := range readings {
			add.Points[j] = readings[j].Point
		}
	}
	return a.Insert(ctx, additions)
}
