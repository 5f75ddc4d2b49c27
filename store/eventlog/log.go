package eventlog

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

	"banyan/internal/sys/atomicfile"
	"banyan/model"
	"banyan/store"
	"banyan/store/eventlog/columnar"
	"banyan/store/internal/extent"
	"banyan/store/internal/sqlite"

	"github.com/hashicorp/go-hclog"
)

// Config of an Log.
type Config struct {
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

func (c *Config) validate() {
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

// Log stores events in the order they arrived at this node. It is a series of files, the
// segments, of which only the newest is written to. A node numbers its own events without gaps, by
// epoch and number. Every event also has a key, its place in this log.
//
// Only one goroutine may call Write at a time. Once it returns, the events are on disk and visible
// to all readers. Reads run concurrently with it.
type Log struct {
	cfg   Config
	dir   string
	node  model.NodeID
	epoch model.Epoch
	log   hclog.Logger

	store   *store.Store       // watches the clock
	replica bool               // the log of a cluster member
	openEnd extent.FixedReader // see openEndMark

	writing      sync.Mutex // held to write, start or drop a segment; guards the rest of this group
	active       *segmentWriter
	unsealed     []*segmentWriter // segments that are no longer written to, but still have a WAL
	extent       *extent.File     // nil if none is kept
	copied       extent.Extent    // what node.db has of it; zero until the log is open
	copiedAt     time.Time
	byEntries    bool      // it has begun to apply a cluster's entries, so that no extent is kept
	filesChecked time.Time // when checkFiles last ran

	reading   sync.RWMutex    // read-locked by readers of several segments; a merge only ever tries it
	dropping  sync.RWMutex    // held while a segment is dropped; see hold
	mu        sync.RWMutex    // guards the rest of this group
	segments  []*segment      // oldest first; the last one is written to
	damaged   numberSet       // local events found damaged; see markDamaged
	keptAfter extent.Counters // see Holding.After; changed with writing held too

	background chan struct{} // held while compacting or indexing; guards wordsFreed
	wordsFreed time.Time     // when freeDictionaries last ran
	compacting atomic.Bool   // a temporary compactingFile may exist

	erasures atomic.Pointer[erasures] // nil until they are read
	erasedAt atomic.Int64             // when they were last carried out, in Unix nanoseconds

	refetched *refetched // nil unless a lost file was put back; set at the start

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

// Open opens one of the node's event logs, creating it if needed. Work interrupted by a crash
// is finished or undone.
func Open(ctx context.Context, s *store.Store, cfg Config) (*Log, error) {
	cfg.validate()
	l := &Log{cfg: cfg, dir: extent.LogDir(s.Directory(), cfg.Log), node: s.Node(), epoch: s.Epoch(), log: s.Logger().Named(cfg.Log.String() + "s"), store: s}
	l.background = make(chan struct{}, 1)
	l.replica = s.IsReplica()
	x, err := l.readExtent(ctx)
	if err == nil {
		err = l.open(ctx, x)
	}
	if err != nil {
		full := sqlite.IsFullAt(s.Directory(), err)
		return nil, errors.Join(sqlite.CannotOpen(l.dir, err, full), l.Close())
	}
	if l.Last() != 0 {
		s.AssumeRanAt(l.Last().Time().Std())
	}
	return l, nil
}

// open opens the segments. x is the stored extent, or nil.
func (l *Log) open(ctx context.Context, x *extent.Extent) error {
	if err := atomicfile.MakeDirs(l.dir, 0o700); err != nil {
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

	l.openEnd = l.active.marks[openEndMark]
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
	lastSegmentGone := end != nil && end.Ordinal < l.active.ordinal && !slices.Contains(ordinals, end.Ordinal)
	if lastSegmentGone && end.Now.Key == l.Last() {
		if err := l.redoDropped(); err != nil {
			return err
		}
	}
	if err := l.findRefetched(ctx); err != nil {
		return err
	}
	return l.openExtent()
}

// openActive resumes the newest segment or begins one. It returns the ordinals of those before it.
func (l *Log) openActive(ctx context.Context, ordinals []uint64, x *extent.Extent) (sealed []uint64, err error) {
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
		case x.Beyond(newest, w.now):
			l.active, err = l.beginAfter(ctx, newest, w, x)
			return ordinals, errors.Join(err, w.close(), w.session.Close())
		default:
			l.active = w
			return ordinals[:len(ordinals)-1], nil
		}
	}
	first := newWriter(nil)
	if x != nil && x.Now.Key > 0 {
		first.keptAfter = &x.After // all files are lost, so there is nothing better, even if it is old
	}
	l.active, err = l.beginAfter(ctx, 0, first, x)
	return nil, err
}

// files returns the ordinals of the existing segments. It is called at start-up.
func (l *Log) files() ([]uint64, error) {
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

func (l *Log) file(ordinal uint64) string {
	return filepath.Join(l.dir, fmt.Sprintf("%08d.db", ordinal))
}

// removeFile durably removes a segment's file. Its companion files go first, or they could be
// mistaken for those of a later segment.
func (l *Log) removeFile(ordinal uint64) error {
	for _, suffix := range []string{"-wal", "-shm", ""} {
		if err := removeIfThere(l.file(ordinal) + suffix); err != nil {
			return err
		}
	}
	return atomicfile.SyncDir(l.dir)
}

// segmentList returns a copy of the list of segments.
func (l *Log) segmentList() []*segment {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return slices.Clone(l.segments)
}

// Last returns the key of the newest event, or 0.
func (l *Log) Last() model.EventKey { return model.EventKey(l.last.Load()) }

// Close closes the files. Call it after everything that uses the log has returned.
func (l *Log) Close() error {
	l.writing.Lock()
	defer l.writing.Unlock()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closeExtent()
	if l.active != nil && l.copied.Ordinal != 0 {
		_ = l.copyExtent(l.keptAfter, true) // an earlier end is harmless
	}
	var problems []error
	for _, s := range l.segments {
		problems = append(problems, s.close())
	}
	l.segments = nil
	for _, w := range append(l.unsealed, l.active) {
		if w != nil && w.session != nil {
			_, err := w.session.TryCheckpoint()
			problems = append(problems, sqlite.UnlessFull(err), w.session.Close())
		}
	}
	l.active, l.unsealed = nil, nil
	return errors.Join(problems...)
}
