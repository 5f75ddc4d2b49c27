package store

import (
	"context"
	"encoding/binary"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"

	"banyan/durable"
	"banyan/model"
)

// extent says where a single node's log begins and ends. It is stored beside the log's directory,
// because the remaining segments cannot show that the oldest or the newest one is gone.
//
// The end is written after each commit, without an fsync, so it is never ahead of the segments. The
// beginning is fsynced before retention removes a file. An extent that is missing or torn is
// ignored, and backups have none. A cluster member needs none: it stores the beginning with its
// entries, and its Raft log has the end.
type extent struct {
	writer     model.Epoch     // epoch of the process that wrote the extent
	ordinal    uint64          // ordinal of the active segment
	after, now segmentCounters // counters at the log's beginning and at its end
	own        model.SeverityCounts
	epochs     model.Chain
	epochsSum  uint32

	// current is false if the node has since been started without renewing the extent. That may have
	// been an older version, which drops segments without updating it.
	current bool
}

// extentFile holds a checksum, the fixed fields of an extent, and then its epochs, which are
// written only when they change.
type extentFile struct {
	file      *os.File
	epochs    int // how many are in the file; -1 before the first write
	epochsSum uint32
}

// extentBytes is the size of the checksum and the fixed fields.
var extentBytes = len(new(extent).fixed(0))

const extentSuffix = ".extent"

func (l *EventLog) extentName() string { return l.dir + extentSuffix }

func appendFixed(raw []byte, values ...uint64) []byte {
	for _, value := range values {
		raw = binary.BigEndian.AppendUint64(raw, value)
	}
	return raw
}

func appendCounters(raw []byte, t *segmentCounters) []byte {
	return appendFixed(appendFixed(raw, uint64(t.key), t.number), t.counts[:]...)
}

// fixedReader reads what appendFixed wrote. The caller has checked the length.
type fixedReader []byte

func (r *fixedReader) next() uint64 {
	value := binary.BigEndian.Uint64(*r)
	*r = (*r)[8:]
	return value
}

func (r *fixedReader) counts() (counts model.SeverityCounts) {
	for i := range counts {
		counts[i] = r.next()
	}
	return counts
}

func (r *fixedReader) counters() segmentCounters {
	return segmentCounters{model.EventKey(r.next()), r.next(), r.counts()}
}

func (r *fixedReader) epoch() model.Epoch { return model.Epoch{Ordinal: r.next(), Random: r.next()} }

func (x *extent) fixed(epochsSum uint32) []byte {
	raw := appendFixed(make([]byte, 4, 256), x.writer.Ordinal, x.writer.Random, x.ordinal)
	raw = appendFixed(appendCounters(appendCounters(raw, &x.after), &x.now), x.own[:]...)
	binary.BigEndian.PutUint32(raw, crc32.Update(epochsSum, castagnoli, raw[4:]))
	return raw
}

// readExtent returns a stored extent, or nil if there is none that was written in one of the given
// epochs.
func readExtent(file string, epochs model.Chain) *extent {
	const epochBytes = 24
	raw, err := os.ReadFile(file)
	if err != nil || len(raw) < extentBytes || (len(raw)-extentBytes)%epochBytes != 0 {
		return nil
	}
	sum := crc32.Checksum(raw[extentBytes:], castagnoli)
	if binary.BigEndian.Uint32(raw) != crc32.Update(sum, castagnoli, raw[4:extentBytes]) {
		return nil
	}
	r := fixedReader(raw[4:])
	x := &extent{writer: r.epoch(), ordinal: r.next(), after: r.counters(), now: r.counters(), own: r.counts(), epochsSum: sum}
	for len(r) > 0 {
		x.epochs = append(x.epochs, model.Begin{Epoch: r.epoch(), First: r.next()})
	}
	at := slices.IndexFunc(epochs, func(b model.Begin) bool { return b.Epoch == x.writer })
	if at < 0 {
		return nil
	}
	x.current = at == len(epochs)-1
	return x
}

