package eventlog

import (
	"context"
	"errors"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"banyan/internal/sys/atomicfile"
	"banyan/model"
	"banyan/store/internal/extent"
)

// A placeholder stands in for each missing or unreadable segment, and is dropped in its turn.
// Nothing about the loss is stored before then, so it heals if the file is back at the next start.

// fileCheckEvery is how often Tend checks that the sealed segments are still there.
const fileCheckEvery = 5 * time.Second

// Loss is a range of the log whose files are missing or unreadable.
type Loss struct {
	File           string // relative to the node's directory; the newest, if several are missing
	Missing        bool   // the file is gone or ends too early, rather than unreadable
	After, Through model.EventKey
	Severities     model.SeverityCounts
	copies         bool       // it had events of other nodes
	noticed        model.Time // the start that missed the newest file, before which it may have had more events; else 0
}

// lossAt describes the placeholder at an index. The caller holds mu or writing.
func (l *Log) lossAt(i int) Loss {
	s, end := l.segments[i], l.segments[i+1].begin
	loss := Loss{File: filepath.Join(filepath.Base(l.dir), filepath.Base(s.file)), Missing: s.missing, After: s.begin.Key, Through: end.Key}
	for severity, n := range end.Counts {
		loss.Severities[severity] = n - min(n, s.begin.Counts[severity])
	}
	loss.copies = loss.Severities.Sum() > end.Number-s.begin.Number
	if r := l.openEnd; len(r) == 16 && model.EventKey(r.Next()) == end.Key {
		loss.noticed = model.Time(r.Next())
	}
	return loss
}

// Losses returns the ranges of events that were stored here, have not expired, and cannot be read.
// The oldest is first.
func (l *Log) Losses() (losses []Loss) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	for i, s := range l.segments {
		if s.unreadable && s.begin.Key < l.segments[i+1].begin.Key {
			losses = append(losses, l.lossAt(i))
		}
	}
	return losses
}

func (loss *Loss) atLeast(minSeverity model.Severity) (events uint64) {
	for _, n := range loss.Severities[min(minSeverity, model.SeverityCritical):] {
		events += n
	}
	return events
}

// Span returns the times between which the lost events arrived. from is 0 for the beginning of the log.
func (loss *Loss) Span() (from, until model.Time) {
	if loss.After != 0 {
		from = loss.After.Time()
	}
	return from, max(loss.Through.Time(), loss.noticed)
}

// LossesOf returns the losses that may have had events which a search asks for.
func (l *Log) LossesOf(q *Search) []Loss {
	return slices.DeleteFunc(l.Losses(), func(loss Loss) bool {
		from, until := loss.Span()
		// Copies may have been committed at any time before they arrived.
		endsBefore := q.Until != 0 && q.Until <= from && !loss.copies
		return loss.atLeast(q.Least) == 0 || q.From > until || endsBefore
	})
}

// Incomplete reports whether a search may miss events that are in lost files.
func (l *Log) Incomplete(q *Search) bool { return len(l.LossesOf(q)) > 0 }

// LostIn counts the events of the lost files that a page has passed over.
func (l *Log) LostIn(q *Query, page *Page) (events uint64) {
	after, before := q.After, q.Before
	if before == 0 {
		before = math.MaxInt64
	}
	if page.Full && q.Newest {
		after = page.Reached - 1
	} else if page.Full {
		before = page.Reached + 1
	}
	for _, loss := range l.Losses() {
		if loss.After+1 < before && loss.Through > after {
			events += loss.atLeast(q.Least)
		}
	}
	return events
}

// missingSegment returns the placeholder for a file that is gone.
func (l *Log) missingSegment(ordinal uint64, begin extent.Counters) *segment {
	s := newSegment(ordinal, l.file(ordinal))
	s.unreadable = true
	s.missing = true
	s.begin = begin
	l.log.Error("a file of the event log is missing or incomplete: its events cannot be read", "file", s.file,
		"remedy", "if a backup has the file, put it back while the node is stopped")
	return s
}

// findKept determines the point up to which retention has dropped events. Without a record of it,
// that is the beginning of the oldest segment.
func (l *Log) findKept(x *extent.Extent) {
	w := l.active
	switch {
	case x != nil && x.Current:
		w.keptAfter = &x.After
	case w.keptAfter != nil:
	case l.segments[0].unreadable:
		w.keptAfter = &extent.Counters{}
	default:
		w.keptAfter = new(l.segments[0].begin)
	}
	l.keptAfter = *w.keptAfter
}

