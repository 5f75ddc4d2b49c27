package eventlog

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"

	"banyan/model"
	"banyan/store/internal/extent"
	"banyan/store/internal/sqlite"

	"github.com/mattn/go-sqlite3"
)

// loadSealed is load for a sealed segment, where an undecodable row counts as corruption.
func (s *segment) loadSealed(ctx context.Context) error {
	err := s.load(ctx)
	s.runs.seal()
	var e sqlite3.Error
	if err == nil || ctx.Err() != nil || errors.As(err, &e) {
		return err
	}
	return model.Errorf(model.KindCorrupt, "a row that cannot be decoded: %w", err)
}

// isUnreadable reports whether a sealed segment is damaged, rather than from a newer version or
// temporarily unavailable.
func isUnreadable(err error) bool {
	return sqlite.IsUnusable(err) && model.KindOf(err) != model.KindUnsupported
}

// placeholder stands in for an unreadable old segment. The log continues without it. The file
// stays, yields no events, and is dropped in its turn.
func (l *Log) placeholder(ordinal uint64, reason error) *segment {
	s := newSegment(ordinal, l.file(ordinal))
	s.unreadable = true
	s.length.freeze(s.file)
	l.log.Error("an old segment of the event log is damaged: its events cannot be read, and count as dropped", "file", s.file, "error", reason,
		"remedy", "check the disk; if a backup has the file intact, put it back while the node is stopped")
	return s
}

// canSetAside reports whether the newest segment is damaged, and the log can go on as if it had
// been deleted. That needs an extent, without which the loss would not be reported and its positions
// would be used again. A read error of the disk does not count, since the disk may work again at the
// next start.
func (l *Log) canSetAside(ordinal uint64, x *extent.Extent, err error) bool {
	recorded := x != nil && x.Current && x.Ordinal == ordinal
	return recorded && sqlite.IsDamaged(err) && sqlite.ReadAll(l.dir) == nil
}

// setAsideNewest renames a damaged segment. Its WAL stays with it, since that has the latest events.
func (l *Log) setAsideNewest(ordinal uint64, reason error) error {
	file := l.file(ordinal)
	aside := file + ".damaged"
	l.log.Error("the newest segment of the event log is damaged: its events cannot be read, and count as lost", "file", aside, "error", reason,
		"remedy", "check the disk, and delete the file unless you want to salvage its events")

	// The WAL goes last: without it, the file could pass for an intact older one.
	if err := os.Rename(file, aside); err != nil {
		return err
	}
	if err := os.Rename(file+"-wal", aside+"-wal"); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return l.removeFile(ordinal)
}

// Unreadable returns the files of old segments that were damaged when the log was opened. Their
// events are not returned.
func (l *Log) Unreadable() (files []string) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	for _, s := range l.segments {
		if s.unreadable && !s.missing {
			files = append(files, filepath.Join(filepath.Base(l.dir), filepath.Base(s.file)))
		}
	}
	return files
}

