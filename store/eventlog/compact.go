package eventlog

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"banyan/internal/sys/atomicfile"
	"banyan/model"
	"banyan/store"
	"banyan/store/eventlog/columnar"
	"banyan/store/internal/sqlite"
)

// compactingFile is the temporary file for compaction, which handles one segment at a time. A
// leftover one is removed at start-up.
const compactingFile = "compacting.tmp"

// dictionaryLifetime is the minimum time that a compacted segment's dictionary stays in memory.
const dictionaryLifetime = time.Minute

// Maintain compacts the sealed segments, the newest first, and brings the full-text index of the
// others up to date, except during a flood of events. It may run concurrently with all other
// methods. An error loses no events. It also carries out each Erasure.
func (l *Log) Maintain(ctx context.Context) error {
	return errors.Join(l.compactAll(ctx), l.erase(ctx, erasureInterval))
}

func (l *Log) compactAll(ctx context.Context) error {
	for more := true; more; more = l.nextToCompact() != nil {
		err := l.inBackground(ctx, func() error {
			l.freeDictionaries()
			var compactErr error
			if s := l.nextToCompact(); s != nil {
				compactErr = l.compact(ctx, s)
				if s.damaged.Load() {
					compactErr = nil // already logged; the segment is skipped from now on
				}
			}
			flooded := l.watchForFlood()
			yield := func() bool { return flooded() || compactErr == nil && l.nextToCompact() != nil }
			return errors.Join(compactErr, l.indexText(ctx, yield))
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// Compact seals the active segment, and returns once all previously stored events are compacted.
func (l *Log) Compact(ctx context.Context) error {
	l.writing.Lock()
	err := l.sealActive(ctx)
	sealed := slices.Clone(l.segments)
	l.writing.Unlock()
	if err != nil {
		return err
	}
	return l.inBackground(ctx, func() (problems error) {
		for _, s := range slices.Backward(sealed[:len(sealed)-1]) {
			if s.blocks.Load() != nil || s.unreadable {
				continue
			}
			s.damaged.Store(false) // the disk may be able to read it now
			err := l.compact(ctx, s)
			problems = errors.Join(problems, err)
			if err != nil && !s.damaged.Load() {
				break
			}
		}
		return problems
	})
}

// inBackground runs compaction and indexing work, one task at a time.
func (l *Log) inBackground(ctx context.Context, do func() error) error {
	select {
	case l.background <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	defer func() { <-l.background }()
	return do()
}

// awaitsCompaction reports whether a segment is sealed, has rows, and is not known to be damaged.
func (s *segment) awaitsCompaction() bool {
	return s.sealed.Load() && s.blocks.Load() == nil && !s.damaged.Load()
}

func (l *Log) nextToCompact() *segment {
	l.mu.RLock()
	defer l.mu.RUnlock()
	for _, s := range slices.Backward(l.segments) {
		if s.awaitsCompaction() {
			return s
		}
	}
	return nil
}

// freeDictionaries frees the dictionaries that searches have loaded from compacted segments.
func (l *Log) freeDictionaries() {
	if time.Since(l.wordsFreed) < dictionaryLifetime {
		return
	}
	l.wordsFreed = time.Now()
	l.mu.RLock()
	defer l.mu.RUnlock()
	for _, s := range l.segments {
		if s.blocks.Load() != nil && s.mu.TryLock() {
			s.words = nil
			s.mu.Unlock()
		}
	}
}

// compact replaces the file of a sealed segment by its compacted form. That is written under another
// name, fsynced and read back first, so a crash at any step leaves one whole form of the segment.
func (l *Log) compact(ctx context.Context, s *segment) (err error) {
	file := filepath.Join(l.dir, compactingFile)
	began := time.Now()
	before := sizeOf(s.file)
	l.compacting.Store(true)
	defer l.compacting.Store(false)
	blocks, err := l.writeCompacted(ctx, &sealedRows{segment: s}, file)
	if err == nil {
		err = l.replace(s, file, blocks)
	}
	if err == nil {
		l.log.Debug("a segment was compacted", "file", s.file, "from", before, "to", sizeOf(s.file), "took", time.Since(began))
		return nil
	}

	removeErr := removeIfThere(file)
	s.mu.RLock()
	gone := s.db == nil
	s.mu.RUnlock()
	switch {
	case gone:
		return removeErr
	case ctx.Err() != nil:
		return errors.Join(ctx.Err(), removeErr)
	case store.IsFull(err):
		return &model.Error{Kind: model.KindExhausted, Op: "compact events", Detail: "the disk is full", Err: err, Remedy: "free some space; compaction is retried"}
	case isUnreadable(err):
		// Compacting would give damaged rows a valid checksum, or lose what could still be rescued.
		s.damaged.Store(true)
		l.log.Error("a segment is damaged and stays uncompacted", "file", s.file, "error", err, "remedy", "check the disk; a backup may have the file intact")
		return model.Errorf(model.KindCorrupt, "segment %d of the event log is damaged and stays uncompacted: %w", s.ordinal, err)
	}
	return errors.Join(err, removeErr)
}

// replace swaps the compacted file in for a segment's. Readers wait meanwhile, since they open
// connections by file name.
func (l *Log) replace(s *segment, file string, blocks *columnar.File) error {
	// A program that reads the segment may have left a write-ahead log. All of it is in the file, and
	// SQLite would apply it to the new one.
	err := errors.Join(removeIfThere(s.file+"-wal"), removeIfThere(s.file+"-shm"), atomicfile.SyncDir(l.dir), l.cfg.Fault("events compact replace"))
	if err != nil {
		return err
	}
	old, err := l.rename(s, file, blocks)
	if err != nil {
		return err
	}
	defer old.Close() // this frees the space, which takes a while, so no lock is held
	s.text.forget()
	if err := l.cfg.Fault("events compact finish"); err != nil {
		return err
	}
	return atomicfile.SyncDir(l.dir)
}

// rename moves the compacted file over the segment's, and returns the old file, still open.
func (l *Log) rename(s *segment, file string, blocks *columnar.File) (old *os.File, err error) {
	l.writing.Lock() // keeps out dropping, linking and closing
	defer l.writing.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.db == nil {
		return nil, errSegmentGone
	}
	if old, err = os.Open(s.file); err != nil {
		return nil, err
	}
	if err := os.Rename(file, s.file); err != nil {
		return nil, errors.Join(err, old.Close())
	}
	_ = s.db.Close() // it was only read
	s.db, s.words = sqlite.OpenCopy(s.file), nil
	s.blocks.Store(blocks)
	s.length.last.Store(sizeOf(s.file))
	return old, nil
}

func removeIfThere(file string) error {
	if err := os.Remove(file); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}

func (s *segment) partlyDamaged() bool {
	blocks := s.blocks.Load()
	return s.damaged.Load() || blocks != nil && blocks.Damaged()
}

// Damaged returns the files in which compaction or a reader has found damage since the log was
// opened. Their other events are still readable.
func (l *Log) Damaged() (files []string) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	for _, s := range l.segments {
		if s.partlyDamaged() {
			files = append(files, filepath.Join(filepath.Base(l.dir), filepath.Base(s.file)))
		}
	}
	return files
}
