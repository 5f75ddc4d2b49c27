package archive

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/server/internal/timeseries/history/archive/segment"
)

// minSegment is the number of series from which a segment costs fewer writes than the table.
const minSegment = 32

// segmentState is the state of the work on segments.
type segmentState struct {
	// lock is the segment lock, held to write or replace a segment. It is taken before the disk lock.
	lock chan struct{}
	// minSeries is minSegment, except in tests.
	minSeries int
	// failed holds when the rewrite of each segment last failed because of damage. lock guards it.
	failed map[segment.ID]time.Time

	cleanUpDue       atomic.Bool // a segment should be rewritten without waiting for the next sweep
	hasObsoleteFiles atomic.Bool // obsolete files may be left on disk
}

// withSegmentLock runs work that writes or replaces segments, with the segment lock held. It does
// nothing unless the file's format has segments.
func (a *Archive) withSegmentLock(ctx context.Context, work func(db *disk.DB) error) error {
	select {
	case a.segments.lock <- struct{}{}:
		defer func() { <-a.segments.lock }()
	case <-ctx.Done():
		return ctx.Err()
	}

	if !a.segmented.Load() {
		return nil
	}
	return work(a.opened.Load())
}

// raiseFormat switches the file to segments and the compact journal, unless a release that cannot
// read them may still open the file. The disk lock is held.
func (a *Archive) raiseFormat(ctx context.Context, db *disk.DB) error {
	if db.IsSegmented() || a.cfg.OldFormat != nil && a.cfg.OldFormat(ctx) {
		return nil
	}
	return db.Segment(ctx)
}

// raiseOpenFormat is raiseFormat for a file that is already open. Rows of both formats must not mix
// in the journal, so it makes the next flush a checkpoint.
func (a *Archive) raiseOpenFormat(ctx context.Context) error {
	if a.segmented.Load() || a.opened.Load() == nil {
		return nil
	}
	return a.withDisk(ctx, false, func() error {
		if err := a.raiseFormat(ctx, a.db); err != nil || !a.db.IsSegmented() {
			return err
		}
		a.mu.Lock()
		defer a.mu.Unlock()
		a.checkpointDue = true
		a.segmented.Store(true)
		return nil
	})
}

// withChangeTracking calls work while the database records which series other transactions change.
// The segment lock is held.
func (a *Archive) withChangeTracking(ctx context.Context, work func() error) error {
	err := a.withDisk(ctx, true, func() error {
		a.db.Watch()
		return nil
	})
	if err != nil {
		return err
	}

	return errors.Join(work(), a.withDisk(context.WithoutCancel(ctx), true, func() error {
		a.db.Unwatch()
		return nil
	}))
}

// writeDraft writes a segment, and returns when it is durable. The caller commits it.
func (a *Archive) writeDraft(ctx context.Context, level int, class int64, fill func(*disk.Draft) error) (f *disk.Draft, err error) {
	err = a.transact(ctx, func(ctx context.Context, tx *disk.Tx) (err error) {
		tx.KeepsRows = true
		f, err = tx.NewDraft(ctx, level, class, a.now())
		return err
	})
	a.segments.hasObsoleteFiles.Store(true)
	if err != nil {
		return nil, err
	}
	return f, f.Finish(fill(f))
}

// inSnapshots calls work for count items in a series of short reads, because a long read would keep
// the write-ahead log from being copied.
func (a *Archive) inSnapshots(ctx context.Context, count int, work func(db *disk.DB, i int) error) error {
	const atOnce = 512
	for from := 0; from < count; from += atOnce {
		began := time.Now()
		err := a.withReader(ctx, func(db *disk.DB) (err error) {
			for i := from; i < min(count, from+atOnce) && err == nil; i++ {
				err = work(db, i)
			}
			return err
		})
		if err == nil {
			err = a.throttle(ctx, time.Since(began))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (a *Archive) listSegments(ctx context.Context) (all []*disk.Segment, err error) {
	err = a.withReader(ctx, func(db *disk.DB) (err error) {
		all, err = db.Segments(ctx)
		return err
	})
	return all, err
}

// deleteFiles deletes the files of obsolete segments that no read or backup still needs. The
// segment lock is held.
func (a *Archive) deleteFiles(ctx context.Context, db *disk.DB) error {
	if !a.segments.hasObsoleteFiles.Load() {
		return nil
	}

	var obsolete []segment.ID
	err := a.transact(ctx, func(ctx context.Context, tx *disk.Tx) (err error) {
		obsolete, err = tx.Abandon(ctx)
		return err
	})
	if err != nil {
		return err
	}
	deleted, err := db.DeleteFiles(obsolete)
	if err == nil && len(deleted) > 0 {
		err = a.transact(ctx, func(ctx context.Context, tx *disk.Tx) error { return tx.ForgetSegments(ctx, deleted) })
	}
	a.segments.hasObsoleteFiles.Store(err != nil || len(deleted) < len(obsolete))
	return err
}

// FileProblems is what is wrong in the directory of segments.
type FileProblems struct {
	// Damaged are the files that were found missing or damaged within a day, in order.
	Damaged []string
	// Unknown is how many files were set aside, because the database does not know them.
	Unknown int
	// Unreadable means that a read has failed on a damaged block of the database within a day.
	Unreadable bool
}

// DamageText describes missing or damaged files by their names. It is empty if there are none.
func DamageText(files []string) string {
	if len(files) == 0 {
		return ""
	}
	examples := strings.Join(files[:min(len(files), 3)], ", ")
	return fmt.Sprintf("missing or damaged files in history.db-blocks show as gaps: %d, such as %s", len(files), examples)
}

// FileProblems returns what has been found so far.
func (a *Archive) FileProblems() FileProblems {
	entries, _ := os.ReadDir(disk.AsideDir(a.cfg.File)) // it rarely exists
	damagedAt := a.damagedAt.Load()
	p := FileProblems{Unknown: len(entries), Unreadable: damagedAt != 0 && a.now()-damagedAt < Day}

	if db := a.opened.Load(); db != nil {
		for id, found := range db.Damaged() {
			if time.Since(found) < 24*time.Hour {
				p.Damaged = append(p.Damaged, id.Name())
			}
		}
	}
	slices.Sort(p.Damaged)
	return p
}

// logDamage names the files that were found damaged since a time.
func (a *Archive) logDamage(since time.Time) {
	if db := a.opened.Load(); db != nil {
		for id, found := range db.Damaged() {
			if found.After(since) {
				a.cfg.Log.Warn("a file of history is missing or damaged, and shows as a gap", "file", id.Name())
			}
		}
	}
}

// segmentBytes returns the size of all segments.
func (a *Archive) segmentBytes() int64 {
	if db := a.opened.Load(); db != nil {
		return db.SegmentBytes()
	}
	return 0
}
