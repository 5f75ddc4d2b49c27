package controller

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"banyan/model"
	"banyan/store"
	"banyan/tree"

	"github.com/prometheus/client_golang/prometheus"
)

// Committer makes commits durable. Package failover implements it.
type Committer interface {
	Submit(ctx context.Context, commit store.Commit) (store.Result, error)
}

// Commits is the only write path for the node's own contexts. When Do succeeds, the commit is on
// disk, the tree shows it, and all observers (rights, devices, links) have been notified.
type Commits struct {
	To        Committer
	Store     *store.Store
	Tree      *tree.Tree
	Pulse     *Pulse
	Now       func() time.Time
	Done      atomic.Int64
	duration  prometheus.Histogram
	refused   *prometheus.CounterVec     // by kind of error
	Room      func([]store.Change) error // refuses commits that exceed a resource limit
	committed func([]store.Change)       // called with the changes of each confirmed commit

	returning returningParts

	mu        sync.Mutex // serializes notifying the observers
	seen      uint64     // change number up to which the observers were notified
	observers []Observer
}

// CommitsConfig holds the dependencies of Commits.
type CommitsConfig struct {
	To    Committer
	Store *store.Store
	Tree  *tree.Tree
	Now   func() time.Time
	// Admit refuses a commit that would exceed a resource limit.
	Admit func([]store.Change) error
	// Committed is called with the changes of each confirmed commit.
	Committed func([]store.Change)
}

// NewCommits makes the write path of a node.
func NewCommits(cfg CommitsConfig) *Commits {
	return &Commits{
		To: cfg.To, Store: cfg.Store, Tree: cfg.Tree, Pulse: newPulse(cfg.Tree), Now: cfg.Now, Room: cfg.Admit, committed: cfg.Committed,
		duration: prometheus.NewHistogram(prometheus.HistogramOpts{
			Namespace: "banyan", Name: "commit_duration_seconds", Help: "Time from submitting a commit to its confirmation, including queueing.", Buckets: commitBuckets,
		}),
		refused: prometheus.NewCounterVec(prometheus.CounterOpts{
			Namespace: "banyan", Name: "commits_refused_total", Help: "Commits that were not confirmed, by the kind of the error.",
		}, []string{"kind"}),
	}
}

// Observer is notified of own contexts that were created, changed or removed. It must be fast and
// must not commit; typically it sets a flag and wakes a goroutine.
type Observer func(changed []tree.Context, removed []tree.Tombstone)

// Do makes a commit, filling in Class and Time if they are zero.
func (c *Commits) Do(ctx context.Context, commit store.Commit) (store.Result, error) {
	if commit.Class == 0 {
		commit.Class = store.ClassPeople
	}
	if commit.Time == 0 {
		commit.Time = model.TimeOf(c.Now())
	}

	if err := c.Room(commit.Changes); err != nil {
		return store.Result{}, err
	}

	began := time.Now()
	result, err := c.To.Submit(ctx, commit)
	c.count(time.Since(began), err)
	if err != nil {
		return result, err
	}

	c.Done.Add(1)
	c.Tell()
	c.committed(commit.Changes)
	return result, nil
}

// NewID generates a context ID.
func (c *Commits) NewID() model.ContextID { return c.Store.NewID() }

// Observe adds an observer. Call it before the node runs. The first notification has all contexts.
func (c *Commits) Observe(o Observer) { c.observers = append(c.observers, o) }

// Pause keeps the observers from being notified until resume is called. Tests use it to act between a
// change of the tree and its notification.
func (c *Commits) Pause() (resume func()) {
	c.mu.Lock()
	return c.mu.Unlock
}

// Tell notifies the observers of all changes that they have not seen.
func (c *Commits) Tell() {
	c.mu.Lock()
	defer c.mu.Unlock()
	d := c.Tree.ChangesSince(c.seen, 1<<31-1, Own)
	c.seen = d.Through
	if len(d.Contexts) == 0 && len(d.Tombstones) == 0 {
		return
	}
	for _, o := range c.observers {
		o(d.Contexts, d.Tombstones)
	}
	// Wake waiters again: any that the tree change woke may have used the old rights.
	c.Pulse.Kick()
}
