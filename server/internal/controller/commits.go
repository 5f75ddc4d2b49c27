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

// Committer is what commits need of package failover.
type Committer interface {
	Submit(ctx context.Context, commit store.Commit) (store.Result, error)
}

// Commits is the one way in which own contexts change. When Do returns without an error the commit is on disk, the tree shows it, and everybody
// who acts by what the tree says (rights, devices, links) has heard of it.
type Commits struct {
	To      Committer
	Store   *store.Store
	Tree    *tree.Tree
	Pulse   *Pulse
	Now     func() time.Time
	Done    atomic.Int64
	took    prometheus.Histogram
	refused *prometheus.CounterVec     // by kind of error
	Room    func([]store.Change) error // refuses what is too much
	witness func([]store.Change)       // is told what was done

	Mu        sync.Mutex // one at a time tells the observers
	seen      uint64     // change number up to which they were told
	observers []Observer
}

// CommitsConfig is what Commits are made of.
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
		To: cfg.To, Store: cfg.Store, Tree: cfg.Tree, Pulse: newPulse(cfg.Tree), Now: cfg.Now, Room: cfg.Admit, witness: cfg.Committed,
		took: prometheus.NewHistogram(prometheus.HistogramOpts{
			Namespace: "banyan", Name: "commit_duration_seconds", Help: "From handing a commit in to its confirmation, waiting for others included.", Buckets: commitBuckets,
		}),
		refused: prometheus.NewCounterVec(prometheus.CounterOpts{
			Namespace: "banyan", Name: "commits_refused_total", Help: "Commits that were not confirmed, by the kind of the error.",
		}, []string{"kind"}),
	}
}

// Observer is told of own contexts that came, changed or went. It must be quick and must not commit: a mark and a wake is what it does.
type Observer func(changed []tree.Context, removed []tree.Tombstone)

// Do makes a commit. Class and Time are set where they are not.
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
	c.witness(commit.Changes)
	return result, nil
}

// NewID draws the ID of a context.
func (c *Commits) NewID() model.ContextID { return c.Store.NewID() }

// Observe adds an observer, before the node runs. It is told everything once.
func (c *Commits) Observe(o Observer) { c.observers = append(c.observers, o) }

// Tell brings the observers up to date with the tree.
func (c *Commits) Tell() {
	c.Mu.Lock()
	defer c.Mu.Unlock()
	d := c.Tree.ChangesSince(c.seen, 1<<31-1, Own)
	c.seen = d.Through
	if len(d.Contexts) == 0 && len(d.Tombstones) == 0 {
		return
	}
	for _, o := range c.observers {
		o(d.Contexts, d.Tombstones)
	}
	// Whoever looked when the tree changed may have been judged by the rights of before.
	c.Pulse.kick()
}
