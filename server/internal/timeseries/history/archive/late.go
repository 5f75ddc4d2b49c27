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

// insertPoints is the number of points at which Insert ends a transaction, since reads wait for it.
const insertPoints = 20_000

// Insert stores points of any series, including recorded ones, at their own times and in any order.
// The points are on disk when it returns. It is idempotent: a stored sample wins over another with
// the same time, unless the other is a later correction.
//
// An addition with Through is complete from its first point until that time. Wherever one of its
// samples holds, the stored marks of silence (see Point.Silent) are removed.
func (a *Archive) Insert(ctx context.Context, additions []Addition) error {
	_, err := a.insertEverywhere(ctx, additions)
	return err
}

// insertEverywhere inserts additions here, and replicates them to the other members of a cluster.
func (a *Archive) insertEverywhere(ctx context.Context, additions []Addition) (added int, err error) {
	defer a.shipInsert(additions)()
	return a.insertLocally(ctx, additions)
}

// insertLocally is Insert on this member alone. It returns how many samples were new.
func (a *Archive) insertLocally(ctx context.Context, additions []Addition) (added int, err error) {
	if err := a.cfg.Writable(); err != nil {
		return 0, err
	}
	for len(additions) > 0 && err == nil {
		n := 0
		for size := 0; n < min(len(additions), batchSeries) && size < insertPoints; n++ {
			size += len(additions[n].Points)
		}
		err = a.withDisk(ctx, true, func() error {
			batch, err := a.insertBatch(ctx, additions[:n])
			added += batch
			return err
		})
		additions = additions[n:]
	}
	return added, err
}

// insertion is an addition together with its effects on the stored series.
type insertion struct {
	key       Key
	points    []Point
	hidden    []int64 // the times of the marks of silence that it removes
	beforeEnd bool    // it begins before the end of the series

	corrections []codec.Correction
	units       []codec.UnitRange
}

// insertBatch stores additions in one transaction. The disk lock is held.
func (a *Archive) insertBatch(ctx context.Context, additions []Addition) (added int, err error) {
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
		stored, err := pointsAround(ctx, &v, in.points)
		if err != nil {
			return 0, err
		}
		in.beforeEnd = in.points[0].Time <= v.Tail().Time
		in.hidden = fill.HiddenBy(in.points, add.Through, stored)
		if n := len(stored); n > 0 && stored[n-1].Code == GapDeleted {
			in.beforeEnd = true // the deleted points may already have been sent to copies and sinks
		}
		all = append(all, in)
		if in.beforeEnd || len(in.units) > 0 {
			revised = append(revised, in.key)
		}
	}

	if err := a.storeBuffers(ctx, revised...); err != nil {
		return 0, err
	}
	err = a.write(ctx, a.db, func(ctx context.Context, tx *disk.Tx) error {
		for i := range all {
			n, err := a.insertOne(ctx, tx, &all[i])
			added += n
			if err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return 0, err
	}
	a.noteInserted(all)
	for i := range all {
		a.noteChanged(all[i].key)
		err = errors.Join(err, a.reloadCorrectedLast(context.WithoutCancel(ctx), all[i].key, all[i].corrections))
	}
	return added, err
}

// insertOne stores one insertion, and records a revision if it changes the past of an own variable.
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

	revisesOwnPast := in.beforeEnd && !in.key.IsCopy() && added+len(in.hidden) != 0
	if err != nil || !revisesOwnPast {
		return added, err
	}
	last := in.points[len(in.points)-1].Time
	if n := len(in.hidden); n > 0 {
		last = max(last, in.hidden[n-1])
	}
	return added, tx.Revise(ctx, in.key, in.points[0].Time, last+1, false)
}

// Imported counts the outcomes of the samples of an import. Samples in no count were already stored.
type Imported struct {
	Added int
	// Conflicting samples were skipped because the series, or the import itself, has another sample
	// at their time.
	Conflicting int
	Replaced    int // stored samples, if the import asks for that
}

// Import is ImportSamples for callers that need only the number of new samples.
func (a *Archive) Import(ctx context.Context, key Key, samples []Point, hold int64) (added int, err error) {
	imported, err := a.ImportSamples(ctx, key, samples, hold)
	return imported.Added, err
}

// ImportSamples stores past samples durably, also among recorded ones. Each is valid until the next
// sample, and for at most hold. The import closes the gaps that it fills, and never replaces a
// sample. Nothing is stored if a sample is beyond retention, or if the disk budget would have to
// delete data within its retention to make space.
func (a *Archive) ImportSamples(ctx context.Context, key Key, samples []Point, hold int64) (imported Imported, err error) {
	return a.ImportPart(ctx, key, Part{Samples: samples, Hold: hold})
}

// Part is one request of an import.
type Part struct {
	Samples   []Point
	Hold      int64
	Following int64 // number of samples in later parts, which need space too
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

	a.intake.lateMu.Lock()
	defer a.intake.lateMu.Unlock()
	p, err := a.planLate(ctx, key, readings, true)
	if err == nil && p.Added > 0 {
		err = a.checkImportFits(ctx, p.filled, 1+float64(part.Following)/float64(len(readings)))
	}
	if err != nil {
		return imported, err
	} else if part.DryRun {
		return p.Imported, a.cfg.Writable()
	}
	a.reserveTimes(p.filled)
	return a.executePlans(ctx, []latePlan{p})
}

// checkAge refuses a time so old that retention would keep neither a sample nor a rollup for it.
func (r *Rule) checkAge(t model.Type, at, now int64) error {
	retention := r.Retention
	if retention > 0 && Numeric(t) {
		if r.RollupRetention == 0 {
			return nil
		}
		retention = max(retention, r.RollupRetention)
	}
	if retention > 0 && at < now-retention.Milliseconds() {
		return model.Errorf(model.KindInvalid, "the reading of %s is beyond retention: a history policy keeps this variable for %s",
			time.UnixMilli(at).UTC().Format(time.RFC3339), retention)
	}
	return nil
}
