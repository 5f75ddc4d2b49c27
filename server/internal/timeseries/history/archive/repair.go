package archive

import (
	"context"
	"slices"

	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/server/internal/timeseries/history/archive/ship"
)

// Repair replaces the segments that were found damaged with what another member of the cluster has of their
// time. fetch runs a sweep from a member that has all of this one's history, and passes on each stored page.
func (a *Archive) Repair(ctx context.Context, fetch func(*ship.Sweep, func(*ship.Page)) error) error {
	all, err := a.listSegments(ctx)
	if err != nil {
		return err
	}
	damaged := a.opened.Load().Damaged()
	for _, g := range all {
		if damaged[g.ID].IsZero() {
			continue
		}

		expired := map[[16]byte]bool{} // the series of which the other member has lost or deleted samples
		err := fetch(&ship.Sweep{From: max(1, g.First-g.First%Hour), Until: g.Last + Hour}, func(page *ship.Page) {
			for i := range page.Series {
				if part := &page.Series[i]; part.Expired >= g.First && g.Level == disk.LevelSamples {
					expired[member{a}.Identity(part.Key)] = true
				}
			}
		})
		if err == nil {
			err = a.withSegmentLock(ctx, func(*disk.DB) error { return a.dropDamage(ctx, g, expired) })
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// dropDamage rewrites a segment without its unreadable blocks, which a sweep has replaced. The series
// that it could not supply keep their gaps. The segment lock is held.
func (a *Archive) dropDamage(ctx context.Context, g *disk.Segment, unsupplied map[[16]byte]bool) error {
	isInUse := func() (bool, error) {
		all, err := a.listSegments(ctx)
		return slices.ContainsFunc(all, func(other *disk.Segment) bool { return other.ID == g.ID }), err
	}
	if inUse, err := isInUse(); !inUse {
		return err
	}

	r := &disk.Rewrite{Inputs: []*disk.Segment{g}, Supplied: func(key Key) bool { return !unsupplied[key.Identity()] }}
	if err := a.withReader(ctx, func(db *disk.DB) error { return r.Load(ctx, db) }); err != nil {
		return err
	}
	series := r.SeriesIDs()
	recompute := func() error {
		return a.inBatches(ctx, len(series), func(ctx context.Context, tx *disk.Tx, i int) error { return tx.RecomputeRollups(ctx, g, series[i]) })
	}

	// Rollups must be replaced before their gap goes, and can be computed only once that of samples has gone.
	if g.Level == disk.LevelRollups {
		if err := recompute(); err != nil {
			return err
		}
	}
	if err := a.rewriteSegments(ctx, r); err != nil {
		return err
	}
	if inUse, err := isInUse(); inUse || err != nil {
		return err // it has changed meanwhile, so the next repair tries again
	}

	a.opened.Load().ForgetDamage(g.ID)
	a.cfg.Log.Warn("a damaged file of history was replaced from another member; check the disk", "file", g.ID.Name())
	if g.Level == disk.LevelSamples {
		return recompute()
	}
	return nil
}
