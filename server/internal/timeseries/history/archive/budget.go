package archive

import (
	"context"
	"math"
	"os"
	"path/filepath"
	"sync"
	"time"

	"banyan/server/internal/events/eventlog"
	"banyan/server/internal/timeseries/history/archive/disk"
)

const (
	// MinBytes is the smallest disk budget.
	MinBytes = 16 << 20
	// FollowDisk as Settings.MaxBytes makes the budget follow the size of the disk.
	FollowDisk = math.MaxInt64
)

// keeper is what the budget and retention remember between writes.
type keeper struct {
	mu       sync.Mutex // guards the fields below
	breach   Breach
	breached *Settings // under which the breach happened
	excess   excess

	swept     *Settings
	nextSweep time.Time
}

// Breach is the latest time that the budget deleted what a policy asks to store.
type Breach struct {
	At        time.Time // zero if there was none
	Rollups   bool
	Retention time.Duration // that was asked for
	Age       time.Duration // of what was deleted
}

// Budget returns how many bytes the archive may take on disk.
func (a *Archive) Budget() int64 {
	if budget := a.settings.Load().MaxBytes; budget != FollowDisk {
		return budget
	}
	own := a.segmentBytes()
	if info, err := os.Stat(a.cfg.File); err == nil {
		own += info.Size()
	}
	free, size, reserve := eventlog.DiskRoom(filepath.Dir(a.cfg.File))
	return budgetOfDisk(size, free-2*reserve, own)
}

// budgetOfDisk returns half of a disk, or less if other files leave less. Then history stops growing,
// but does not shrink: a disk that is full for an hour must not cost a year of history.
func budgetOfDisk(size, usable, own int64) int64 {
	const modest = 1 << 30
	if size == 0 { // unknown
		return max(modest, own+maxHeadroom)
	}
	return max(MinBytes, min(size/2, max(modest, own+usable, own+min(own/7, maxHeadroom))))
}

const minHeadroom, maxHeadroom = MinBytes / 2, 256 << 20

// targetOf returns the size of the file within a budget. The rest is for the write-ahead log, which
// holds a whole transaction.
func targetOf(budget int64) int64 { return budget - min(max(budget/8, minHeadroom), maxHeadroom) }

// write runs a transaction that also deletes the oldest blocks as far as the budget needs.
func (a *Archive) write(ctx context.Context, db *disk.DB, change func(context.Context, *disk.Tx) error) error {
	budget := a.Budget()
	if err := db.ExtendLog(ctx, a.logExtension(budget)); err != nil {
		return err
	}

	return a.writeWithFrame(ctx, db, func(ctx context.Context, tx *disk.Tx) error {
		if err := change(ctx, tx); err != nil {
			return err
		}
		left, err := a.evict(ctx, tx, targetOf(budget))

		a.keeper.mu.Lock()
		defer a.keeper.mu.Unlock()
		if len(left.segments) > 0 && !a.keeper.excess.pending {
			signal(a.crowded)
		}
		a.keeper.excess = left
		return err
	})
}

// noteBreach remembers it if a block gives way before its retention ends.
func (a *Archive) noteBreach(b disk.OldBlock) {
	key, err := disk.ParseKey(b.Key)
	if err != nil {
		return
	}
	settings := a.settings.Load()
	rule := settings.RuleOf(key)
	breach := Breach{At: a.cfg.Now(), Rollups: b.Level != disk.LevelSamples, Retention: rule.Retention, Age: time.Duration(max(0, a.now()-b.Through)) * time.Millisecond}
	if breach.Rollups {
		breach.Retention = rule.RollupRetention
	}
	if breach.Age < breach.Retention {
		a.keeper.mu.Lock()
		defer a.keeper.mu.Unlock()
		a.keeper.breach, a.keeper.breached = breach, settings
	}
}

// Pressure returns the latest breach of a retention since the settings were changed, and whether
// the budget is too small even for the last value of each series.
func (a *Archive) Pressure() (breach Breach, cramped bool) {
	a.keeper.mu.Lock()
	defer a.keeper.mu.Unlock()
	if a.keeper.breached == a.settings.Load() {
		breach = a.keeper.breach
	}
	return breach, a.keeper.excess.cramped
}
