package tree

import (
	"sync"
	"sync/atomic"
	"time"

	"banyan/model"
)

// Config of a Tree.
type Config struct {
	// Now is the node's clock; time.Now if nil.
	Now func() time.Time
	// FirstChange is this epoch's first change number. It is at least 1, and above all numbers of
	// earlier epochs.
	FirstChange uint64
	// RingFor is how long samples stay in the ring beyond its minimum size; default 1 s. A longer
	// time lets slower readers see every sample, at 37 bytes each.
	RingFor time.Duration
	// RingSamples is the ring's maximum size. The default is 4,194,304, which takes about 155 MB if
	// a node publishes that many within RingFor.
	RingSamples int
	// Tombstones is how many removals are remembered for returning readers; default 100,000. A
	// reader that missed more must compare everything.
	Tombstones int
	// Observer, if not nil, is notified synchronously of every change.
	Observer Observer
}

// Observer keeps data that must never disagree with the tree's contexts. It is called with the tree
// locked, so it must be fast and must not call the tree.
type Observer interface {
	// Observes selects the kinds of contexts that Put and Remove are called for.
	Observes(kind string) bool
	Put(Context)
	Remove(model.Path)
}

func (c *Config) setDefaults() {
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.FirstChange == 0 {
		c.FirstChange = 1
	}
	if c.RingFor == 0 {
		c.RingFor = time.Second
	}
	if c.RingSamples == 0 {
		c.RingSamples = 4 << 20
	}
	if c.Tombstones == 0 {
		c.Tombstones = 100_000
	}
}

// Tree is the live tree of a node. It is safe for concurrent use.
type Tree struct {
	clock    func() time.Time
	observer Observer
	loaded   atomic.Pointer[chan struct{}] // nil unless last values are loading

	// mu guards the structure: contexts, changes and overlays. Lock it before samples.
	mu       structureLock
	contexts contextTable
	changes  changeLog
	overlays overlaySet

	// samples guards slots, ring (except its head) and watchers.
	samples        sync.Mutex
	slots          slotTable
	ring           ring
	watchers       map[Slot][]*Watcher
	watchersToWake []*Watcher

	wakeCount atomic.Uint64 // counts the changes that wake readers

	// readersMu serialises updates of readers, which publishers read without a lock.
	readersMu sync.Mutex
	readers   atomic.Pointer[[]*Reader]
}

// New makes an empty tree.
func New(cfg Config) *Tree {
	cfg.setDefaults()
	t := &Tree{
		clock:    cfg.Now,
		observer: cfg.Observer,
		contexts: newContextTable(),
		changes:  changeLog{next: cfg.FirstChange, maxTombstones: cfg.Tombstones, tombstoneByID: make(map[model.ContextID]*Tombstone)},
		ring:     ring{keepFor: cfg.RingFor, maxChunks: max(keepChunks, cfg.RingSamples/chunkSamples)},
		watchers: make(map[Slot][]*Watcher),
	}
	t.ring.head.Store(firstPosition)
	t.changes.head.Store(t.changes.visible())
	t.readers.Store(&[]*Reader{})
	return t
}

func (t *Tree) now() model.Time { return model.TimeOf(t.clock()) }
