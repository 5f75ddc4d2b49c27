package eventlog

import (
	"cmp"
	"context"
	"errors"
	"time"

	"banyan/model"
	"banyan/store"
	"banyan/store/internal/sqlite"
)

const (
	// longEventLog is the WAL size at which a segment is checkpointed. A quarter of it would cost a
	// fifth of the write rate.
	longEventLog = 64 << 20
	// minSegments is the minimum number of files in a size-limited log, so that dropping the oldest
	// does not empty it.
	minSegments = 8
	// maxSegmentEvents also ends a segment. Its rows take about a microsecond each to scan, and a
	// count over millions of short ones would run into its timeout.
	maxSegmentEvents = 1 << 20
)

// Retention is how long events are kept.
type Retention struct {
	Age   time.Duration // 0 for unlimited
	Bytes int64         // total size, at least 8 MiB; 0 for unlimited
}

// minEventBytes is the smallest size limit. Below it the segments would be too small to be useful.
const minEventBytes = 8 << 20

// limits returns the maximum sizes of a segment and of its WAL.
func (l *Log) limits(keep Retention) (segment, log int64) {
	segment = l.cfg.SegmentBytes
	if keep.Bytes > 0 {
		segment = min(segment, max(keep.Bytes, minEventBytes)/minSegments)
	}
	return segment, min(longEventLog, segment)
}

// Tend does periodic maintenance: it checkpoints the WAL, starts a new segment when the active one
// is full, and drops the oldest ones under the retention policy. Call it between writes, after
// answering their callers. Its errors mean the same as those of Write.
func (l *Log) Tend(ctx context.Context, now model.Time, keep Retention) error {
	cutoff := l.store.Cutoff(now.Std(), keep.Age)
	l.store.SaveClock()

	l.writing.Lock()
	defer l.writing.Unlock()
	if l.active == nil {
		return nil
	}
	segment, log := l.limits(keep)
	full := l.checkFiles(ctx)
	if full == nil {
		full = l.rotate(ctx, segment, log)
	}
	if full != nil && !store.IsFull(full) {
		return full
	}

	if err := l.sealOld(ctx); err != nil {
		return eventFailure("sealing a segment", err)
	}
	// Dropping frees space on a full disk. Its error is the more serious one, so it comes first.
	if err := l.trim(model.TimeOf(cutoff), keep, segment+log); err != nil {
		return errors.Join(eventFailure("dropping segments", err), full)
	}
	return cmp.Or(l.copyExtent(l.keptAfter, false), full)
}

// DropMissing drops the gaps of missing files at the beginning of the log, as retention would in the end.
func (l *Log) DropMissing() error {
	l.writing.Lock()
	defer l.writing.Unlock()
	for len(l.segments) > 1 && l.segments[0].missing {
		if err := l.drop(l.segments[0]); err != nil {
			return eventFailure("dropping segments", err)
		}
	}
	return nil
}

// rotate checkpoints the active segment, and starts the next one if it is full.
func (l *Log) rotate(ctx context.Context, segment, log int64) error {
	w := l.active
	if err := l.checkpointIfLong(w, log); err != nil {
		return eventFailure("checkpointing the write-ahead log", err)
	}
	events := w.now.Counts.Sum() - w.begin.Counts.Sum()
	full := w.grown(log) >= segment || len(w.ids) >= maxWords || events >= maxSegmentEvents
	if w.now.Key > w.begin.Key && full {
		return eventFailure("starting a segment", l.startSegment(ctx))
	}
	return nil
}

// grown returns the bytes added since the segment started, allowing for a WAL of size log.
func (w *segmentWriter) grown(log int64) int64 {
	// An external reader can keep the WAL from shrinking.
	return sizeOf(w.file) - w.initialSize + max(sizeOf(w.file+"-wal")-log, 0)
}

// checkpointIfLong checkpoints the active segment if its WAL has reached the given size.
func (l *Log) checkpointIfLong(w *segmentWriter, long int64) error {
	if sizeOf(w.file+"-wal") < long {
		return nil
	}
	_, left, err := w.session.LogLength()
	if err != nil || left < long {
		return err
	}
	if err := l.cfg.Fault("events checkpoint"); err != nil {
		return err
	}
	return w.session.CheckpointWAL(false)
}

// startSegment starts the next segment, even if ctx ends meanwhile. The caller holds writing.
func (l *Log) startSegment(ctx context.Context) error {
	old := l.active
	if err := old.putSums(); err != nil {
		return err
	}
	next, err := l.begin(context.WithoutCancel(ctx), old.ordinal+1, old)
	if err != nil {
		return errors.Join(err, l.removeFile(old.ordinal+1))
	}
	l.active = next
	l.noteEnd()
	l.unsealed = append(l.unsealed, old)
	l.covering.Lock()
	l.publishCounted(next)
	l.covering.Unlock()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.segments = append(l.segments, next.segment)
	return nil
}

