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

// filing is the state of the work on segments.
type filing struct {
	// turn is a lock for writing or replacing a segment. It is taken before the disk lock.
	turn chan struct{}
	// minSeries is minSegment, except in tests.
	minSeries int
	// failed is when the rewrite of a segment last met damage. turn guards it.
	failed map[segment.ID]time.Time

	untidy    atomic.Bool // a segment should be rewritten without waiting for the next sweep
	undeleted atomic.Bool // files may be left that no longer count
}

// inTurn runs work that writes or replaces segments. It does nothing unless the file can have any.
func (a *Archive) inTurn(ctx context.Context, work func(db *disk.DB) error) error {
	select {
	case a.filing.turn <- struct{}{}:
		defer func() { <-a.filing.turn }()
	case <-ctx.Done():
		return ctx.Err()
	}

	if !a.segmented.Load() {
		return nil
	}
	return work(a.opened.Load())
}

// raiseFormat begins to use segments and the compact journal, once no release may open the file that
// cannot read them. The disk lock is held.
func (a *Archive) raiseFormat(ctx context.Context, db *disk.DB) error {
	if db.IsSegmented() || a.cfg.OldFormat != nil && a.cfg.OldFormat(ctx) {
		return nil
	}
	return db.Segment(ctx)
}

// followFormat is raiseFormat for a file that is open. Rows of both formats must not mix in the journal,
// so the next flush replaces it.
func (a *Archive) followFormat(ctx context.Context) error {
	if a.segmented.Load() || a.opened.Load() == nil {
		return nil
	}
	return a.withDisk(ctx, false, func() error {
		if err := a.raiseFormat(ctx, a.db); err != nil || !a.db.IsSegmented() {
			return err
		}
		a.mu.Lock()
		defer a.mu.Unlock()
		a.rewrite = true
		a.segmented.Store(true)
		return nil
	})
}

// watch calls work while the writer notes which series are changed. It is in turn.
func (a *Archive) watch(ctx context.Context, work func() error) error {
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

// draft writes a segment, and returns when it is durable. The caller commits it.
func (a *Archive) draft(ctx context.Context, level int, class int64, fill func(*disk.Draft) error) (f *disk.Draft, err error) {
	err = a.transact(ctx, func(ctx context.Context, tx *disk.Tx) (err error) {
		tx.KeepsRows = true
		f, err = tx.NewDraft(ctx, level, class, a.now())
		return err
	})
	a.filing.undeleted.Store(true)
	if err != nil {
		return nil, err
	}
	return f, f.Finish(fill(f))
}

// inSnapshots calls work for some items in short reads, so that none keeps the log from being copied.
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
			err = a.rest(ctx, time.Since(began))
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

// deleteFiles deletes the segments that no longer count, as far as no read or backup needs them. It is in turn.
func (a *Archive) deleteFiles(ctx context.Context, db *disk.DB) error {
	if !a.filing.undeleted.Load() {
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
	a.filing.undeleted.Store(err != nil || len(deleted) < len(obsolete))
	return err
}

// FileProblems is what is wrong in the directory of segments.
type FileProblems struct {
	// Damaged are the files that were found missing or damaged within a day, in order.
	Damaged []string
	// Unknown is how many files were set aside, because the database does not know them.
	Unknown int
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
	p := FileProblems{Unknown: len(entries)}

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
