package eventlog

import (
	"context"
	"os"
	"path/filepath"

	"banyan/internal/sys/atomicfile"
	"banyan/store/internal/extent"
)

func (l *Log) extentName() string { return extent.FileName(l.dir) }

// openExtent starts to keep the extent. The log also works without one, as it must on a full disk.
func (l *Log) openExtent() error {
	if l.replica {
		return l.removeExtent()
	}
	file, err := extent.Open(l.extentName())
	if err != nil {
		return l.abandonExtent(err)
	}
	l.extent = file
	return l.abandonExtent(l.putExtent(l.keptAfter))
}

// putExtent writes the extent of what is committed. The caller holds writing.
func (l *Log) putExtent(after extent.Counters) error {
	if l.extent == nil {
		return nil
	}
	w := l.active
	return l.extent.Put(&extent.Extent{Writer: l.epoch, Ordinal: w.ordinal, After: after, Now: w.now, Own: w.own, Epochs: w.epochs})
}

// noteEnd stores the log's end after a commit. If that fails, the stored end is too early or torn,
// which is harmless.
func (l *Log) noteEnd() { _ = l.putExtent(l.keptAfter) }

// noteBeginning durably stores the log's new beginning before retention removes a file, which would
// otherwise look like a loss.
func (l *Log) noteBeginning(after extent.Counters) error {
	err := l.putExtent(after)
	if err == nil && l.extent != nil {
		err = l.extent.Sync()
	}
	return l.abandonExtent(err)
}

// abandonExtent logs the reason and removes the extent, unless reason is nil.
func (l *Log) abandonExtent(reason error) error {
	if reason == nil {
		return nil
	}
	l.log.Warn("the loss of the oldest or newest event file will not be noticed until the node is restarted", "file", l.extentName(), "error", reason)
	return l.removeExtent()
}

func (l *Log) removeExtent() error {
	l.closeExtent()
	if isGone(l.extentName()) {
		return nil
	}
	if err := os.Remove(l.extentName()); err != nil {
		return err
	}
	return atomicfile.SyncDir(filepath.Dir(l.dir))
}

func (l *Log) closeExtent() {
	if l.extent != nil {
		_ = l.extent.Close() // what had to be durable was fsynced
		l.extent = nil
	}
}

// beginAfter begins the segment that follows the newest one on disk. If newer ones are lost, it
// leaves their names, keys and numbers unused, so that the files can be put back.
func (l *Log) beginAfter(ctx context.Context, ordinal uint64, old *segmentWriter, x *extent.Extent) (*segmentWriter, error) {
	if x.Beyond(ordinal, old.now) {
		ordinal = max(ordinal, x.Ordinal)
		if x.Now.Key > old.now.Key {
			old.now = x.Now
			old.own = x.Own
			old.epochs = x.Epochs
		}
	}
	w, err := l.begin(ctx, ordinal+1, old)
	if err == nil {
		w.newCounts = nil // openCounted loads them
	}
	return w, err
}