// renewExtents marks the previous epoch's extents as written in this one, since the start may fail
// before it opens the logs. An extent that cannot be renewed is no longer current.
func (s *Store) renewExtents() {
	epochs := s.RevisionChain()
	for of := range model.Logs {
		name := s.eventsDir(of) + extentSuffix
		x := readExtent(name, epochs[:len(epochs)-1])
		if x == nil || !x.current {
			continue
		}
		if file, err := os.OpenFile(name, os.O_WRONLY, 0); err == nil {
			x.writer = s.Epoch()
			_, _ = file.WriteAt(x.fixed(x.epochsSum), 0)
			_ = file.Close()
		}
	}
}

// openExtent starts to keep the extent. The log also works without one, as it must on a full disk.
func (l *EventLog) openExtent() error {
	if l.replica {
		return l.removeExtent()
	}
	file, err := os.OpenFile(l.extentName(), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return l.abandonExtent(err)
	}
	l.extent = &extentFile{file: file, epochs: -1}
	return l.abandonExtent(l.putExtent(l.keptAfter))
}

// putExtent writes the extent of what is committed. The caller holds writing.
func (l *EventLog) putExtent(after segmentCounters) error {
	f, w := l.extent, l.active
	if f == nil {
		return nil
	}
	x := extent{writer: l.epoch, ordinal: w.ordinal, after: after, now: w.now, own: w.own}
	if f.epochs == len(w.epochs) {
		_, err := f.file.WriteAt(x.fixed(f.epochsSum), 0)
		return err
	}
	var epochs []byte
	for _, b := range w.epochs {
		epochs = appendFixed(epochs, b.Epoch.Ordinal, b.Epoch.Random, b.First)
	}
	f.epochs = -1
	f.epochsSum = crc32.Checksum(epochs, castagnoli)
	n, err := f.file.WriteAt(append(x.fixed(f.epochsSum), epochs...), 0)
	if err == nil {
		f.epochs = len(w.epochs)
		err = f.file.Truncate(int64(n))
	}
	return err
}

// noteEnd stores the log's end after a commit. If that fails, the stored end is too early or torn,
// which is harmless.
func (l *EventLog) noteEnd() { _ = l.putExtent(l.keptAfter) }

// noteBeginning durably stores the log's new beginning before retention removes a file, which would
// otherwise look like a loss.
func (l *EventLog) noteBeginning(after segmentCounters) error {
	err := l.putExtent(after)
	if err == nil && l.extent != nil {
		err = l.extent.file.Sync()
	}
	return l.abandonExtent(err)
}

// abandonExtent logs the reason and removes the extent, unless reason is nil.
func (l *EventLog) abandonExtent(reason error) error {
	if reason == nil {
		return nil
	}
	l.log.Warn("the loss of the oldest or newest event file will not be noticed until the node is restarted", "file", l.extentName(), "error", reason)
	return l.removeExtent()
}

func (l *EventLog) removeExtent() error {
	l.closeExtent()
	if isGone(l.extentName()) {
		return nil
	}
	if err := os.Remove(l.extentName()); err != nil {
		return err
	}
	return durable.SyncDir(filepath.Dir(l.dir))
}

func (l *EventLog) closeExtent() {
	if l.extent != nil {
		_ = l.extent.file.Close() // what had to be durable was fsynced
		l.extent = nil
	}
}

// beyond reports whether the extent ends after a segment, which means that newer files are lost.
func (x *extent) beyond(ordinal uint64, now segmentCounters) bool {
	return x != nil && (x.ordinal > ordinal || x.now.key > now.key)
}

// beginAfter begins the segment that follows the newest one on disk. If newer ones are lost, it
// leaves their names, keys and numbers unused, so that the files can be put back.
func (l *EventLog) beginAfter(ctx context.Context, ordinal uint64, old *segmentWriter, x *extent) (*segmentWriter, error) {
	if x.beyond(ordinal, old.now) {
		ordinal = max(ordinal, x.ordinal)
		if x.now.key > old.now.key {
			old.now = x.now
			old.own = x.own
			old.epochs = x.epochs
		}
	}
	w, err := l.begin(ctx, ordinal+1, old)
	if err == nil {
		w.newCounts = nil // openCounted loads them
	}
	return w, err
}
