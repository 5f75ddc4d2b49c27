package store

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"banyan/columnar"
	"banyan/durable"
	"banyan/model"

	"github.com/hashicorp/go-hclog"
)

// EventLogConfig of an EventLog.
type EventLogConfig struct {
	// Log selects the log, by default the event log. Each has its own directory.
	Log model.Log
	// SegmentBytes is the file size at which a new segment starts, default 256 MiB. Retention drops
	// whole files, so smaller ones track its limits more closely, while larger ones make long
	// searches open fewer files.
	SegmentBytes int64
	// BlockRows is the maximum number of events per block of a compacted segment, default 8,192.
	BlockRows int
	// Fault is called before each write step, and its error is treated as a disk error. It is nil
	// outside tests.
	Fault func(step string) error
}

func (c *EventLogConfig) validate() {
	if c.SegmentBytes == 0 {
		c.SegmentBytes = 256 << 20
	}
	if c.BlockRows <= 0 || c.BlockRows > columnar.MaxBlockRows {
		c.BlockRows = columnar.MaxBlockRows
	}
	if c.Fault == nil {
		c.Fault = func(string) error { return nil }
	}
}

// EventLog stores events in the order they arrived at this node. It is a series of files, the
// segments, of which only the newest is written to. A node numbers its own events without gaps, by
// epoch and number. Every event also has a key, its place in this log.
//
// Only one goroutine may call Write at a time. Once it returns, the events are on disk and visible
// to all readers. Reads run concurrently with it.
type EventLog struct {
	cfg   EventLogConfig
	dir   string
	node  model.NodeID
	epoch model.Epoch
	log   hclog.Logger

	clock   *clockWatch // the store's
	replica bool        // the log of a cluster member

	writing      sync.Mutex // held to write, start or drop a segment; guards the rest of this group
	active       *segmentWriter
	unsealed     []*segmentWriter // segments that are no longer written to, but still have a WAL
	extent       *extentFile      // nil if none is kept
	filesChecked time.Time        // when checkFiles last ran

	reading   sync.RWMutex    // read-locked by readers of several segments; a merge only ever tries it
	dropping  sync.RWMutex    // held while a segment is dropped; see hold
	mu        sync.RWMutex    // guards the rest of this group
	segments  []*segment      // oldest first; the last one is written to
	damaged   numberSet       // local events found damaged; see markDamaged
	keptAfter segmentCounters // see Holding.After; changed with writing held too

	background chan struct{} // held while compacting or indexing; guards wordsFreed
	wordsFreed time.Time     // when freeDictionaries last ran
	compacting atomic.Bool   // a temporary compactingFile may exist

	last     atomic.Int64  // key of the newest event
	numbered atomic.Uint64 // number of the newest local event
	total    atomic.Uint64 // events ever stored, including those of other nodes
	severe   lastSevere
	chain    atomic.Pointer[model.Chain]

	covering  sync.RWMutex // guards the record of which event numbers of other nodes are stored here
	covered   map[model.EventSource]*coverage
	tracked   map[model.NodeID]trackedEpochs
	overLimit []model.NodeID // nodes with too many epochs; also guarded by writing
	written   uint64         // position for Offers: advances with each write, and each source that it changed
	lostAt    uint64         // value of written at the last write that lost or dropped numbers
	counted   map[model.EventSource]*countIndex
}

// OpenEvents opens one of the node's event logs, creating it if needed. Work interrupted by a crash
// is finished or undone.
func (s *Store) OpenEvents(ctx context.Context, cfg EventLogConfig) (*EventLog, error) {
	cfg.validate()
	l := &EventLog{cfg: cfg, dir: s.eventsDir(cfg.Log), node: s.cfg.Node, epoch: s.Epoch(), log: s.log.Named(cfg.Log.String() + "s"), clock: s.clock}
	l.background = make(chan struct{}, 1)
	l.replica = s.cfg.Replica
	if err := l.open(ctx, readExtent(l.extentName(), s.RevisionChain())); err != nil {
		full := isFullAt(s.cfg.Dir, err)
		return nil, errors.Join(cannotOpen(l.dir, err, full), l.Close())
	}
	if l.clock != nil && l.Last() != 0 {
		l.clock.assume(l.Last().Time().Std())
	}
	return l, nil
}

func (s *Store) eventsDir(of model.Log) string { return filepath.Join(s.cfg.Dir, of.String()+"s") }

