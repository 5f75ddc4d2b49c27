package archive

import (
	"context"
	"os"
)

// logPerSeries makes the write-ahead log last for three or four compactions at a poll every 10 s.
const logPerSeries = 6 << 10

// maxLogExtension bounds how much of the log a start must read after a crash, and a stop must copy.
// It is about what the largest headroom allows.
const maxLogExtension = 165 << 20

// logExtension returns by how many bytes the write-ahead log may exceed its minimum within a budget.
func (a *Archive) logExtension(budget int64) int64 {
	target := targetOf(budget)
	if info, err := os.Stat(a.cfg.File); err != nil || info.Size() > target {
		return 0 // the file shrinks only when the log is copied
	}

	a.mu.Lock()
	wanted := logPerSeries * int64(a.status.Series)
	a.mu.Unlock()

	spare := budget - target - minHeadroom
	return min(wanted, spare*2/3, maxLogExtension)
}

// copyLongLog copies the write-ahead log into the database before a commit or a scrub has to. That
// can take many seconds on a memory card, and flushes must not wait for it, so the disk lock is not held.
func (a *Archive) copyLongLog(ctx context.Context) {
	db := a.opened.Load()
	if db == nil || !db.LogIsNearlyFull() && a.scrubs.Load() == 0 {
		return
	}

	// As with SQLite's own checkpoints, a failure loses nothing: the pages stay in the log.
	if err := db.CopyLog(ctx); err != nil {
		a.cfg.Log.Debug("the write-ahead log of history cannot be copied", "error", err)
	}
}

// copyLogEarly copies a long write-ahead log right after a checkpoint of the journal. Most pages in
// the log belong to the old journal and are free now. If the database is first shrunk to end before
// them, they are not copied at all.
func (a *Archive) copyLogEarly(ctx context.Context) error {
	db := a.opened.Load()
	if !a.segmented.Load() || !db.LogIsLong() {
		return nil
	}
	if err := a.releasePages(ctx); err != nil {
		return err
	}
	return db.CopyLog(ctx)
}
