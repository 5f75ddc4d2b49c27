package archive

import (
	"context"
	"database/sql"
	"errors"
	"math"
	"path/filepath"
	"time"

	"banyan/internal/sys/diskspace"
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
)

// Addition is a batch of new points for a series that is not recorded from the tree: a copy of a
// mounted variable, or a pushed metric.
type Addition struct {
	Key    *Key
	Points []Point
	// Through is the time until which the last value is known to hold; 0 leaves it as it is. Reads
	// show a gap from then on.
	Through int64
	// Corrections identify the points that may replace stored ones in Insert.
	Corrections []codec.Correction
	// Units are the units of the points, if Insert must record other units than the series had.
	Units []codec.UnitRange
}

// Append adds points to the buffers. It waits while the buffers are half full, because the other
// half is reserved for the recorder. A crash loses the additions since the last flush, but never
// loses an earlier addition while keeping a later one.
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
		signal(a.compactWake)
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
	if a.needsCompaction() {
		signal(a.compactWake)
	}
	return nil
}

// Sync returns when everything appended so far is on disk. Concurrent calls share an fsync.
func (a *Archive) Sync(ctx context.Context) error { return a.writeJournal(ctx, false) }

// Tail returns the end of a series, even if its samples were deleted.
func (a *Archive) Tail(ctx context.Context, key Key) (tail Tail, err error) {
	err = a.withViews(ctx, []Key{key}, func(views []disk.View) error {
		err := views[0].Load(ctx, nil, math.MaxInt64)
		tail = views[0].Tail()
		return err
	})
	return tail, err
}

// CopyTo writes a consistent copy of everything recorded so far to a new file, while recording
// continues. It writes nothing if there is no history. The segments are hard-linked into the new
// directory file+"-blocks".
func (a *Archive) CopyTo(ctx context.Context, file string) error {
	if err := a.writeJournal(ctx, true); err != nil {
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

// VerifyCopy describes the missing or damaged files in a copy that CopyTo wrote. It returns "" if
// the copy is intact.
func (a *Archive) VerifyCopy(ctx context.Context, file string) (problem string, err error) {
	damaged, err := a.opened.Load().VerifySegments(ctx, file)
	return DamageText(damaged), err
}
