package mirror

import (
	"context"
	"maps"
	"sync"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/tree"
)

const (
	// urgentEvery is how often the values that cannot wait for a complete save are written.
	urgentEvery = 30 * time.Second
	// outageRest is the pause after the save for a lost link, so that links that drop together share
	// one scan.
	outageRest = time.Second
	// saveChunk is how many contexts are saved at once.
	saveChunk = 4096
)

// CheckpointConfig is the configuration of a Checkpoint.
type CheckpointConfig struct {
	Mirrors *Set
	Tree    *tree.Tree
	// Every is how often all last values are saved, default 10 minutes. A crash loses newer values.
	// Each save writes every context that has a new sample, which wears out flash storage.
	Every time.Duration
}

// Checkpoint saves the last values of variables: local ones in values.db and mirrored ones in their
// mount's file. After a restart it restores them as stale, with their old source time. It is only a
// cache; a crash loses what changed since the last save.
//
// All values are saved periodically and at a stop, and those of a mount when its link drops. A context
// is saved within 30 s if it is new or changed, has its first samples since the start, has more values
// than before, or was passed to SaveSoon.
type Checkpoint struct {
	cfg        CheckpointConfig
	*saveState // a pointer, so that Checkpoint stays comparable as in earlier releases
}

// saveState says which values are due.
type saveState struct {
	since uint64         // samples before this ring position are saved, or need not be
	saved []savedContext // by index in the tree
	retry bool           // the disk was full, so saved cannot be trusted

	mayCompress func() bool // nil means that values are never compressed

	loadedThrough uint64    // the tree's change number when restoring began
	unrestored    []*Mirror // left to RestoreRest
	restored      func()    // tells the tree that they are loaded

	mu     sync.Mutex                  // guards urgent
	urgent [2]map[model.ContextID]bool // passed to SaveSoon in this interval, and in the one before
}

// NewCheckpoint returns a Checkpoint. Call Restore once, then Run.
func NewCheckpoint(cfg CheckpointConfig) *Checkpoint {
	if cfg.Every == 0 {
		cfg.Every = 10 * time.Minute
	}
	return &Checkpoint{cfg: cfg, saveState: &saveState{urgent: [2]map[model.ContextID]bool{{}, {}}}}
}

// CompressWhen enables compression for each save in which allowed returns true. An earlier release
// cannot restore compressed values. Call it before Run.
func (c *Checkpoint) CompressWhen(allowed func() bool) { c.mayCompress = allowed }

// SaveSoon schedules a context's values to be saved within 30 s, because a write to one of them was
// confirmed. They are saved again 30 s later, since some drivers publish a written value only at
// their next poll.
func (c *Checkpoint) SaveSoon(id model.ContextID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.urgent[0][id] = true
}

func (c *Checkpoint) takeUrgent() map[model.ContextID]bool {
	c.mu.Lock()
	newer, older := c.urgent[0], c.urgent[1]
	c.urgent = [2]map[model.ContextID]bool{{}, newer}
	c.mu.Unlock()

	maps.Copy(older, newer)
	return older
}

// Run saves changed values as they fall due, and all of them when ctx ends.
func (c *Checkpoint) Run(ctx context.Context) error {
	interval := min(urgentEvery, c.cfg.Every)
	ticker := time.NewTicker(interval)
	defer ticker.Stop()

	for due := time.Now().Add(c.cfg.Every); ; {
		select {
		case <-ticker.C:
			all := c.retry || time.Until(due) < interval/2
			if all {
				due = time.Now().Add(c.cfg.Every)
			}
			c.saveSome(all, c.takeUrgent())
		case <-c.cfg.Mirrors.outages:
			c.saveSome(false, nil)
			backoff.Sleep(ctx, outageRest)
		case <-ctx.Done():
			c.save()
			return nil
		}
	}
}

// save writes all contexts that have new samples since the last complete save.
func (c *Checkpoint) save() { c.saveSome(true, nil) }
