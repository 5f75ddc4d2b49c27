package archive

import (
	"context"
	"math"
	"os"
	"path/filepath"
	"sync"
	"time"

	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/timeseries/history/archive/disk"
)

const (
	// MinBytes is the smallest disk budget.
	MinBytes = 16 << 20
	// FollowDisk as Settings.MaxBytes makes the budget follow the size of the disk.
	FollowDisk = math.MaxInt64
)

// budgetState is the state that the disk budget and retention keep between writes.
type budgetState struct {
	mu       sync.Mutex // guards the fields below
	breach   Breach
	breached *Settings // the settings under which the breach happened
	excess   excess

	swept     *Settings // the settings of the last retention sweep
	nextSweep time.Time
}

// Breach describes the latest deletion, forced by the disk budget, of data within its retention.
type Breach struct {
	At        time.Time // zero if there was none
	Rollups   bool
	Retention time.Duration // what the policy asks for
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
	free, size, reserve := eventrecorder.DiskRoom(filepath.Dir(a.cfg.File))
	return budgetOfDisk(size, free-2*reserve, own)
}

// budgetOfDisk returns half of the disk's size, or less if other files leave less. History then
// stops growing but does not shrink: a disk that is full for an hour must not cost a year of data.
func budgetOfDisk(size, usable, own int64) int64 {
	const modest = 1 << 30
	if size == 0 { // unknown
		return max(modest, own+maxHeadroom)
	}
	return max(MinBytes, min(size/2, max(modest, own+usable, own+min(own/7, maxHeadroom))))
}

const minHeadroom, maxHeadroom = MinBytes / 2, 256 << 20

// targetOf returns the size to which the file may grow within a budget. The rest is headroom for
// the write-ahead log, which must hold a whole transaction.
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

		a.budgetState.mu.Lock()
		defer a.budgetState.mu.Unlock()
		if len(left.segments) > 0 && !a.budgetState.excess.pending {
			signal(a.compactWake)
		}
		a.budgetState.excess = left
		return err
	})
}

// noteBreach records a Breach if a block is evicted before its retention ends.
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
		a.budgetState.mu.Lock()
		defer a.budgetState.mu.Unlock()
		a.budgetState.breach, a.budgetState.breached = breach, settings
	}
}

// Pressure returns the latest breach of a retention since the settings were changed, and whether
// the budget is too small even for the last value of each series.
func (a *Archive) Pressure() (breach Breach, exhausted bool) {
	a.budgetState.mu.Lock()
	defer a.budgetState.mu.Unlock()
	if a.budgetState.breached == a.settings.Load() {
		breach = a.budgetState.breach
	}
	return breach, a.budgetState.excess.exhausted
}
