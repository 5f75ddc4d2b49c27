package eventlog

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"banyan/internal/backoff"
	"banyan/internal/sys/atomicfile"
	"banyan/model"
	"banyan/store/internal/sqlite"
)

const (
	// Retention drops whole files. So a merged one spans at most a tenth of the age limit, and has
	// at most a quarter of the size of a segment.
	maxMergedBytes = 8 << 20
	maxMergedSpan  = 30 * 24 * time.Hour
	// mergedAtOnce is the minimum size of a group that later files could still join. Merging each new
	// file would rewrite the same events over and over.
	mergedAtOnce = 8
	// mergeAttempts is how many times a merge tries, 10 ms apart, to find a moment without readers.
	mergeAttempts = 200
)

var errMergeLater = errors.New("the segments cannot be replaced now")

// Merge joins adjacent small compacted files, such as each backup leaves. It may run concurrently
// with all other methods, and yields to compaction and to readers. An error loses no events.
func (l *Log) Merge(ctx context.Context, keep Retention) error {
	return l.inBackground(ctx, func() error {
		for group := l.nextToMerge(keep); group != nil && l.nextToCompact() == nil; group = l.nextToMerge(keep) {
			switch err := l.merge(ctx, group, nil); {
			case errors.Is(err, errMergeLater), err != nil && l.indexOfGroup(group) < 0: // retention came first
				return nil
			case isUnreadable(err):
				for _, s := range group {
					s.unmergeable = true
				}
				return err
			case err != nil:
				return err
			}
		}
		return nil
	})
}

// nextToMerge returns the oldest segments that are due to become one, or nil.
func (l *Log) nextToMerge(keep Retention) []*segment {
	maxBytes, _ := l.limits(keep)
	maxBytes, maxSpan := min(maxBytes/4, maxMergedBytes), maxMergedSpan
	if keep.Age > 0 {
		maxSpan = min(maxSpan, keep.Age/10)
	}

	var group []*segment
	var bytes int64
	for _, s := range l.segmentList() {
		if s.blocks.Load() == nil && !s.unreadable && !s.damaged.Load() {
			break // it may join once it is compacted
		}
		size := s.length.size(s.file)
		small := s.mergeable() && size <= maxBytes/2
		if small && bytes+size <= maxBytes && s.continues(group, maxSpan) {
			group = append(group, s)
			bytes = bytes + size
			continue
		}

		if len(group) > 1 {
			return group
		}
		group, bytes = nil, 0
		if small {
			group, bytes = []*segment{s}, size
		}
	}
	if len(group) < mergedAtOnce {
		return nil
	}
	return group
}

// mergeable leaves out damaged segments, and those during which the clock was set back: a segment
// can note only one range of such keys.
func (s *segment) mergeable() bool {
	intact := s.blocks.Load() != nil && !s.partlyDamaged() && !s.unmergeable
	return intact && s.late.displaced.first == 0
}

// continues reports whether a segment begins where a group ends, and ends soon enough after the
// group's first event.
func (s *segment) continues(group []*segment, within time.Duration) bool {
	if len(group) == 0 {
		return false
	}
	first, _ := group[0].span()
	_, reached := group[len(group)-1].span()
	_, end := s.span()
	return s.begin.Key == reached-1 && end.Time()-first.Time() <= model.Time(within)
}

// indexOfGroup returns the index of a group among the segments, or -1 if one of its segments is gone.
func (l *Log) indexOfGroup(group []*segment) int {
	all := l.segmentList()
	at := slices.Index(all, group[0])
	if at < 0 || !slices.Equal(all[at:min(at+len(group), len(all))], group) {
		return -1
	}
	return at
}

// merge replaces the newest file of a group by one that has all its events, and then removes the
// others. After a crash in between, the next start removes them. It blanks the erased events, if given.
func (l *Log) merge(ctx context.Context, group []*segment, erased *erasures) (err error) {
	file := filepath.Join(l.dir, compactingFile)
	newest := group[len(group)-1]
	l.compacting.Store(true)
	defer l.compacting.Store(false)
	defer func() { err = errors.Join(err, removeIfThere(file)) }()

	blocks, err := l.writeCompacted(ctx, &mergedRows{group: group, erased: erased}, file)
	if err != nil {
		return err
	}
	merged := newSegment(newest.ordinal, newest.file)
	merged.db = sqlite.OpenCopy(file)
	merged.firstOrdinal = group[0].firstOrdinal
	merged.erased = erased
	merged.blocks.Store(blocks)
	merged.length.freeze(file)
	if err := errors.Join(merged.loadSealed(ctx), merged.close(), l.cfg.Fault("events merge replace")); err != nil {
		return err
	}

	for range mergeAttempts {
		if err = l.swap(group, merged, file); !errors.Is(err, errMergeLater) || !backoff.Sleep(ctx, 10*time.Millisecond) {
			break
		}
	}
	if err != nil {
		return err
	}
	for _, s := range group {
		_ = s.close() // it was only read
	}
	return l.removeMerged(group[:len(group)-1])
}

// swap puts a merged segment in the place of its group. A reader would mistake the closed segments
// for dropped ones, and miss their events. So swap returns errMergeLater while there are readers,
// rather than blocking them.
func (l *Log) swap(group []*segment, merged *segment, file string) error {
	l.writing.Lock()
	defer l.writing.Unlock()
	if !l.dropping.TryLock() {
		return errMergeLater
	}
	defer l.dropping.Unlock()
	if !l.reading.TryLock() {
		return errMergeLater
	}
	defer l.reading.Unlock()

	at := l.indexOfGroup(group)
	if at < 0 {
		return errSegmentGone
	}
	if err := os.Rename(file, merged.file); err != nil {
		return err
	}
	merged.db = sqlite.OpenCopy(merged.file)
	l.mu.Lock()
	l.segments = slices.Concat(l.segments[:at], []*segment{merged}, l.segments[at+len(group):])
	l.mu.Unlock()

	l.covering.Lock()
	defer l.covering.Unlock()
	for _, all := range l.counted {
		for i := range all.stored {
			if c := &all.stored[i]; c.segment >= merged.firstOrdinal && c.segment < merged.ordinal {
				c.segment = merged.ordinal
			}
		}
	}
	return nil
}

// removeMerged removes the files of closed segments, once the file that has their events is durable.
func (l *Log) removeMerged(old []*segment) error {
	if err := l.cfg.Fault("events merge finish"); err != nil {
		return err
	}
	if err := atomicfile.SyncDir(l.dir); err != nil {
		return err
	}
	for _, s := range old {
		if err := l.removeFile(s.ordinal); err != nil {
			return err
		}
	}
	return nil
}

// finishMerge completes an interrupted merge at start-up, by removing the segments whose events the
// merged one contains. Both their ordinals and their keys must agree, so that one damaged value
// deletes nothing.
func (l *Log) finishMerge(merged *segment) error {
	var old []*segment
	l.segments = slices.DeleteFunc(l.segments, func(s *segment) bool {
		contained := !s.unreadable && s.ordinal >= merged.firstOrdinal && s.begin.Key >= merged.begin.Key
		if contained {
			_ = s.close() // it was only read
			old = append(old, s)
		}
		return contained
	})
	if len(old) == 0 {
		return nil
	}
	return l.removeMerged(old)
}
