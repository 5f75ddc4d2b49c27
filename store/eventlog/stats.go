package eventlog

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"

	"banyan/model"
)

// Bytes returns the log's size on disk.
func (l *Log) Bytes() int64 {
	l.mu.RLock()
	defer l.mu.RUnlock()
	var sum int64
	for _, s := range l.segments {
		if !s.missing {
			sum += s.length.size(s.file)
		}
	}
	if l.compacting.Load() {
		sum += sizeOf(filepath.Join(l.dir, compactingFile))
	}
	return sum
}

// fileLength is a file's size including its WAL. All sizes are needed after each write, so those of
// files that no longer change are cached.
type fileLength struct{ last atomic.Int64 }

func (f *fileLength) size(file string) int64 {
	if last := f.last.Load(); last > 0 {
		return last
	}
	return sizeOf(file) + sizeOf(file+"-wal")
}

// freeze caches the size of a file that no longer changes, unless a reader still keeps its WAL
// alive.
func (f *fileLength) freeze(file string) {
	if sizeOf(file+"-wal") == 0 {
		f.last.Store(sizeOf(file))
	}
}

// sizeOf returns a file's size, or 0 if it does not exist.
func sizeOf(file string) int64 {
	info, err := os.Stat(file)
	if err != nil {
		return 0
	}
	return info.Size()
}

// Stats describes a log: how many events it has numbered and dropped, by severity, and its
// size.
type Stats struct {
	Numbered, Dropped model.SeverityCounts
	Segments          int
	Bytes             int64
	// Compacted is how many events are in compacted segments, and CompactedBytes the size of those.
	Compacted, CompactedBytes int64
	// Backlog is the size of the sealed segments that await compaction.
	Backlog        int64
	Oldest, Newest model.EventKey // 0 if the log is empty
}

// Stats returns the log's statistics.
func (l *Log) Stats(ctx context.Context) (Stats, error) {
	l.mu.RLock()
	segments := l.segments
	l.mu.RUnlock()
	stats := Stats{Segments: len(segments), Bytes: l.Bytes(), Newest: l.Last()}
	if len(segments) == 0 {
		return stats, nil
	}
	stats.Dropped = segments[0].begin.Counts
	for i, s := range segments {
		if s.unreadable {
			for severity, n := range segments[i+1].begin.Counts {
				stats.Dropped[severity] += n - s.begin.Counts[severity]
			}
			continue
		}
		if s.blocks.Load() != nil && i+1 < len(segments) {
			stats.Compacted += int64(segments[i+1].begin.Counts.Sum() - s.begin.Counts.Sum())
			stats.CompactedBytes += s.length.size(s.file)
		} else if s.awaitsCompaction() {
			stats.Backlog += s.length.size(s.file)
		}
		s.mu.RLock()
		if stats.Oldest == 0 {
			stats.Oldest, _ = s.runs.bounds()
		}
		s.mu.RUnlock()
	}

	newest := segments[len(segments)-1]
	newest.mu.RLock()
	defer newest.mu.RUnlock()
	if newest.db == nil {
		return stats, errSegmentGone
	}
	now, err := readCounters(ctx, newest.db, 1)
	if err != nil {
		return stats, fmt.Errorf("reading the counters of the event log: %w", err)
	}
	stats.Numbered = now.Counts
	return stats, nil
}