// inferUnreadableStarts infers where unreadable segments start from the segments around them.
func (l *Log) inferUnreadableStarts(ctx context.Context) (err error) {
	for i := len(l.segments) - 2; i >= 0; i-- {
		if s := l.segments[i]; s.unreadable {
			s.begin = l.segments[i+1].begin
			if i > 0 && !l.segments[i-1].unreadable {
				if s.begin, err = readCounters(ctx, l.segments[i-1].db, 1); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// unreadableOwn returns this node's own numbers that are in unreadable segments. The caller holds
// mu.
func (l *Log) unreadableOwn() (gone numberSet) {
	for i, s := range l.segments {
		if s.unreadable && s.begin.Number < l.segments[i+1].begin.Number {
			gone, _ = gone.add(s.begin.Number+1, l.segments[i+1].begin.Number)
		}
	}
	return gone
}

// markDamaged records single events that were found damaged while being served. They are offered as lost
// from now on, so that consumers count them and move on. The record is in memory only, and is
// rebuilt after a restart.
func (l *Log) markDamaged(of model.EventSource, found []uint64) {
	l.log.Error("events are damaged, and lost to the nodes that copy them", "of", of.Origin, "first", found[0], "count", len(found), "remedy", "check the disk")
	var gone []span
	for _, number := range found {
		gone = append(gone, span{number, number})
	}
	if of.Origin == l.node {
		l.mu.Lock()
		l.damaged = l.damaged.with(union(gone))
		l.mu.Unlock()
	}
	l.covering.Lock()
	defer l.covering.Unlock()
	l.written++
	l.lostAt = l.written
	if c := l.covered[of]; c != nil {
		c.damaged = c.damaged.with(union(gone))
		c.changed = l.written
	}
}

// markUnreadable notes other nodes' numbers in unreadable segments, so that they are offered as
// lost and not mistaken for filtered events. The caller holds writing.
func (l *Log) markUnreadable() {
	gone := l.unreadableCopies(len(l.segments))
	l.covering.Lock()
	defer l.covering.Unlock()
	for source, c := range l.covered {
		if c.unreadable = gone[source]; len(c.unreadable) > 0 {
			l.written++
			c.damaged = c.damaged.with(c.unreadable)
			c.changed = l.written
		}
	}
	if slices.ContainsFunc(l.segments, func(s *segment) bool { return s.unreadable }) {
		l.written++ // this node's own offers have changed too
		l.lostAt = l.written
	}
}

// unreadableCopies returns other nodes' numbers in the unreadable ones among the n oldest segments.
// The caller holds writing.
func (l *Log) unreadableCopies(n int) map[model.EventSource]numberSet {
	var lost []int
	for i, s := range l.segments[:n] {
		if s.unreadable && l.lossAt(i).copies {
			lost = append(lost, i)
		}
	}
	if len(lost) == 0 {
		return nil
	}
	gone := map[model.EventSource]numberSet{}
	runs := l.placedRuns()
	for source, c := range l.covered {
		here := c.arrived()
		gone[source] = here.without(here.without(l.unreadableBetween(runs[source], lost)))
	}
	return gone
}

// arrived returns the numbers that have arrived, with or without an event, and were not dropped.
func (c *coverage) arrived() numberSet {
	return c.from(model.SeverityCritical).with(c.anyChosen()).without(c.known[numbersDropped])
}

// coverDropped marks numbers as dropped within a transaction.
func (w *segmentWriter) coverDropped(gone map[model.EventSource]numberSet) error {
	for source, lost := range gone {
		for _, s := range lost {
			if err := w.cover(source, numbersDropped, s.first, s.last); err != nil {
				return err
			}
		}
	}
	return nil
}

// placedRun is a run's numbers and the index of its segment.
type placedRun struct {
	first, last uint64
	at          int
}

func (l *Log) placedRuns() map[model.EventSource][]placedRun {
	runs := map[model.EventSource][]placedRun{}
	for at, s := range l.segments {
		for r := range s.runs.all() {
			runs[r.source()] = append(runs[r.source()], placedRun{r.first, r.last, at})
		}
	}
	return runs
}

// unreadableBetween returns the gaps between a source's runs that span a segment with one of the
// lost indexes, whose events must have been among them. Other gaps were filtered on arrival.
func (l *Log) unreadableBetween(runs []placedRun, lost []int) (gone numberSet) {
	slices.SortFunc(runs, func(a, b placedRun) int { return cmp.Compare(a.first, b.first) })
	before := placedRun{at: -1}
	for _, r := range append(runs, placedRun{math.MaxInt64, math.MaxInt64, len(l.segments)}) {
		from, to := max(min(before.at, r.at), 0), max(before.at, r.at)
		if r.first > before.last+1 && slices.ContainsFunc(lost, func(at int) bool { return from <= at && at < to }) {
			gone = append(gone, span{before.last + 1, r.first - 1})
		}
		if r.last > before.last {
			before = r
		}
	}
	return gone
}