// findMissing adds a placeholder where a segment does not begin at the end of the one before it, or
// the first one where retention left off. It is called at start-up.
func (l *Log) findMissing(ctx context.Context) error {
	var all []*segment
	reached := l.keptAfter
	for i, s := range l.segments {
		switch {
		case s.begin.Key <= reached.Key, i > 0 && l.segments[i-1].unreadable:
		case s.unreadable:
			s.begin = reached
		default:
			all = append(all, l.missingSegment(s.firstOrdinal-1, reached))
		}
		all = append(all, s)
		if s.unreadable {
			continue
		}
		end, err := readCounters(ctx, s.db, 1)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil { // the log opens all the same, and counts the segment as lost
			end = s.begin
		}
		if end.Key > reached.Key {
			reached = end
		}
	}
	l.segments = all
	return nil
}

func isGone(file string) bool {
	_, err := os.Stat(file)
	return errors.Is(err, fs.ErrNotExist)
}

// checkFiles finds files that were deleted while the log is open. If the active one is gone, a single
// node begins the next, or all events that it confirms from now on would be lost too. A cluster
// member gets those events back from its Raft log or by a rebuild. The caller holds writing.
func (l *Log) checkFiles(ctx context.Context) error {
	active := !l.replica && isGone(l.active.file)
	if !active && time.Since(l.filesChecked) < fileCheckEvery || isGone(filepath.Dir(l.dir)) {
		return nil
	}
	l.filesChecked = time.Now()
	if active {
		if err := atomicfile.MakeDirs(l.dir, 0o700); err != nil {
			return eventFailure("starting a segment", err)
		}
		if err := l.startSegment(ctx); err != nil {
			return eventFailure("starting a segment", err)
		}
	}
	for i, s := range l.segments[:len(l.segments)-1] {
		if !s.missing && isGone(s.file) {
			l.markMissing(i)
		}
	}
	return nil
}

// markMissing replaces the segment at an index by a placeholder. The caller holds writing.
func (l *Log) markMissing(i int) {
	l.dropping.Lock()
	defer l.dropping.Unlock()
	s, segments := l.segments[i], slices.Clone(l.segments) // readers may still have the old list
	segments[i] = l.missingSegment(s.ordinal, s.begin)
	l.mu.Lock()
	l.segments = segments
	l.mu.Unlock()
	l.markUnreadable()
	_ = s.close() // the file is gone, so errors do not matter
	if at := slices.IndexFunc(l.unsealed, func(w *segmentWriter) bool { return w.segment == s }); at >= 0 {
		_ = l.unsealed[at].session.Close()
		l.unsealed = slices.Delete(l.unsealed, at, at+1)
	}
}

// redoDropped marks as dropped the copied events that precede the oldest stored ones. It is needed
// after the loss of the active segment, which held the latest record of what was dropped.
func (l *Log) redoDropped() error {
	if l.keptAfter.Key == 0 || l.segments[0].unreadable {
		return nil
	}
	gone := map[model.EventSource]numberSet{}
	runs := l.placedRuns()
	for source, c := range l.covered {
		first := uint64(math.MaxInt64)
		for _, r := range runs[source] {
			first = min(first, r.first)
		}
		gone[source] = c.arrived().without(numberSet{{first, math.MaxInt64}}).without(c.unreadable)
	}
	return l.transaction(func(w *segmentWriter) error { return w.coverDropped(gone) })
}

// lostInFiles returns the ranges of all nodes that were in lost files, without their times.
func (l *Log) lostInFiles() (gaps []Gap) {
	add := func(of model.EventSource, lost numberSet) {
		for _, s := range lost {
			gaps = append(gaps, Gap{EventRange: model.EventRange{EventSource: of, First: s.first, Last: s.last, Lost: true}, InFiles: true})
		}
	}
	l.mu.RLock()
	own := l.unreadableOwn()
	l.mu.RUnlock()
	for _, begin := range slices.Backward(*l.chain.Load()) {
		since := numberSet{{begin.First, math.MaxInt64}}
		add(model.EventSource{Origin: l.node, Epoch: begin.Epoch}, own.within(begin.First, math.MaxInt64))
		own = own.without(since)
	}
	l.covering.RLock()
	defer l.covering.RUnlock()
	for source, c := range l.covered {
		add(source, c.unreadable)
	}
	return gaps
}