// open opens the segments. x is the stored extent, or nil.
func (l *EventLog) open(ctx context.Context, x *extent) error {
	if err := durable.MakeDirs(l.dir, 0o700); err != nil {
		return err
	}
	ordinals, err := l.files()
	if err != nil {
		return err
	}
	if err := removeIfThere(filepath.Join(l.dir, compactingFile)); err != nil {
		return err
	}

	end := x
	if l.replica { // the extent is from before the cluster was founded
		end = nil
	}
	if ordinals, err = l.openActive(ctx, ordinals, end); err != nil {
		return err
	}
	for _, ordinal := range ordinals {
		sealed, err := l.openSealed(ctx, ordinal)
		if isUnreadable(err) {
			sealed, err = l.placeholder(ordinal, err), nil
		}
		if err != nil {
			return fmt.Errorf("segment %d: %w", ordinal, err)
		}
		if err := l.finishMerge(sealed); err != nil {
			return errors.Join(err, sealed.close())
		}
		l.segments = append(l.segments, sealed)
	}
	l.segments = append(l.segments, l.active.segment)
	if err := l.inferUnreadableStarts(ctx); err != nil {
		return err
	}

	l.findKept(x)
	if err := l.findMissing(ctx); err != nil {
		return err
	}
	l.openCovered(l.active.covered)
	l.publish(l.active)
	if err := l.openCounted(ctx); err != nil {
		return err
	}

	l.markUnreadable()
	lastSegmentGone := end != nil && end.ordinal < l.active.ordinal && !slices.Contains(ordinals, end.ordinal)
	if lastSegmentGone && end.now.key == l.Last() {
		if err := l.redoDropped(); err != nil {
			return err
		}
	}
	return l.openExtent()
}

// openActive resumes the newest segment or begins one. It returns the ordinals of those before it.
func (l *EventLog) openActive(ctx context.Context, ordinals []uint64, x *extent) (sealed []uint64, err error) {
	for ; len(ordinals) > 0; ordinals = ordinals[:len(ordinals)-1] {
		newest := ordinals[len(ordinals)-1]
		compacted, err := isCompacted(l.file(newest))
		if err != nil {
			return nil, err
		}
		if compacted {
			l.active, err = l.resumeAfter(ctx, newest, x)
			return ordinals, err
		}
		w, err := l.resume(ctx, newest)
		switch {
		case l.canSetAside(newest, x, err):
			if err := l.setAsideNewest(newest, err); err != nil {
				return nil, err
			}
		case err != nil:
			return nil, err
		case w == nil: // this segment was never initialised, so the previous one is the newest
			if err := l.removeFile(newest); err != nil {
				return nil, err
			}
		case x.beyond(newest, w.now):
			l.active, err = l.beginAfter(ctx, newest, w, x)
			return ordinals, errors.Join(err, w.close(), w.session.close())
		default:
			l.active = w
			return ordinals[:len(ordinals)-1], nil
		}
	}
	first := newWriter(nil)
	if x != nil && x.now.key > 0 {
		first.keptAfter = &x.after // all files are lost, so there is nothing better, even if it is old
	}
	l.active, err = l.beginAfter(ctx, 0, first, x)
	return nil, err
}

// files returns the ordinals of the existing segments. It is called at start-up.
func (l *EventLog) files() ([]uint64, error) {
	names, err := filepath.Glob(filepath.Join(l.dir, "*.db"))
	if err != nil {
		return nil, err
	}
	var ordinals []uint64
	for _, name := range names {
		if ordinal, err := strconv.ParseUint(strings.TrimSuffix(filepath.Base(name), ".db"), 10, 63); err == nil && name == l.file(ordinal) {
			ordinals = append(ordinals, ordinal)
		}
	}
	slices.Sort(ordinals)
	return ordinals, l.removeTexts()
}

func (l *EventLog) file(ordinal uint64) string {
	return filepath.Join(l.dir, fmt.Sprintf("%08d.db", ordinal))
}

// removeFile durably removes a segment's file. Its companion files go first, or they could be
// mistaken for those of a later segment.
func (l *EventLog) removeFile(ordinal uint64) error {
	for _, suffix := range []string{"-wal", "-shm", ""} {
		if err := removeIfThere(l.file(ordinal) + suffix); err != nil {
			return err
		}
	}
	return durable.SyncDir(l.dir)
}

// segmentList returns a copy of the list of segments.
func (l *EventLog) segmentList() []*segment {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return slices.Clone(l.segments)
}

// Last returns the key of the newest event, or 0.
func (l *EventLog) Last() model.EventKey { return model.EventKey(l.last.Load()) }

// Close closes the files. Call it after everything that uses the log has returned.
func (l *EventLog) Close() error {
	l.writing.Lock()
	defer l.writing.Unlock()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closeExtent()
	var problems []error
	for _, s := range l.segments {
		problems = append(problems, s.close())
	}
	l.segments = nil
	for _, w := range append(l.unsealed, l.active) {
		if w != nil && w.session != nil {
			_, err := w.session.tryCheckpoint()
			problems = append(problems, unlessFull(err), w.session.close())
		}
	}
	l.active, l.unsealed = nil, nil
	return errors.Join(problems...)
}
