package archive

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/server/internal/timeseries/history/archive/ship"
)

// erasedAtOnce bounds one deletion in a cluster to 3 MB.
const erasedAtOnce = 100_000

// UnmountedCopies lists the copies at and below some paths whose variable is not in the tree, each
// at its latest path, which may be elsewhere.
func (a *Archive) UnmountedCopies(ctx context.Context, below []model.Path) ([]Key, error) {
	return a.copiesWhere(ctx, below, func(key Key) bool { return disk.VariableOf(a.cfg.Tree, key) == nil })
}

// bufferedCopies returns the keys of the copies in memory. One that was moved is there at each of
// its paths, so the most recent come first.
func (a *Archive) bufferedCopies() []Key {
	type buffered struct {
		key  Key
		last int64
	}
	var all []buffered
	a.mu.Lock()
	for _, s := range a.pruneUnbound() {
		if s.key.unpack().IsCopy() {
			all = append(all, buffered{s.key.unpack(), max(s.until, s.through)})
		}
	}
	a.mu.Unlock()

	slices.SortFunc(all, func(a, b buffered) int { return cmp.Compare(b.last, a.last) })
	keys := make([]Key, len(all))
	for i := range all {
		keys[i] = all[i].key
	}
	return keys
}

// Erase deletes copies with their keys, also on the other members of a cluster.
func (a *Archive) Erase(ctx context.Context, keys []Key) error {
	for some := range slices.Chunk(keys, erasedAtOnce) {
		identities := make([][16]byte, len(some))
		for i := range some {
			identities[i] = some[i].Identity()
		}
		if err := a.Replica().Delete(ctx, ship.Erasure(identities), func() error { return a.erase(ctx, some) }); err != nil {
			return err
		}
	}
	return nil
}

// followErasure carries out another member's erasure, except where a series was copied again since.
func (a *Archive) followErasure(ctx context.Context, d *ship.Deletion) error {
	copies, err := a.UnmountedCopies(ctx, []model.Path{model.Root})
	if err != nil {
		return err
	}
	var keys []Key
	for _, key := range copies {
		if !d.Erases(key.Identity()) {
			continue
		}
		tail, err := a.Tail(ctx, key)
		if err != nil && !errors.Is(err, codec.ErrDamaged) {
			return err
		}
		if tail.Through <= d.Until {
			keys = append(keys, key)
		}
	}
	return a.erase(ctx, keys)
}

// erase deletes the rows of the series last, so that they are listed again after an interruption.
func (a *Archive) erase(ctx context.Context, keys []Key) error {
	// Neighbours in the tree are mostly neighbours in their segments.
	keys = slices.SortedFunc(slices.Values(keys), func(a, b Key) int { return a.Path.Compare(b.Path) })
	erased := make(map[Identity]bool, len(keys))
	for _, key := range keys {
		erased[key.Identity()] = true
	}

	err := a.withDisk(ctx, true, func() error {
		a.dropBuffers(erased)
		return a.write(ctx, a.db, func(ctx context.Context, tx *disk.Tx) error { return tx.EraseRevisions(ctx, erased) })
	})
	if err == nil {
		err = a.journal(ctx, false)
	}
	for some := range slices.Chunk(keys, batchSeries) {
		if err == nil {
			err = a.transact(ctx, func(ctx context.Context, tx *disk.Tx) error { return tx.DropKeys(ctx, some) })
		}
	}
	if err == nil {
		err = a.releasePages(ctx)
	}
	if err != nil {
		return err
	}
	err = a.transact(ctx, func(ctx context.Context, tx *disk.Tx) error { return tx.RewriteKeys(ctx) })
	a.scrubs.Store(3) // now and at the next flushes, since a follower has yet to rewrite its frames
	if err != nil {
		return err
	}
	if err := a.scrubSegments(ctx); err != nil {
		return err
	}
	return a.scrub(ctx)
}

// scrubSegments rewrites the segments that hold erased series. If that takes long, the writer goes on with it.
func (a *Archive) scrubSegments(ctx context.Context) error {
	const within = 5 * time.Second
	a.filing.untidy.Store(true)
	limited, cancel := context.WithTimeout(ctx, 2*within)
	defer cancel()
	if err := a.tidy(limited, within); limited.Err() == nil {
		return err
	}
	return ctx.Err()
}

// transact does not apply the budget, which must not evict anything for a passing need of space.
func (a *Archive) transact(ctx context.Context, change func(context.Context, *disk.Tx) error) error {
	return a.withDisk(ctx, true, func() error { return a.writeWithFrame(ctx, a.db, change) })
}

// dropBuffers takes series out of memory, and has the journal replaced. The disk lock is held.
func (a *Archive) dropBuffers(erased map[Identity]bool) {
	isErased := func(key Key) bool { return key.IsCopy() && erased[key.Identity()] }
	a.mu.Lock()
	defer a.mu.Unlock()
	for at, s := range a.series {
		if isErased(s.key.unpack()) {
			delete(a.series, at)
			a.buffered -= len(s.buffer)
			*s = series{} // a compaction may have listed it
		}
	}
	a.dirty = slices.DeleteFunc(a.dirty, func(s *series) bool { return s.key == packedKey{} })
	a.changes.departed = slices.DeleteFunc(a.changes.departed, func(d departed) bool { return isErased(d.key) })
	a.rewrite = true
}

// scrub removes the remains of erased series from free pages and the write-ahead log.
func (a *Archive) scrub(ctx context.Context) error {
	left := a.scrubs.Load()
	if left == 0 {
		return nil
	}
	if err := a.releasePages(ctx); err != nil {
		return err
	}
	return a.withDisk(ctx, true, func() error {
		done, err := a.db.TruncateLog(ctx)
		if done {
			a.scrubs.CompareAndSwap(left, left-1)
		}
		return err
	})
}

func (a *Archive) releasePages(ctx context.Context) error {
	for more := true; more; {
		err := a.transact(ctx, func(ctx context.Context, tx *disk.Tx) (err error) {
			tx.KeepsRows = true
			more, err = tx.ReleasePages(ctx)
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}