// sealOld seals the segments that are no longer written to, by checkpointing them fully. Readers
// wait meanwhile. If the disk is full or another program is reading one, it is retried later. The
// caller holds writing.
func (l *Log) sealOld(ctx context.Context) error {
	var left []*segmentWriter
	for i, old := range l.unsealed {
		sealed, err := l.seal(ctx, old)
		if !sealed {
			left = append(left, old)
		}
		if err != nil {
			l.unsealed = append(left, l.unsealed[i+1:]...)
			return sqlite.UnlessFull(err)
		}
	}
	l.unsealed = left
	return nil
}

// seal seals one segment. It counts as sealed even if it cannot then be reopened for reading.
func (l *Log) seal(ctx context.Context, old *segmentWriter) (sealed bool, err error) {
	old.mu.Lock()
	defer old.mu.Unlock()
	if err := l.cfg.Fault("events seal"); err != nil {
		return false, err
	}
	if moved, err := old.session.TryCheckpoint(); err != nil || !moved {
		return false, err
	}
	err = errors.Join(old.db.Close(), old.session.Close())
	old.session = nil
	old.db = sqlite.OpenCopy(old.file)
	old.length.freeze(old.file)
	old.words = nil // reloaded on demand
	old.runs.seal()
	old.sealed.Store(true)
	return true, errors.Join(err, old.db.PingContext(context.WithoutCancel(ctx)))
}

// trim drops the oldest segments: those whose events have all expired, and those that would exceed
// the size limit after growth more bytes. The newest always stays. The caller holds writing.
func (l *Log) trim(cutoff model.Time, keep Retention, growth int64) error {
	for len(l.segments) > 1 {
		oldest, next := l.segments[0], l.segments[1]
		old := keep.Age > 0 && next.begin.Key < model.EventKeyAt(cutoff)
		if !old && (keep.Bytes == 0 || l.Bytes()+growth <= max(keep.Bytes, minEventBytes)) {
			return nil
		}
		if len(l.unsealed) > 0 && l.unsealed[0].segment == oldest {
			if err := l.unsealed[0].session.Close(); err != nil {
				return err
			}
			l.unsealed = l.unsealed[1:]
		}
		if err := l.drop(oldest); err != nil {
			return err
		}
		l.log.Info("a segment of the event log was dropped", "through", next.begin.Key.Time(), "for_its_age", old)
	}
	return nil
}

// hold prevents segments from being dropped until release is called, which should be soon. It is
// not reentrant.
func (l *Log) hold() (release func()) {
	l.dropping.RLock()
	return l.dropping.RUnlock
}

// drop removes the oldest segment. State that must outlive it is stored in later segments.
func (l *Log) drop(oldest *segment) error {
	l.dropping.Lock()
	defer l.dropping.Unlock()
	after := l.keptAfter
	if next := l.segments[1].begin; next.Key > after.Key {
		after = next
	}
	if err := l.transaction(func(w *segmentWriter) error {
		if oldest.unreadable {
			if err := w.coverDropped(l.unreadableCopies(1)); err != nil {
				return err
			}
		}
		if err := l.noteDropped(w, oldest); err != nil {
			return err
		}
		if err := w.carryOverCounts(oldest.ordinal); err != nil {
			return err
		}
		return w.putKept(w.applied, &after)
	}); err != nil {
		return err
	}

	if err := l.noteBeginning(after); err != nil {
		return err
	}
	if err := l.cfg.Fault("events drop"); err != nil {
		return err
	}
	l.mu.Lock()
	l.segments = l.segments[1:]
	l.keptAfter = after
	l.active.keptAfter = &after
	l.mu.Unlock()
	l.covering.Lock()
	l.written++ // invalidates offers made meanwhile, which included the dropped events
	l.lostAt = l.written
	l.forgetCounted(oldest.ordinal)
	l.covering.Unlock()
	if oldest.unreadable {
		l.markUnreadable()
	}
	if err := oldest.close(); err != nil {
		return err
	}
	return l.removeFile(oldest.ordinal)
}

// Mark returns the read position that a device stored with its last events, or nil.
func (l *Log) Mark(of model.ContextID) []byte {
	l.writing.Lock()
	defer l.writing.Unlock()
	if l.active == nil {
		return nil
	}
	return l.active.marks[string(sqlite.EncodeID(of))]
}
