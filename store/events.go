package store

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"banyan/durable"
	"banyan/model"

	"github.com/hashicorp/go-hclog"
)

// EventLogConfig of an EventLog.
type EventLogConfig struct {
	// Log says which one it is, by default the event log. Each lies in a folder of its own.
	Log model.Log
	// SegmentBytes is how long a file gets before the next one is begun, default 256 MiB. Retention drops whole files: less lets the log stay closer
	// to its limits, more makes searches over long times open fewer files.
	SegmentBytes int64
	// BlockRows is how many events a block of a compacted segment has at most, default 8,192.
	BlockRows int
	// Fault is asked before each step that writes, and an error from it is taken for the disk's. Nil outside of tests.
	Fault func(step string) error
}

func (c *EventLogConfig) validate() {
	if c.SegmentBytes == 0 {
		c.SegmentBytes = 256 << 20
	}
	if c.Fault == nil {
		c.Fault = func(string) error { return nil }
	}
}

// EventLog is what happened, in the order in which it came to this node. It lies in files that are filled one after the other, the segments, of which only
// the newest is written to. Events are numbered without a gap for as long as the node lives, by epoch and number, and each has a key, its
// place in this log.
//
// Write is for one goroutine at a time. What it has written is on disk, and is read by everybody from then on. Reading goes on beside it.
type EventLog struct {
	cfg   EventLogConfig
	dir   string
	node  model.NodeID
	epoch model.Epoch
	log   hclog.Logger

	opened time.Time

	writing  sync.Mutex // held while something is written, a segment begun, or the oldest dropped; guards active, unsealed and clock
	clock    clockWatch
	active   *segmentWriter
	unsealed []*segmentWriter // that are not written to any more, and have a log still

	dropping sync.RWMutex // held while a segment is dropped; see hold
	mu       sync.RWMutex // guards segments and damaged
	segments []*segment   // the oldest first; the last one is written to
	damaged  numbers      // own ones; see lose

	background chan struct{} // held while something is compacted or indexed; guards texts and forgot
	texts      textWriter
	forgot     time.Time    // see forgetWords
	urgent     atomic.Int32 // how many wait in Compact
	compacting atomic.Bool  // there may be a compactingFile

	last     atomic.Int64  // key of the newest event
	numbered atomic.Uint64 // number of the newest own one
	total    atomic.Uint64 // how many were ever kept, those of other nodes included
	severe   lastSevere
	chain    atomic.Pointer[model.Chain]

	covering sync.RWMutex // guards what is known of other nodes' numbers
	covered  map[model.EventSource]*coverage
	starts   map[model.NodeID]knownStarts
	crowded  []model.NodeID // that have too many starts; guarded by writing as well
	written  uint64         // counts writes, and the sources that each has changed
	lostAt   uint64         // the write by which numbers were lost or dropped last
	counted  map[model.EventSource]*countedNumbers
}

// OpenEvents opens the event log of the node, and makes it where there is none. What a crash left half done is ended or undone.
func (s *Store) OpenEvents(ctx context.Context, cfg EventLogConfig) (*EventLog, error) {
	cfg.validate()
	l := &EventLog{cfg: cfg, dir: filepath.Join(s.cfg.Dir, cfg.Log.String()+"s"), node: s.cfg.Node, epoch: s.Epoch(), log: s.log.Named(cfg.Log.String() + "s"), opened: time.Now()}
	l.background = make(chan struct{}, 1)
	if err := l.open(ctx); err != nil {
		full := isFullAt(s.cfg.Dir, err)
		return nil, errors.Join(cannotOpen(l.dir, err, full), l.Close())
	}
	l.clock.wall = l.Last().Time()
	return l, nil
}

func (l *EventLog) open(ctx context.Context) error {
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
	for l.active == nil && len(ordinals) > 0 {
		newest := ordinals[len(ordinals)-1]
		compacted, err := isCompacted(l.file(newest))
		if err == nil && compacted {
			l.active, err = l.resumeBehind(ctx, newest)
			ordinals = append(ordinals, newest+1)
		}
		if err != nil {
			return err
		}
		if compacted {
			break
		}
		if l.active, err = l.resume(ctx, newest); err != nil {
			return err
		}
		if l.active == nil { // it was not begun: the one before it is the newest
			if err := l.removeFile(newest); err != nil {
				return err
			}
			ordinals = ordinals[:len(ordinals)-1]
		}
	}
	if l.active == nil {
		if l.active, err = l.begin(ctx, 1, nil); err != nil {
			return err
		}
		ordinals = []uint64{1}
	}
	for _, ordinal := range ordinals[:len(ordinals)-1] {
		sealed, err := l.openSealed(ctx, ordinal)
		if isUnreadable(err) {
			sealed, err = l.passOver(ordinal, err), nil
		}
		if err != nil {
			return fmt.Errorf("segment %d: %w", ordinal, err)
		}
		l.segments = append(l.segments, sealed)
	}
	l.segments = append(l.segments, l.active.segment)
	if err := l.bridge(ctx); err != nil {
		return err
	}
	l.openCovered(l.active.covered)
	l.show(l.active)
	if err := l.openCounted(ctx); err != nil {
		return err
	}
	return l.dropUnreadable()
}

// files are the ordinals of the segments that there are. It is for the start, and removes what belongs to none.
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
	return ordinals, l.removeTexts(ordinals)
}

// removeTexts removes indexes of words whose segments are gone.
func (l *EventLog) removeTexts(segments []uint64) error {
	names, err := filepath.Glob(filepath.Join(l.dir, "*.text*"))
	if err != nil {
		return err
	}
	for _, name := range names {
		of, _, _ := strings.Cut(filepath.Base(name), ".")
		if ordinal, err := strconv.ParseUint(of, 10, 63); err != nil || slices.Contains(segments, ordinal) {
			continue
		}
		if err := os.Remove(name); err != nil {
			return err
		}
	}
	return nil
}

func (l *EventLog) file(ordinal uint64) string {
	return filepath.Join(l.dir, fmt.Sprintf("%08d.db", ordinal))
}

// removeFile removes a segment's file, durably. What belongs to it goes first, or it would be taken for that of another one.
func (l *EventLog) removeFile(ordinal uint64) error {
	for _, suffix := range []string{"-wal", "-shm", ""} {
		for _, file := range []string{textFile(l.file(ordinal)), l.file(ordinal)} {
			if err := os.Remove(file + suffix); err != nil && !errors.Is(err, os.ErrNotExist) {
				return err
			}
		}
	}
	return durable.SyncDir(l.dir)
}

// Last is the key of the newest event, 0 where there is none.
func (l *EventLog) Last() model.EventKey { return model.EventKey(l.last.Load()) }

// Close ends all use of the files. Close it after everything that runs with it has returned.
func (l *EventLog) Close() error {
	l.writing.Lock()
	defer l.writing.Unlock()
	l.mu.Lock()
	defer l.mu.Unlock()
	problems := []error{l.texts.close()}
	for _, s := range l.segments {
		problems = append(problems, s.close())
	}
	l.segments = nil
	for _, w := range append(l.unsealed, l.active) {
		if w != nil && w.session != nil {
			_, err := w.session.settle()
			problems = append(problems, unlessFull(err), w.session.close())
		}
	}
	l.active, l.unsealed = nil, nil
	return errors.Join(problems...)
}
