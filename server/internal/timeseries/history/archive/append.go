package archive

import (
	"context"
	"database/sql"
	"errors"
	"math"
	"path/filepath"
	"time"

	"banyan/internal/diskspace"
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
)

// Addition is new points of a series that is not recorded from the tree: a copy, or a received one.
type Addition struct {
	Key    *Key
	Points []Point
	// Through is the time until which the last value is known to hold; 0 leaves it as it is. Reads
	// show a gap from then on.
	Through int64
	// Corrections name the points that Insert lets replace stored ones.
	Corrections []codec.Correction
	// Units are those of its points, where Insert is to record others than the series had.
	Units []codec.UnitRange
}

// Append adds points to the buffers, and waits while those are half full: the rest is for the
// recorder. A crash loses the additions since the last flush, never one before another that it keeps.
func (a *Archive) Append(ctx context.Context, additions []Addition) error {
	if err := a.cfg.Writable(); err != nil {
		return err
	}
	var variables []*model.Variable // of copies, for their units
	for i, add := range additions {
		if add.Key.IsCopy() && len(add.Points) > 0 {
			variables = append(append(variables, make([]*model.Variable, i-len(variables))...), disk.VariableOf(a.cfg.Tree, *add.Key))
		}
	}
	for a.mu.Lock(); a.buffered >= a.settings.Load().bufferLimit()/2; a.mu.Lock() {
		failure := a.status.WriteErr
		a.mu.Unlock()
		signal(a.crowded)
		if failure != nil || !sleep(ctx, 10*time.Millisecond) {
			return errors.Join(model.Errorf(model.KindUnavailable, "history cannot be written fast enough"), failure)
		}
	}
	defer a.mu.Unlock()
	for i := range additions {
		add := additions[i].widened()
		s := a.inMemory(*add.Key)
		if s == nil {
			s = &series{}
		}
		if s.key.unpack() != *add.Key {
			a.rekey(s, *add.Key)
		}
		if i < len(variables) && variables[i] != nil {
			s.setUnit(variables[i].Unit)
		}
		for _, p := range add.Points {
			a.buffer(s, p)
		}
		if add.Through != 0 {
			a.buffer(s, Point{Time: add.Through, Code: codec.MarkThrough})
		}
	}
	if a.isCrowded() {
		signal(a.crowded)
	}
	return nil
}

// Sync returns when everything that was appended before is on disk. Concurrent calls share an fsync.
func (a *Archive) Sync(ctx context.Context) error { return a.journal(ctx, false) }

// Tail returns the end of a series, even if its samples were deleted.
func (a *Archive) Tail(ctx context.Context, key Key) (tail Tail, err error) {
	err = a.withViews(ctx, []Key{key}, func(views []disk.View) error {
		err := views[0].Load(ctx, nil, math.MaxInt64)
		tail = views[0].Tail()
		return err
	})
	return tail, err
}

// CopyTo writes a consistent copy of everything recorded so far to a new file, while recording goes
// on. It writes none if there is no history. Its segments are linked into the new directory file+"-blocks".
func (a *Archive) CopyTo(ctx context.Context, file string) error {
	if err := a.journal(ctx, true); err != nil {
		return err
	}
	db := a.opened.Load()
	if db == nil {
		return nil
	}
	defer db.Pin()()

	reader, err := sql.Open("sqlite3", disk.DataSource(a.cfg.File))
	if err != nil {
		return err
	}
	defer reader.Close()

	usage, err := disk.UsageOf(ctx, reader)
	if err != nil {
		return err
	}
	// The copy is smaller, since its pages are full.
	return diskspace.Write(ctx, filepath.Dir(file), usage.Used/2, diskspace.ForEvents, func(ctx context.Context) error {
		if _, err := reader.ExecContext(ctx, "VACUUM INTO ?", file); err != nil {
			return err
		}
		return db.LinkSegments(ctx, file)
	})
}

// VerifyCopy says which files are missing or damaged in what CopyTo has written. It returns an empty
// text if none is.
func (a *Archive) VerifyCopy(ctx context.Context, file string) (problem string, err error) {
	damaged, err := a.opened.Load().VerifySegments(ctx, file)
	return DamageText(damaged), err
}
