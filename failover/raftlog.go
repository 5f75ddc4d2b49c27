package failover

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"runtime"
	"sync"

	"banyan/model"
	"banyan/store"

	"github.com/hashicorp/raft"
)

// raftLog adapts a store.RaftLog to the Raft library. Any failure of the file stops the member.
type raftLog struct {
	file *store.RaftLog
	fail func(error)
	disk *diskWatch // may be nil

	erasing sync.Mutex // held while the value of eraseKey is changed
}

var (
	_ raft.LogStore          = (*raftLog)(nil)
	_ raft.MonotonicLogStore = (*raftLog)(nil)
	_ raft.StableStore       = (*raftLog)(nil)
)

func openRaftLog(ctx context.Context, name string, fail func(error)) (*raftLog, error) {
	file, err := store.OpenRaftLog(ctx, name)
	if err != nil {
		return nil, err
	}
	return &raftLog{file: file, fail: fail}, nil
}

// failOn stops the member if err is not nil, and returns err.
func (l *raftLog) failOn(err error) error {
	if err != nil {
		l.fail(err)
	}
	return err
}

// IsMonotonic makes the library clear the log after a snapshot, rather than leave a gap.
func (*raftLog) IsMonotonic() bool { return true }

// FirstIndex implements raft.LogStore.
func (l *raftLog) FirstIndex() (uint64, error) {
	first, _, err := l.file.Bounds()
	return first, l.failOn(err)
}

// LastIndex implements raft.LogStore.
func (l *raftLog) LastIndex() (uint64, error) {
	_, last, err := l.file.Bounds()
	return last, l.failOn(err)
}

// GetLog implements raft.LogStore.
func (l *raftLog) GetLog(index uint64, into *raft.Log) error {
	e, found, err := l.file.Entry(index)
	if err != nil {
		return l.failOn(err)
	}
	if !found {
		return raft.ErrLogNotFound
	}
	*into = raft.Log{Index: e.Index, Term: e.Term, Type: raft.LogType(e.Type), Data: e.Data, AppendedAt: e.Time.Std()}
	return nil
}

// StoreLog implements raft.LogStore.
func (l *raftLog) StoreLog(log *raft.Log) error { return l.StoreLogs([]*raft.Log{log}) }

// StoreLogs implements raft.LogStore.
func (l *raftLog) StoreLogs(logs []*raft.Log) error {
	entries := make([]store.RaftEntry, len(logs))
	for i, log := range logs {
		entries[i] = store.RaftEntry{Index: log.Index, Term: log.Term, Type: uint8(log.Type), Time: model.TimeOf(log.AppendedAt), Data: log.Data}
	}
	defer l.disk.write()()
	return l.failOn(l.file.Append(entries))
}

// DeleteRange implements raft.LogStore.
func (l *raftLog) DeleteRange(first, last uint64) error { return l.failOn(l.file.Delete(first, last)) }

// Set implements raft.StableStore. The library panics when it cannot store its term, so a failure
// ends the library's goroutine instead, and the member stops with an ordinary error.
func (l *raftLog) Set(key, value []byte) error {
	// The library stores the term that it has just read, on the goroutine that starts it.
	if have, err := l.file.Value(string(key)); err == nil && bytes.Equal(have, value) {
		return nil
	}
	if l.failOn(l.file.Put(string(key), value)) != nil {
		runtime.Goexit()
	}
	return nil
}

// Get implements raft.StableStore.
func (l *raftLog) Get(key []byte) ([]byte, error) {
	value, err := l.file.Value(string(key))
	return value, l.failOn(err)
}

// SetUint64 implements raft.StableStore. Zero is stored as no bytes, like a value that is missing.
func (l *raftLog) SetUint64(key []byte, value uint64) error {
	if value == 0 {
		return l.Set(key, nil)
	}
	return l.Set(key, binary.BigEndian.AppendUint64(nil, value))
}

// GetUint64 implements raft.StableStore.
func (l *raftLog) GetUint64(key []byte) (uint64, error) {
	value, err := l.Get(key)
	if err != nil || len(value) == 0 {
		return 0, err
	}
	if len(value) != 8 {
		return 0, model.Errorf(model.KindCorrupt, "%s in %s is damaged", key, logFile)
	}
	return binary.BigEndian.Uint64(value), nil
}

// Keys of named values.
const (
	snapshotKey = "snapshot"
	termKey     = "CurrentTerm" // the library's
	floorKey    = "applied"     // see checkFloor
)

// snapshot describes the newest snapshot. Its index is 0 if there is none.
func (l *raftLog) snapshot() (meta raft.SnapshotMeta, err error) {
	raw, err := l.file.Value(snapshotKey)
	if err == nil && raw != nil {
		err = json.Unmarshal(raw, &meta)
	}
	return meta, l.failOn(err)
}

func (l *raftLog) setSnapshot(meta *raft.SnapshotMeta) error {
	raw, err := json.Marshal(meta)
	if err != nil {
		return err
	}
	return l.failOn(l.file.Put(snapshotKey, raw))
}
