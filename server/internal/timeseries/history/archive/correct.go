package archive

import (
	"context"
	"slices"

	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/server/internal/timeseries/history/archive/fill"
)

// WasReplaced reports whether a sample has been stored, and has since been corrected, or followed by
// another with the same time.
func (a *Archive) WasReplaced(ctx context.Context, key Key, p Point) (replaced bool, err error) {
	err = a.withViews(ctx, []Key{key}, func(views []disk.View) error {
		if err := views[0].Load(ctx, nil, p.Time); err != nil {
			return err
		}
		found, err := views[0].Corrections(ctx, p.Time, p.Time+1)
		replaced = len(found) > 0 && found[0].Replaced(p, key.Type)
		if err == nil && !replaced {
			replaced, err = isFollowed(ctx, &views[0], p)
		}
		return err
	})
	return replaced, err
}

// isFollowed reports whether a sample is among those that are stored a millisecond apart from its time
// on, and the last of them differs from it.
func isFollowed(ctx context.Context, v *disk.View, p Point) (followed bool, err error) {
	next, isStored := p.Time, false
	err = v.Scan(ctx, p.Time, p.Time+maxLead, func(stored Point) bool {
		if stored.Time < next {
			return true
		}
		if stored.Time > next || stored.IsGap() || stored.Silent() {
			return false
		}
		next++
		isStored = isStored || stored.SameAs(p)
		followed = isStored && !stored.SameAs(p)
		return true
	})
	return followed, err
}

// InsertCopied is Insert for points that were read from the variable's owner. They replace what the
// copy has at the same times, and are in the variable's current unit.
func (a *Archive) InsertCopied(ctx context.Context, additions []Addition) error {
	if len(additions) == 0 {
		return nil
	}
	additions = slices.Clone(additions)
	for i := range additions {
		if err := a.prepareCopied(ctx, &additions[i]); err != nil {
			return err
		}
	}
	return a.Insert(ctx, additions)
}

// prepareCopied sets the corrections and the units that InsertCopied needs for an addition.
func (a *Archive) prepareCopied(ctx context.Context, add *Addition) error {
	return a.withDisk(ctx, true, func() error {
		v, err := a.view(ctx, *add.Key)
		if err != nil {
			return err
		}
		f, err := a.fillingFor(ctx, &v, add.Points)
		units := a.relabeler(&v, f.Stored)
		f.Stored = units.Comparable()

		add.Points = slices.Clone(add.Points)
		add.Corrections = differences(&f, add.Points)
		add.Units = units.Store(add.Points, add.Corrections)
		return err
	})
}

// differences returns a correction for each stored sample that some ordered points contradict.
func differences(f *fill.Filling, points []Point) []codec.Correction {
	readings := make([]fill.Reading, len(points))
	for i, p := range points {
		readings[i] = fill.Reading{Point: p, Claim: fill.Claim{Corrects: !p.Silent()}}
	}

	f.Imported = true
	f.Stored = slices.DeleteFunc(f.Stored, Point.Silent) // replacing those corrects nothing
	f.Place(readings)
	_, corrections := f.Corrections()
	return corrections
}

// preferLeader lets the points that the current leader has inserted replace samples from before its
// term. If the former leader failed before a sample was replicated, the current leader has treated
// the correction of that sample as a new reading.
func (a *Archive) preferLeader(ctx context.Context, add *Addition) error {
	known := a.Replica().Runs()
	if len(known) < 2 || len(add.Corrections) > 0 {
		return nil
	}
	points := codec.InOrder(slices.Clone(add.Points))
	if points = points[:codec.FirstFrom(points, known[len(known)-1].Start)]; len(points) == 0 {
		return nil
	}

	return a.withDisk(ctx, true, func() error {
		v, err := a.view(ctx, *add.Key)
		if err != nil {
			return err
		}
		f, err := a.fillingFor(ctx, &v, points)
		add.Corrections = differences(&f, points)
		for i := range add.Corrections {
			add.Corrections[i].Stamp = 1 // any correction that a leader has made wins
		}
		return err
	})
}

// reloadCorrectedLast reloads the newest point of a series if a correction may have replaced it,
// because reads take that point from memory. The disk lock is held.
func (a *Archive) reloadCorrectedLast(ctx context.Context, key Key, corrections []codec.Correction) error {
	if len(corrections) == 0 {
		return nil
	}
	v, err := a.view(ctx, key)
	at := v.Newest.Time
	if err != nil || !slices.ContainsFunc(corrections, func(c codec.Correction) bool { return c.Time == at }) {
		return err
	}

	return v.Scan(ctx, at, at+1, func(p Point) bool {
		a.mu.Lock()
		defer a.mu.Unlock()
		if s := a.inMemory(key); s != nil && s.last.Time == p.Time {
			s.last = p
		}
		return true
	})
}
