package archive

import (
	"context"
	"errors"
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/server/internal/timeseries/history/archive/fill"
)

// insertPoints is how many points end a transaction of Insert. Reads wait for it.
const insertPoints = 20_000

// Insert stores points of any series, recorded ones too, at their own times and in any order. They
// are on disk when it returns, and repeating it changes nothing: a stored sample wins over another of
// the same time, unless that is a later correction.
//
// An addition with Through is all that happened from its first point until then. Where one of its
// samples holds, the stored marks of silence (see Point.Silent) are removed.
func (a *Archive) Insert(ctx context.Context, additions []Addition) error {
	_, err := a.insertEverywhere(ctx, additions)
	return err
}

func (a *Archive) insertEverywhere(ctx context.Context, additions []Addition) (added int, err error) {
	defer a.shipInsert(additions)()
	return a.insertCounted(ctx, additions)
}

// insertCounted is Insert on this member alone. It returns how many samples were new.
func (a *Archive) insertCounted(ctx context.Context, additions []Addition) (added int, err error) {
	if err := a.cfg.Writable(); err != nil {
		return 0, err
	}
	for len(additions) > 0 && err == nil {
		n := 0
		for size := 0; n < min(len(additions), batchSeries) && size < insertPoints; n++ {
			size += len(additions[n].Points)
		}
		err = a.withDisk(ctx, true, func() error {
			some, err := a.insertSome(ctx, additions[:n])
			added += some
			return err
		})
		additions = additions[n:]
	}
	return added, err
}

// insertion is an addition, and what it means for the stored series.
type insertion struct {
	key    Key
	points []Point
	hidden []int64 // the times of the marks of silence that it removes
	behind bool    // it begins before the end of the series

	corrections []codec.Correction
	units       []codec.UnitRange
}

// insertSome stores additions in one transaction. The disk lock is held.
func (a *Archive) insertSome(ctx context.Context, additions []Addition) (added int, err error) {
	var all []insertion
	var revised []Key
	for _, add := range additions {
		in := insertion{key: *add.Key, points: codec.InOrder(slices.Clone(add.Points)), corrections: add.Corrections, units: add.Units}
		if len(in.points) == 0 {
			continue
		}
		v, err := a.view(ctx, in.key)
		if err != nil {
			return 0, err
		}
		stored, err := around(ctx, &v, in.points)
		if err != nil {
			return 0, err
		}
		in.behind, in.hidden = in.points[0].Time <= v.Tail().Time, fill.HiddenBy(in.points, add.Through, stored)
		if n := len(stored); n > 0 && stored[n-1].Code == GapDeleted {
			in.behind = true // what was deleted may have been sent on
		}
		if all = append(all, in); in.behind || len(in.units) > 0 {
			revised = append(revised, in.key)
		}
	}
	if err := a.storeBuffers(ctx, revised...); err != nil {
		return 0, err
	}
	err = a.write(ctx, a.db, func(ctx context.Context, tx *disk.Tx) error {
		for i := range all {
			n, err := a.insertOne(ctx, tx, &all[i])
			if added += n; err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return 0, err
	}
	a.inserted(all)
	for i := range all {
		a.noteChanged(all[i].key)
		err = errors.Join(err, a.followCorrections(context.WithoutCancel(ctx), all[i].key, all[i].corrections))
	}
	return added, err
}

func (a *Archive) insertOne(ctx context.Context, tx *disk.Tx, in *insertion) (added int, err error) {
	for {
		if err = tx.DropPoints(ctx, in.key, in.hidden); err == nil {
			added, err = tx.Merge(ctx, in.key, in.points, 0)
		}
		if !errors.Is(err, codec.ErrDamaged) {
			break
		}
		a.cfg.Log.Error("a damaged block of history was dropped", "variable", in.key.Address)
	}
	if err == nil {
		err = tx.Correct(ctx, in.key, in.points, in.corrections)
	}
	if err == nil {
		err = tx.NoteUnit(ctx, in.key)
	}
	if err == nil {
		err = tx.Relabel(ctx, in.key, in.units)
	}
	revisesOwnPast := in.behind && !in.key.IsCopy() && added+len(in.hidden) != 0
	if err != nil || !revisesOwnPast {
		return added, err
	}
	last := in.points[len(in.points)-1].Time
	if n := len(in.hidden); n > 0 {
		last = max(last, in.hidden[n-1])
	}
	return added, tx.Revise(ctx, in.key, in.points[0].Time, last+1, false)
}

// Imported is what became of the samples of an import. The others were there already.
type Imported struct {
	Added int
	// Conflicting were skipped because the series, or the import itself, has another sample at their time.
	Conflicting int
	Replaced    int // stored samples, if the import asks for that
}

// Import is ImportSamples for those who need only the number of new samples.
func (a *Archive) Import(ctx context.Context, key Key, samples []Point, hold int64) (added int, err error) {
	imported, err := a.ImportSamples(ctx, key, samples, hold)
	return imported.Added, err
}

// ImportSamples stores past samples durably, also among recorded ones. Each is valid until the next
// sample, and for hold at most. It closes the gaps that it fills, and never replaces a sample. If one
// is beyond retention, or the disk budget would have to break a retention for them, none is stored.
func (a *Archive) ImportSamples(ctx context.Context, key Key, samples []Point, hold int64) (imported Imported, err error) {
	return a.ImportPart(ctx, key, Part{Samples: samples, Hold: hold})
}

// Part is one request of an import.
type Part struct {
	Samples   []Point
	Hold      int64
	Following int64 // samples in later parts, which need room too
	DryRun    bool  // nothing is stored
	Replace   bool  // its samples correct the stored ones of their times
}

// ImportPart is ImportSamples for a part of an import.
func (a *Archive) ImportPart(ctx context.Context, key Key, part Part) (imported Imported, err error) {
	now := a.now()
	rule := a.settings.Load().RuleOf(key)
	hold := part.Hold
	readings := make([]fill.Reading, len(part.Samples))
	for i, p := range part.Samples {
		if err := rule.checkAge(key.Type, p.Time, now); err != nil {
			return imported, err
		}
		readings[i] = fill.Reading{Point: p, Hold: hold, Until: fill.ValidUntil(p.Time, hold, now), Claim: fill.Claim{Corrects: part.Replace}}
	}
	a.intake.turn.Lock()
	defer a.intake.turn.Unlock()
	p, err := a.fit(ctx, key, readings, true)
	if err == nil && p.Added > 0 {
		err = a.checkRoom(ctx, p.filled, 1+float64(part.Following)/float64(len(readings)))
	}
	if err != nil {
		return imported, err
	} else if part.DryRun {
		return p.Imported, a.cfg.Writable()
	}
	a.fenceOff(p.filled)
	return a.carryOut(ctx, []planned{p})
}

// checkAge refuses a time of which neither a sample nor a rollup would be kept.
func (r *Rule) checkAge(t model.Type, at, now int64) error {
	kept := r.Retention
	if kept > 0 && Numeric(t) {
		if r.RollupRetention == 0 {
			return nil
		}
		kept = max(kept, r.RollupRetention)
	}
	if kept > 0 && at < now-kept.Milliseconds() {
		return model.Errorf(model.KindInvalid, "the reading of %s is beyond retention: a history policy keeps this variable for %s",
			time.UnixMilli(at).UTC().Format(time.RFC3339), kept)
	}
	return nil
}
