package store

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/binary"
	"errors"
	"io"
	"path/filepath"

	"banyan/internal/diskspace"
	"banyan/model"
)

// Each file that a cluster replicates stores the index of the last entry applied to it, in the
// transaction that applies it. Replaying the log after a crash is therefore harmless, and files
// that were copied at different moments still converge.

// Stamp identifies the replicated entry that was applied to a file last. The index alone does not:
// after a member was reverted to a disk snapshot, the cluster can give an index to a second entry.
type Stamp struct {
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"` // 0 if only the index is known
	Sum   uint32 `json:"sum"`  // checksum of the Raft entry's data
}

// putApplied keeps the index in a row of its own, which is the only one that older versions read.
func (s *session) putApplied(at Stamp) error {
	if at.Index == 0 {
		return nil
	}
	raw := binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, at.Index), at.Term), at.Sum)
	return s.exec("INSERT OR REPLACE INTO meta (key, value) VALUES ('applied', ?1), ('applied_entry', ?2)", raw[:8], raw)
}

func (s *session) loadApplied(at *Stamp) error {
	return s.query(func(rows *sql.Rows) error {
		var index, entry []byte
		if err := rows.Scan(&index, &entry); err != nil {
			return err
		}
		if len(index) != 8 {
			return model.Errorf(model.KindCorrupt, "the applied index has %d bytes", len(index))
		}
		*at = Stamp{Index: binary.BigEndian.Uint64(index)}
		if len(entry) == 20 && bytes.HasPrefix(entry, index) { // otherwise an older version has applied later entries
			at.Term = binary.BigEndian.Uint64(entry[8:])
			at.Sum = binary.BigEndian.Uint32(entry[16:])
		}
		return nil
	}, "SELECT value, (SELECT value FROM meta WHERE key = 'applied_entry') FROM meta WHERE key = 'applied'")
}

// SetStamp stores which replicated entry the transaction applies.
func (t *Transaction) SetStamp(at Stamp) error {
	return failure("writing", t.store.writer.putApplied(at))
}

// SetApplied is SetStamp for an entry of which only the index is known.
func (t *Transaction) SetApplied(index uint64) error { return t.SetStamp(Stamp{Index: index}) }

// Stamp returns the last replicated entry in node.db, or the zero Stamp.
func (s *Store) Stamp() (at Stamp, err error) {
	s.writing.Lock()
	defer s.writing.Unlock()
	err = s.writer.loadApplied(&at)
	return at, err
}

// Applied returns the index of Stamp.
func (s *Store) Applied() (index uint64, err error) {
	at, err := s.Stamp()
	return at.Index, err
}

// Directory returns the node's directory.
func (s *Store) Directory() string { return s.cfg.Dir }

// Stamp returns the last replicated entry in the log, or the zero Stamp.
func (l *EventLog) Stamp() Stamp {
	l.writing.Lock()
	defer l.writing.Unlock()
	return l.active.applied
}

// Applied returns the index of Stamp.
func (l *EventLog) Applied() uint64 { return l.Stamp().Index }

// Numbering returns the epochs in which the log was written, which must not be changed, and the
// number of the node's newest own event. It does not wait for a write.
func (l *EventLog) Numbering() (epochs model.Chain, last uint64) {
	last = l.numbered.Load()
	return *l.chain.Load(), last
}

// ApplyEntry is Write for a replicated entry, whose events are numbered in the given epoch.
func (l *EventLog) ApplyEntry(at Stamp, epoch model.Epoch, group []*Recording) ([]model.Position, error) {
	l.writing.Lock()
	defer l.writing.Unlock()
	if l.extent != nil { // the entries store how far retention has come
		if err := l.removeExtent(); err != nil {
			return nil, eventFailure("writing", err)
		}
	}
	l.epoch = epoch
	return l.write(group, at)
}

// Apply is ApplyEntry for an entry of which only the index is known.
func (l *EventLog) Apply(index uint64, epoch model.Epoch, group []*Recording) ([]model.Position, error) {
	return l.ApplyEntry(Stamp{Index: index}, epoch, group)
}

// CopyTo is LinkTo for another member. It adds the newest segment, which has no events then, but
// holds the marks, the coverage and the applied index.
func (l *EventLog) CopyTo(ctx context.Context, dir string) error {
	l.writing.Lock()
	defer l.writing.Unlock()
	if err := l.linkTo(ctx, dir); err != nil {
		return err
	}
	return l.active.session.copyTo(filepath.Join(dir, filepath.Base(l.active.file)))
}

