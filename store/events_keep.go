package store

import (
	"context"
	"errors"
	"time"

	"banyan/model"
)

const (
	// longEventLog is how long a segment's write-ahead log gets before it is moved into the file. A quarter of it would cost a fifth of the rate.
	longEventLog = 64 << 20
	// leastSegments is into how many files a limited log is divided, so that dropping the oldest does not take all of it.
	leastSegments = 8
)

// Retention is how long events are kept.
type Retention struct {
	Age   time.Duration // 0 is for ever
	Bytes int64         // of all files together, 8 MiB at least; 0 is as many as the disk takes
}

// leastEventBytes is the least limit that there can be: with less the files would be too small to be worth one.
const leastEventBytes = 8 << 20

// limits are how long a segment and its write-ahead log get.
func (l *EventLog) limits(keep Retention) (segment, log int64) {
	segment = l.cfg.SegmentBytes
	if keep.Bytes > 0 {
		segment = min(segment, max(keep.Bytes, leastEventBytes)/leastSegments)
	}
	return segment, min(longEventLog, segment)
}

// Tend does what has to be done now and then: it moves the write-ahead log into its file, begins the next segment where this one is long, and drops the oldest
// ones that need not be kept. It is called between writes, so that nobody waits for it who could be answered before. An error is as that of Write.
func (l *EventLog) Tend(ctx context.Context, now model.Time, keep Retention) error {
	l.writing.Lock()
	defer l.writing.Unlock()
	if l.active == nil {
		return nil
	}
	segment, log := l.limits(keep)
	full := l.goOn(ctx, segment, log)
	if full != nil && !IsFull(full) {
		return full
	}
	if err := l.sealOld(ctx); err != nil {
		return eventFailure("ending a segment", err)
	}
	// Where there was no room, dropping makes some. An error that is more than that comes first: it is the one that counts.
	if err := l.trim(now, keep, segment+log); err != nil {
		return errors.Join(eventFailure("dropping segments", err), full)
	}
	return full
}

// goOn keeps the log of the newest segment short, and begins the next one where that is long.
func (l *EventLog) goOn(ctx context.Context, segment, log int64) error {
	w := l.active
	if err := l.shorten(w, log); err != nil {
		return eventFailure("moving the log into the file", err)
	}
	if w.now.key > w.begin.key && (w.grown(log) >= segment || len(w.ids) >= mostWords) {
		return eventFailure("beginning a segment", l.next(ctx))
	}
	return nil
}

// grown is how much has been added since the segment began, where its log may be so long.
func (w *segmentWriter) grown(log int64) int64 {
	// Somebody else who reads the segment may keep its log from getting shorter.
	return sizeOf(w.file) - w.begun + max(sizeOf(w.file+"-wal")-log, 0)
}

// shorten moves the log of the newest segment into its file, where it is long.
func (l *EventLog) shorten(w *segmentWriter, long int64) error {
	if sizeOf(w.file+"-wal") < long {
		return nil
	}
	_, left, err := w.session.logLength()
	if err != nil || left < long {
		return err
	}
	if err := l.cfg.Fault("events checkpoint"); err != nil {
		return err
	}
	return w.session.shorten(false)
}

// next begins the next segment, whether or not ctx ends meanwhile. writing is held.
func (l *EventLog) next(ctx context.Context) error {
	old := l.active
	if err := old.putSums(); err != nil {
		return err
	}
	next, err := l.begin(context.WithoutCancel(ctx), old.ordinal+1, old)
	if err != nil {
		return errors.Join(err, l.removeFile(old.ordinal+1))
	}
	l.active = next
	l.unsealed = append(l.unsealed, old)
	l.covering.Lock()
	l.publishCounted(next)
	l.covering.Unlock()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.segments = append(l.segments, next.segment)
	return nil
}

// sealOld ends the segments that are not written to any more: their logs are moved into their files. Readers wait meanwhile. Where there is no room for that, or
// another program reads one, it is tried again later. writing is held.
func (l *EventLog) sealOld(ctx context.Context) error {
	var left []*segmentWriter
	for i, old := range l.unsealed {
		sealed, err := l.seal(ctx, old)
		if !sealed {
			left = append(left, old)
		}
		if err != nil {
			l.unsealed = append(left, l.unsealed[i+1:]...)
			return unlessFull(err)
		}
	}
	l.unsealed = left
	return nil
}

// seal ends one. Sealed is also one that could then not be opened for reading: there is no more to end.
func (l *EventLog) seal(ctx context.Context, old *segmentWriter) (sealed bool, err error) {
	old.mu.Lock()
	defer old.mu.Unlock()
	if err := l.cfg.Fault("events seal"); err != nil {
		return false, err
	}
	if moved, err := old.session.settle(); err != nil || !moved {
		return false, err
	}
	err = errors.Join(old.db.Close(), old.session.close())
	old.session = nil
	old.db = openCopy(old.file)
	old.length.settle(old.file)
	old.words = nil // read anew when somebody asks
	old.runs.ended()
	old.sealed.Store(true)
	return true, errors.Join(err, old.db.PingContext(context.WithoutCancel(ctx)))
}

// trim drops the oldest segments: those in which all events are older than they have to be, and what would be too much before it is looked at again. The newest
// one stays. writing is held.
func (l *EventLog) trim(now model.Time, keep Retention, growth int64) error {
	aged := l.clock.believes(now, time.Since(l.opened))
	for len(l.segments) > 1 {
		oldest, next := l.segments[0], l.segments[1]
		old := aged && keep.Age > 0 && next.begin.key < model.EventKeyAt(now-model.Time(keep.Age))
		if !old && (keep.Bytes == 0 || l.Bytes()+growth <= max(keep.Bytes, leastEventBytes)) {
			return nil
		}
		if len(l.unsealed) > 0 && l.unsealed[0].segment == oldest {
			if err := l.unsealed[0].session.close(); err != nil {
				return err
			}
			l.unsealed = l.unsealed[1:]
		}
		if err := l.drop(oldest); err != nil {
			return err
		}
		l.log.Info("a segment of the event log was dropped", "through", next.begin.key.Time(), "for_its_age", old)
	}
	return nil
}

// hold keeps events from being dropped until what it returns is called, which should be soon. Whoever holds must not do so again.
func (l *EventLog) hold() (release func()) {
	l.dropping.RLock()
	return l.dropping.RUnlock
}

// drop removes the oldest segment. What outlives it stands in the ones behind it.
func (l *EventLog) drop(oldest *segment) error {
	l.dropping.Lock()
	defer l.dropping.Unlock()
	if err := l.transaction(func(w *segmentWriter) error {
		return errors.Join(l.noteDropped(w, oldest), w.keepCounted(oldest.ordinal))
	}); err != nil {
		return err
	}
	if err := l.cfg.Fault("events drop"); err != nil {
		return err
	}
	l.mu.Lock()
	l.segments = l.segments[1:]
	l.mu.Unlock()
	l.covering.Lock()
	l.written++ // whoever was told meanwhile what there is, was told too much
	l.lostAt = l.written
	l.forgetCounted(oldest.ordinal)
	l.covering.Unlock()
	if err := oldest.close(); err != nil {
		return err
	}
	return l.removeFile(oldest.ordinal)
}

// Mark is how far a device had read with what it recorded last; nil where it said nothing.
func (l *EventLog) Mark(of model.ContextID) []byte {
	l.writing.Lock()
	defer l.writing.Unlock()
	if l.active == nil {
		return nil
	}
	return l.active.marks[string(encodeID(of))]
}
