package store

import "banyan/store/internal/sqlite"

// Erasure, as the first change of a commit, makes the store overwrite what that commit deletes or
// replaces, and empty the WAL. A cluster also drops its log up to that commit. It is a record so that
// older members can apply it.
var Erasure = DeleteRecord{Space: "erasure", Key: "marker"}

// Erases reports whether a commit has an Erasure.
func (c *Commit) Erases() bool { return len(c.Changes) > 0 && c.Changes[0] == Change(Erasure) }

// beginErasure makes SQLite zero the pages that it frees, until finishErasure. That costs a write for
// each, so otherwise it zeroes only within the pages that it writes anyway.
func (t *Transaction) beginErasure() error {
	t.store.erasing.Store(true)
	return failure("writing", t.store.writer.SecureDelete("ON"))
}

// finishErasure empties the WAL, which has earlier versions of the erased pages. While a reader prevents
// that, it is left for the next call.
func (s *Store) finishErasure() error {
	if !s.erasing.Load() || s.copying.Load() > 0 {
		return nil
	}
	s.writing.Lock()
	defer s.writing.Unlock()

	moved, err := s.writer.TryCheckpoint()
	if err == nil && moved {
		moved, err = s.writer.TruncateLog()
	}
	if err == nil && moved {
		s.erasing.Store(false)
		err = s.writer.SecureDelete("FAST")
	}
	return failure("checkpointing the write-ahead log", sqlite.UnlessFull(err))
}
