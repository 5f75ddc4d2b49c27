package store

import (
	"context"
	"io"

	"banyan/model"
	"banyan/store/internal/sqlite"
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

// SetStamp stores which replicated entry the transaction applies.
func (t *Transaction) SetStamp(at Stamp) error {
	return failure("writing", t.store.writer.PutApplied(sqlite.Stamp(at)))
}

// Stamp returns the last replicated entry in node.db, or the zero Stamp.
func (s *Store) Stamp() (at Stamp, err error) {
	s.writing.Lock()
	defer s.writing.Unlock()
	err = s.writer.LoadApplied((*sqlite.Stamp)(&at))
	return at, err
}

// Applied returns the index of Stamp.
func (s *Store) Applied() (index uint64, err error) {
	at, err := s.Stamp()
	return at.Index, err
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
	if err := s.mirrors.Open(ctx); err != nil {
		return Commit{}, err
	}
	last := s.Epoch().Ordinal
	greatest, _ := s.mirrors.Numbers(last)
	s.firstChange = max(greatest, s.LastChange()) + leaderChanges
	changes := []Change{OpenEpoch{Epoch: model.Epoch{Ordinal: last + 1, Random: s.cfg.Random()}, LeastChange: s.firstChange}}
	hasMirrors := s.mirrors.Lead()
	if hasMirrors {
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
	return s.mirrors.Close(epoch)
}

// Lock keeps other processes out of a directory until the result is closed.
func Lock(dir string) (io.Closer, error) { return lockDirectory(dir) }
