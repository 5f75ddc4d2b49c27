package archive

import (
	"context"

	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/server/internal/timeseries/history/archive/fill"
)

// latePlan says how the late readings of a series are to be stored, and counts their outcomes.
type latePlan struct {
	Imported
	filled, corrected Addition
	promptlyReplaced  int
}

// planAndReserve calls planLate, and reserves the planned times.
func (a *Archive) planAndReserve(ctx context.Context, key Key, readings []fill.Reading, imported bool) (latePlan, error) {
	p, err := a.planLate(ctx, key, readings, imported)
	if err == nil {
		a.reserveTimes(p.filled)
	}
	return p, err
}

// planLate works out how readings fit into their series. It changes nothing.
func (a *Archive) planLate(ctx context.Context, key Key, readings []fill.Reading, imported bool) (p latePlan, err error) {
	p.filled.Key, p.corrected.Key = &key, &key
	if len(readings) == 0 {
		return p, nil
	}
	times := make([]Point, len(readings))
	for i := range readings {
		times[i].Time = readings[i].Time
	}
	times = codec.InOrder(times)

	var f fill.Filling
	var units *disk.Relabeler
	err = a.withDisk(ctx, false, func() error {
		v, err := a.view(ctx, key)
		if err != nil {
			return err
		}
		f, err = a.fillingFor(ctx, &v, times)
		units = a.relabeler(&v, f.Stored)
		return err
	})
	if err != nil {
		return p, err
	}

	f.Imported, f.Stored = imported, units.Comparable()
	p.filled.Points, p.filled.Through = f.Fill(f.Place(readings))
	p.corrected.Points, p.corrected.Corrections = f.Corrections()
	p.filled.Units = units.Store(p.filled.Points, nil)
	p.corrected.Units = units.Store(p.corrected.Points, p.corrected.Corrections)
	p.Imported = Imported{Added: f.Fresh, Conflicting: f.Conflicting, Replaced: len(p.corrected.Points)}
	p.promptlyReplaced = f.PromptlyReplaced
	a.noteSameTime(key, f.SharedFrom, f.SharedUntil)
	return p, nil
}

// fillingFor reads what a series has around some ordered times. The disk lock is held.
func (a *Archive) fillingFor(ctx context.Context, v *disk.View, times []Point) (f fill.Filling, err error) {
	f.Type, f.Now = v.Typ, a.now()
	if f.Stored, err = pointsAround(ctx, v, times); err == nil && len(f.Stored) > 0 {
		f.Earlier, err = v.Corrections(ctx, times[0].Time, f.Stored[len(f.Stored)-1].Time+1)
	}
	return f, err
}

// executePlans stores what was planned.
func (a *Archive) executePlans(ctx context.Context, plans []latePlan) (done Imported, err error) {
	var additions []Addition
	for _, p := range plans {
		additions = append(additions, p.filled)
		if p.Replaced > 0 {
			additions = append(additions, p.corrected)
		}
		done.Conflicting += p.Conflicting
		done.Replaced += p.Replaced
	}

	if done.Added, err = a.insertEverywhere(ctx, additions); err != nil {
		return done, err
	}

	a.mu.Lock()
	defer a.mu.Unlock()
	a.status.Corrected += int64(done.Replaced)
	for i := range plans {
		a.noteBurst(*plans[i].filled.Key, plans[i].promptlyReplaced)
	}
	return done, nil
}
