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

// eraseBatch limits one replicated deletion to 3 MB.
const eraseBatch = 100_000

// UnmountedCopies lists the copies at and below some paths whose variable is not in the tree, each
// at its latest path, which may be elsewhere.
func (a *Archive) UnmountedCopies(ctx context.Context, below []model.Path) ([]Key, error) {
	return a.CopiesWhere(ctx, below, func(key Key) bool { return disk.VariableOf(a.cfg.Tree, key) == nil })
}

// bufferedCopies returns the keys of the copies in memory, most recently written first. The order
// matters because a copy that was moved is in memory under each of its paths.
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
	for batch := range slices.Chunk(keys, eraseBatch) {
		identities := make([][16]byte, len(batch))
		for i := range batch {
			identities[i] = batch[i].Identity()
		}
		if err := a.Replica().Delete(ctx, ship.Erasure(identities), func() error { return a.erase(ctx, batch) }); err != nil {
			return err
		}
	}
	return nil
}

// applyErasure applies another member's erasure, except to series that were copied again since.
func (a *Archive) applyErasure(ctx context.Context, d *ship.Deletion) error {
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

// erase deletes series on this member. It deletes their rows last, so that an interrupted erasure
// finds the series again.
func (a *Archive) erase(ctx context.Context, keys []Key) error {
	// Series that are adjacent in the tree are mostly adjacent in their segments too.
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
		err = a.writeJournal(ctx, false)
	}
	for batch := range slices.Chunk(keys, batchSeries) {
		if err == nil {
			err = a.transact(ctx, func(ctx context.Context, tx *disk.Tx) error { return tx.DropKeys(ctx, batch) })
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

// scrubSegments rewrites the segments that hold erased series. If that takes long, it returns and
// leaves the rest to the writer.
func (a *Archive) scrubSegments(ctx context.Context) error {
	const within = 5 * time.Second
	a.segments.cleanUpDue.Store(true)
	limitedCtx, cancel := context.WithTimeout(ctx, 2*within)
	defer cancel()
	if err := a.cleanUpSegments(limitedCtx, within); limitedCtx.Err() == nil {
		return err
	}
	return ctx.Err()
}

// transact is like write, but takes the disk lock and does not apply the budget. A temporary need
// for space must not evict anything.
func (a *Archive) transact(ctx context.Context, change func(context.Context, *disk.Tx) error) error {
	return a.withDisk(ctx, true, func() error { return a.writeWithFrame(ctx, a.db, change) })
}

// dropBuffers removes series from memory, and makes the next flush a checkpoint. The disk lock is held.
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
	a.checkpointDue = true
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

// releasePages returns the database's free pages to the file system, in several transactions.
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
