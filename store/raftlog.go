package store

import (
	"context"
	"database/sql"
	"errors"
	"hash/crc32"
	"path/filepath"
	"sync"

	"banyan/internal/sys/atomicfile"
	"banyan/model"
	"banyan/store/internal/sqlite"
)

// RaftEntry is one entry of the replicated log.
type RaftEntry struct {
	Index, Term uint64
	Type        uint8
	Time        model.Time
	Data        []byte
}

// RaftLog is the replicated log of a cluster member and a few named values. Every write is on disk
// when it returns. Its methods may be called concurrently.
type RaftLog struct {
	reader *sql.DB

	mu     sync.Mutex // guards writer
	writer *sqlite.Session
}

// longRaftLog is the length at which the write-ahead log is checkpointed, in bytes.
const longRaftLog = 16 << 20

// OpenRaftLog opens the file, or creates it.
func OpenRaftLog(ctx context.Context, file string) (*RaftLog, error) {
	if err := sqlite.RewriteLog(file + "-wal"); err != nil {
		return nil, err
	}
	writer, err := sqlite.OpenSession(ctx, file, sqlite.AppendOnly, "raft")
	if err != nil {
		return nil, sqlite.CannotOpen(file, err, sqlite.IsFullAt(filepath.Dir(file), err))
	}
	l := &RaftLog{writer: writer, reader: sqlite.AppendOnly.Open(file, 4, true)}
	if err := atomicfile.SyncDir(filepath.Dir(file)); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

// Close closes the file.
func (l *RaftLog) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return errors.Join(l.reader.Close(), sqlite.UnlessFull(l.writer.CheckpointWAL(true)), l.writer.Close())
}

// change runs a transaction. Its error is a *Failure.
func (l *RaftLog) change(do func(*sqlite.Session) error) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, left, err := l.writer.LogLength()
	if err == nil && left >= longRaftLog {
		err = l.writer.CheckpointWAL(false)
	}
	if err == nil {
		err = l.writer.Transaction(func() error { return do(l.writer) })
	}
	if err != nil {
		return &Failure{File: "raft.db", Doing: "writing", Full: IsFull(err), Err: err}
	}
	return nil
}

// Append stores entries, all or none.
func (l *RaftLog) Append(entries []RaftEntry) error {
	return l.change(func(s *sqlite.Session) error {
		for _, e := range entries {
			err := s.Exec("INSERT OR REPLACE INTO entries (number, term, type, time, sum, data) VALUES (?1, ?2, ?3, ?4, ?5, ?6)",
				e.Index, e.Term, e.Type, int64(e.Time), crc32.Checksum(e.Data, sqlite.Castagnoli), sqlite.NotNil(e.Data))
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// Delete removes the entries from first through last.
func (l *RaftLog) Delete(first, last uint64) error {
	return l.change(func(s *sqlite.Session) error {
		return s.Exec("DELETE FROM entries WHERE number >= ?1 AND number <= ?2", first, last)
	})
}

// Scrub rewrites the file and empties its WAL, so that neither has the bytes of deleted entries. It
// reports false if a reader or a full disk has prevented that.
func (l *RaftLog) Scrub() (done bool, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err = l.writer.Exec("VACUUM"); err == nil {
		done, err = l.writer.TruncateLog()
	}
	if err = sqlite.UnlessFull(err); err != nil {
		return false, &Failure{File: "raft.db", Doing: "writing", Err: err}
	}
	return done, nil
}

// Entry reads one entry.
func (l *RaftLog) Entry(index uint64) (e RaftEntry, found bool, err error) {
	var sum uint32
	e.Index = index
	err = l.reader.QueryRow("SELECT term, type, time, sum, data FROM entries WHERE number = ?1", index).Scan(&e.Term, &e.Type, &e.Time, &sum, &e.Data)
	if errors.Is(err, sql.ErrNoRows) {
		return e, false, nil
	}
	if err == nil && sum != crc32.Checksum(e.Data, sqlite.Castagnoli) {
		err = model.Errorf(model.KindCorrupt, "entry %d of raft.db is damaged: %w", index, errChecksum)
	}
	return e, err == nil, err
}

// Bounds returns the first and the last index, or zeros for an empty log.
func (l *RaftLog) Bounds() (first, last uint64, err error) {
	err = l.reader.QueryRow("SELECT coalesce((SELECT min(number) FROM entries), 0), coalesce((SELECT max(number) FROM entries), 0)").Scan(&first, &last)
	return first, last, err
}

// Tail counts how many of the newest entries fit within both limits.
func (l *RaftLog) Tail(entries uint64, bytes int64) (fit uint64, err error) {
	err = l.reader.QueryRow(`SELECT count(*) FROM (SELECT sum(size) OVER (ORDER BY number DESC) AS total
		FROM (SELECT number, length(data) AS size FROM entries ORDER BY number DESC LIMIT ?1)) WHERE total <= ?2`, entries, bytes).Scan(&fit)
	return fit, err
}

// Put stores a named value.
func (l *RaftLog) Put(key string, value []byte) error {
	return l.change(func(s *sqlite.Session) error {
		return s.Exec("INSERT OR REPLACE INTO meta (key, value) VALUES (?1, ?2)", key, sqlite.NotNil(value))
	})
}

// Value reads a named value; nil if there is none.
func (l *RaftLog) Value(key string) (value []byte, err error) {
	err = l.reader.QueryRow("SELECT value FROM meta WHERE key = ?1", key).Scan(&value)
	if errors.Is(err, sql.ErrNoRows) {
		return nil, nil
	}
	return value, err
}
