package eventlog

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"time"

	"banyan/internal/sys/atomicfile"
	"banyan/model"
	"banyan/store"
	"banyan/store/internal/extent"
)

func (l *Log) extentName() string { return extent.FileName(l.dir) }

// copyExtentEvery is how often the log's end is copied to node.db. A new file or beginning is copied at once.
const copyExtentEvery = 10 * time.Minute

// readExtent returns the stored extent, or else its copy in node.db, or nil. A copy that came with a
// backup is about other files.
func (l *Log) readExtent(ctx context.Context) (*extent.Extent, error) {
	epochs := l.store.RevisionChain()
	if x := extent.Read(l.extentName(), epochs); x != nil || l.replica {
		return x, nil
	}
	raw, err := l.store.KeptExtent(ctx, l.cfg.Log)
	x := extent.Decode(raw, epochs[:len(epochs)-1])
	if x == nil || slices.ContainsFunc(l.store.Restores(), func(r store.Restore) bool { return r.After.Ordinal >= x.Writer.Ordinal }) {
		return nil, err
	}
	return x, nil
}

// copyExtent stores the extent in node.db if that is due. The caller holds writing.
func (l *Log) copyExtent(after extent.Counters, closing bool) error {
	if l.replica || l.byEntries {
		return nil
	}
	was, w := &l.copied, l.active
	endIsDue := was.Now != w.now && (closing || time.Since(l.copiedAt) >= copyExtentEvery)
	if was.Ordinal == w.ordinal && was.After == after && !endIsDue {
		return nil
	}

	x := l.extentFrom(after)
	kept, err := l.store.KeepExtent(l.cfg.Log, x.Encode())
	if kept {
		l.copied, l.copiedAt = *x, time.Now()
	}
	return err
}

func (l *Log) extentFrom(after extent.Counters) *extent.Extent {
	w := l.active
	return &extent.Extent{Writer: l.epoch, Ordinal: w.ordinal, After: after, Now: w.now, Own: w.own, Epochs: w.epochs}
}

// openExtent starts to keep the extent. The log also works without one, as it must on a full disk.
func (l *Log) openExtent() error {
	if l.replica {
		return l.removeExtent()
	}
	if err := l.copyExtent(l.keptAfter, false); err != nil {
		return err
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
	return l.extent.Put(l.extentFrom(after))
}

// noteEnd stores the log's end after a commit. If that fails, the stored end is too early or torn,
// which is harmless.
func (l *Log) noteEnd() { _ = l.putExtent(l.keptAfter) }

// noteBeginning durably stores the log's new beginning before retention removes a file, which would
// otherwise look like a loss.
func (l *Log) noteBeginning(after extent.Counters) error {
	if err := l.copyExtent(after, false); err != nil {
		return err
	}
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
	l.log.Warn("the loss of the latest events may not be noticed until the node is restarted", "file", l.extentName(), "error", reason)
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

// openEndMark names the mark with the key at which the newest file was last lost, and the time when that
// was noticed. After a power cut, the extent does not know that file's last events.
const openEndMark = "open end"

// beginAfter begins the segment that follows the newest one on disk. If newer ones are lost, it
// leaves their names, keys and numbers unused, so that the files can be put back.
func (l *Log) beginAfter(ctx context.Context, ordinal uint64, old *segmentWriter, x *extent.Extent) (*segmentWriter, error) {
	if x.Beyond(ordinal, old.now) {
		ordinal = max(ordinal, x.Ordinal)
		if x.Now.Key > old.now.Key {
			old.now = x.Now
			old.own = x.Own
			old.epochs = x.Epochs
			old.marks[openEndMark] = extent.AppendFixed(nil, uint64(x.Now.Key), uint64(model.TimeOf(time.Now())))
		}
	}
	w, err := l.begin(ctx, ordinal+1, old)
	if err == nil {
		w.newCounts = nil // openCounted loads them
	}
	return w, err
}