// copyTo writes a consistent copy of the database to a new file.
func (s *session) copyTo(file string) error {
	var used int64
	if err := s.conn.QueryRowContext(context.Background(), selectUsedBytes).Scan(&used); err != nil {
		return copyFailed(err)
	}
	if err := diskspace.Check(filepath.Dir(file), used, diskspace.ForEvents); err != nil {
		return err
	}

	if _, err := s.conn.ExecContext(context.Background(), "VACUUM INTO ?1", file); err != nil {
		return copyFailed(err)
	}
	return nil
}

// leaderChanges separates the change numbers of one leader from those of the next. Mirrors take
// numbers without a commit, so a new leader cannot know how far its predecessor had counted.
const leaderChanges = 1 << 32

// Lead opens the caches of a replica that has applied the whole log, and returns the commit that
// begins its epoch. The caller replicates that commit before anything else, and calls CloseCaches
// when the leadership ends, even after an error.
//
// Mirrors are copies of unknown age, so the commit raises the horizon: consumers compare what they
// have with what this node has.
func (s *Store) Lead(ctx context.Context) (Commit, error) {
	if err := s.openCaches(ctx); err != nil {
		return Commit{}, err
	}
	last := s.Epoch().Ordinal
	greatest, _ := s.mirrors.numbers(last)
	s.firstChange = max(greatest, s.LastChange()) + leaderChanges
	changes := []Change{OpenEpoch{Epoch: model.Epoch{Ordinal: last + 1, Random: s.cfg.Random()}, LeastChange: s.firstChange}}
	s.mirrors.mu.Lock()
	defer s.mirrors.mu.Unlock()
	s.mirrors.leading = true
	if len(s.mirrors.byID) > 0 {
		changes = append(changes, Trim{Horizon: s.firstChange + 1})
	}
	return Commit{Class: ClassPeople, Time: s.cfg.Now(), Changes: changes}, nil
}

// CloseCaches closes the mirrors and the file of last values.
func (s *Store) CloseCaches() error {
	var epoch uint64
	if begun := s.epoch.Load(); begun != nil {
		epoch = begun.Ordinal
	}
	s.mirrors.mu.Lock()
	s.mirrors.leading, s.mirrors.lost = false, false
	s.mirrors.mu.Unlock()
	var problems []error
	for _, m := range s.mirrors.all() {
		problems = append(problems, m.close(epoch))
	}
	if s.values != nil {
		problems = append(problems, s.values.close())
	}
	return errors.Join(problems...)
}

// Cache is a mirror or the file of last values.
type Cache struct {
	Name   string // relative to the node's directory
	Writes uint64 // grows when the file changes within one epoch
	// CopyTo writes a consistent copy to a new file.
	CopyTo func(file string) error
}

// errCacheClosed is returned for a cache that was closed or given up since it was listed.
var errCacheClosed = model.Errorf(model.KindUnavailable, "the cache is closed")

// Caches lists the caches of a leader. It reports false before Lead and after CloseCaches.
func (s *Store) Caches() ([]Cache, bool) {
	s.mirrors.mu.Lock()
	defer s.mirrors.mu.Unlock()
	if !s.mirrors.leading {
		return nil, false
	}
	caches := []Cache{{Name: filepath.Base(s.values.file), Writes: s.values.writes.Load(), CopyTo: s.values.copyTo}}
	for id, m := range s.mirrors.byID {
		caches = append(caches, Cache{Name: filepath.Join("mirrors", mirrorFile(id)), Writes: m.writes.Load(), CopyTo: m.copyTo})
	}
	return caches, true
}

func (f *sampleFile) copyTo(file string) error {
	f.io.Lock()
	defer f.io.Unlock()
	if f.session == nil {
		return errCacheClosed
	}
	return f.session.copyTo(file)
}

func (m *Mirror) copyTo(file string) error {
	m.io.Lock()
	defer m.io.Unlock()
	m.reopen()
	if m.session == nil {
		return errCacheClosed
	}
	return m.session.copyTo(file)
}

// Lock keeps other processes out of a directory until the result is closed.
func Lock(dir string) (io.Closer, error) { return lockDirectory(dir) }
