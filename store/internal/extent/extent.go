// Package extent is the file that says where an event log begins and ends. The event log writes it,
// and the store renews it at each start, before any log is open. It does not read segments.
package extent

import (
	"encoding/binary"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"

	"banyan/model"
	"banyan/store/internal/sqlite"
)

// Counters holds the highest key and number so far, and the event counts by severity.
type Counters struct {
	Key    model.EventKey
	Number uint64
	Counts model.SeverityCounts
}

// Extent says where a single node's log begins and ends. It is stored beside the log's directory,
// because the remaining segments cannot show that the oldest or the newest one is gone.
//
// The end is written after each commit, without an fsync, so it is never ahead of the segments. The
// beginning is fsynced before retention removes a file. If it is missing or torn, a less recent
// copy in node.db is used. A cluster member needs none: it stores the beginning with its
// entries, and its Raft log has the end.
type Extent struct {
	Writer     model.Epoch // epoch of the process that wrote the extent
	Ordinal    uint64      // ordinal of the active segment
	After, Now Counters    // counters at the log's beginning and at its end
	Own        model.SeverityCounts
	Epochs     model.Chain
	epochsSum  uint32

	// Current is false if the node has since been started without renewing the extent. That may have
	// been an older version, which drops segments without updating it.
	Current bool
}

// File holds a checksum, the fixed fields of an extent, and then its epochs, which are
// written only when they change.
type File struct {
	*os.File
	epochs    int // how many are in the file; -1 before the first write
	epochsSum uint32
}

// FixedBytes is the size of the checksum and the fixed fields.
var FixedBytes = len(new(Extent).fixed(0))

// AppendFixed appends each value as eight bytes.
func AppendFixed(raw []byte, values ...uint64) []byte {
	for _, value := range values {
		raw = binary.BigEndian.AppendUint64(raw, value)
	}
	return raw
}

// AppendCounters appends counters as AppendFixed does.
func AppendCounters(raw []byte, t *Counters) []byte {
	return AppendFixed(AppendFixed(raw, uint64(t.Key), t.Number), t.Counts[:]...)
}

// FixedReader reads what AppendFixed wrote. The caller has checked the length.
type FixedReader []byte

// Next reads one value.
func (r *FixedReader) Next() uint64 {
	value := binary.BigEndian.Uint64(*r)
	*r = (*r)[8:]
	return value
}

func (r *FixedReader) counts() (counts model.SeverityCounts) {
	for i := range counts {
		counts[i] = r.Next()
	}
	return counts
}

// Counters reads what AppendCounters wrote.
func (r *FixedReader) Counters() Counters {
	return Counters{model.EventKey(r.Next()), r.Next(), r.counts()}
}

func (r *FixedReader) epoch() model.Epoch { return model.Epoch{Ordinal: r.Next(), Random: r.Next()} }

func (x *Extent) fixed(epochsSum uint32) []byte {
	raw := AppendFixed(make([]byte, 4, 256), x.Writer.Ordinal, x.Writer.Random, x.Ordinal)
	raw = AppendFixed(AppendCounters(AppendCounters(raw, &x.After), &x.Now), x.Own[:]...)
	binary.BigEndian.PutUint32(raw, crc32.Update(epochsSum, sqlite.Castagnoli, raw[4:]))
	return raw
}

// Read returns a stored extent, or nil if there is none that was written in one of the given
// epochs.
func Read(file string, epochs model.Chain) *Extent {
	raw, err := os.ReadFile(file)
	if err != nil {
		return nil
	}
	return Decode(raw, epochs)
}

// Decode is Read for what Encode has returned.
func Decode(raw []byte, epochs model.Chain) *Extent {
	const epochBytes = 24
	if len(raw) < FixedBytes || (len(raw)-FixedBytes)%epochBytes != 0 {
		return nil
	}
	sum := crc32.Checksum(raw[FixedBytes:], sqlite.Castagnoli)
	if binary.BigEndian.Uint32(raw) != crc32.Update(sum, sqlite.Castagnoli, raw[4:FixedBytes]) {
		return nil
	}
	r := FixedReader(raw[4:])
	x := &Extent{Writer: r.epoch(), Ordinal: r.Next(), After: r.Counters(), Now: r.Counters(), Own: r.counts(), epochsSum: sum}
	for len(r) > 0 {
		x.Epochs = append(x.Epochs, model.Begin{Epoch: r.epoch(), First: r.Next()})
	}
	at := slices.IndexFunc(epochs, func(b model.Begin) bool { return b.Epoch == x.Writer })
	if at < 0 {
		return nil
	}
	x.Current = at == len(epochs)-1
	return x
}

// Beyond reports whether the extent ends after a segment, which means that newer files are lost.
func (x *Extent) Beyond(ordinal uint64, now Counters) bool {
	return x != nil && (x.Ordinal > ordinal || x.Now.Key > now.Key)
}

// LogDir returns the directory of one of a node's event logs.
func LogDir(nodeDir string, of model.Log) string { return filepath.Join(nodeDir, of.String()+"s") }

// FileName returns the name of the extent of the log in a directory.
func FileName(logDir string) string { return logDir + ".extent" }

// Renew marks the previous epoch's extents as written in the last of epochs, since the start may
// fail before it opens the logs. An extent that cannot be renewed is no longer current.
func Renew(nodeDir string, epochs model.Chain) {
	for of := range model.Logs {
		name := FileName(LogDir(nodeDir, of))
		x := Read(name, epochs[:len(epochs)-1])
		if x == nil || !x.Current {
			continue
		}
		if file, err := os.OpenFile(name, os.O_WRONLY, 0); err == nil {
			x.Writer = epochs.Last().Epoch
			_, _ = file.WriteAt(x.fixed(x.epochsSum), 0)
			_ = file.Close()
		}
	}
}

// Open opens an extent for writing, and creates it if needed.
func Open(name string) (*File, error) {
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	return &File{File: file, epochs: -1}, nil
}

// Encode returns the stored form of an extent.
func (x *Extent) Encode() []byte {
	var epochs []byte
	for _, b := range x.Epochs {
		epochs = AppendFixed(epochs, b.Epoch.Ordinal, b.Epoch.Random, b.First)
	}
	return append(x.fixed(crc32.Checksum(epochs, sqlite.Castagnoli)), epochs...)
}

// Put writes an extent, without an fsync.
func (f *File) Put(x *Extent) error {
	if f.epochs == len(x.Epochs) {
		_, err := f.WriteAt(x.fixed(f.epochsSum), 0)
		return err
	}
	raw := x.Encode()
	f.epochs = -1
	f.epochsSum = crc32.Checksum(raw[FixedBytes:], sqlite.Castagnoli)
	n, err := f.WriteAt(raw, 0)
	if err == nil {
		f.epochs = len(x.Epochs)
		err = f.Truncate(int64(n))
	}
	return err
}
