package eventlog

import (
	"context"
	"database/sql"
	"errors"
	"os"
	"sync"
	"sync/atomic"

	"banyan/internal/sys/atomicfile"
	"banyan/model"
	"banyan/store/eventlog/columnar"
	"banyan/store/internal/extent"
	"banyan/store/internal/sqlite"
)

// segment is one file of the event log, opened for reading.
type segment struct {
	ordinal uint64
	// firstOrdinal is that of the oldest segment that was merged into this one, or else its own.
	firstOrdinal uint64
	unmergeable  bool      // a merge has failed for good; guarded by the log's background
	erased       *erasures // those that it is known to be free of; guarded likewise
	file         string
	text         textIndex
	length       fileLength
	// unreadable marks a segment that was damaged when opened, or is missing. It has only a position
	// and a size.
	unreadable bool
	missing    bool                          // unreadable, and without a file of its own
	sealed     atomic.Bool                   // fully checkpointed, and never written again
	damaged    atomic.Bool                   // compaction or a block reader has found damage
	blocks     atomic.Pointer[columnar.File] // nil until it is compacted; set with mu held

	mu    sync.RWMutex // guards the rest; read-locked during reads, so that the file stays open
	db    *sql.DB      // nil once it is closed
	words []string     // the dictionary by ID, loaded on demand
	runs  runList
	late  lateness
	begin extent.Counters
}

func newSegment(ordinal uint64, file string) *segment {
	s := &segment{ordinal: ordinal, firstOrdinal: ordinal, file: file}
	s.runs.scratch = file + ".runs"
	return s
}

// openSealed opens a segment that is no longer written to. If it is not sealed yet, it is sealed
// now, or later if another program is reading it. The caller holds writing.
func (l *Log) openSealed(ctx context.Context, ordinal uint64) (*segment, error) {
	s := newSegment(ordinal, l.file(ordinal))
	if compacted, err := isCompacted(s.file); err != nil {
		return nil, err
	} else if compacted {
		return l.openCompacted(ctx, s)
	}
	if _, err := os.Stat(s.file + "-wal"); err == nil {
		if err := sqlite.RewriteLog(s.file + "-wal"); err != nil {
			return nil, err
		}
		session, err := sqlite.OpenSession(ctx, s.file, sqlite.AppendOnly, "events")
		if err != nil {
			return nil, err
		}
		moved, err := session.TryCheckpoint()
		if err == nil && !moved {
			s.db = openWhileWritten(s.file)
			if err := s.loadSealed(ctx); err != nil {
				return nil, errors.Join(err, s.close(), session.Close())
			}
			l.unsealed = append(l.unsealed, &segmentWriter{segment: s, session: session})
			return s, nil
		}
		if err := errors.Join(err, session.Close()); err != nil {
			return nil, err
		}
	}

	s.db = sqlite.OpenCopy(s.file)
	s.length.freeze(s.file)
	s.sealed.Store(true)
	if err := s.loadSealed(ctx); err != nil {
		return nil, errors.Join(err, s.close())
	}
	return s, nil
}

// load reads the runs and the counters.
func (s *segment) load(ctx context.Context) error {
	begin, err := readCounters(ctx, s.db, 0)
	if err != nil {
		return err
	}
	s.begin = begin
	if err := s.loadLate(ctx); err != nil {
		return err
	}

	rows, err := s.db.QueryContext(ctx, "SELECT first_key, last_key, origin, ordinal, random, first, last FROM runs ORDER BY first_key")
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		var r run
		var origin sql.RawBytes
		var ordinal, random int64
		if err := rows.Scan(&r.from, &r.to, &origin, &ordinal, &random, &r.first, &r.last); err != nil {
			return err
		}
		copy(r.origin[:], origin)
		r.epoch = model.Epoch{Ordinal: uint64(ordinal), Random: uint64(random)}
		s.runs.put(r)
	}
	return rows.Err()
}

// queryer is a connection or a pool of them.
type queryer interface {
	QueryRowContext(ctx context.Context, query string, arguments ...any) *sql.Row
}

// readCounters reads the counters as of the segment's start (0) or now (1).
func readCounters(ctx context.Context, from queryer, at int) (t extent.Counters, err error) {
	c := &t.Counts
	err = from.QueryRowContext(ctx, "SELECT key, number, debug, info, notice, warning, error, critical FROM counters WHERE at = ?1", at).
		Scan(&t.Key, &t.Number, &c[1], &c[2], &c[3], &c[4], &c[5], &c[6])
	return t, err
}

// errSegmentGone means that a segment was dropped just before it was read.
var errSegmentGone = model.Errorf(model.KindNotFound, "the segment was dropped")

func (s *segment) close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.db == nil {
		return nil
	}
	err := s.db.Close()
	s.db = nil
	return err
}

// begin creates the segment that follows another. One transaction carries over the state that
// outlives the old one; until it commits, the new segment does not count.
func (l *Log) begin(ctx context.Context, ordinal uint64, before *segmentWriter) (*segmentWriter, error) {
	file := l.file(ordinal)
	if err := l.cfg.Fault("events make"); err != nil {
		return nil, err
	}
	session, err := sqlite.OpenSession(ctx, file, sqlite.AppendOnly, "events")
	if err != nil {
		return nil, err
	}

	w := newWriter(session)
	if before != nil {
		w.now = before.now
		w.epochs = before.epochs
		w.marks = before.marks
		w.covered = before.covered
		w.own = before.own
		w.counted = before.counted
		w.applied = before.applied
		w.keptAfter = before.keptAfter
	}

	err = atomicfile.SyncDir(l.dir)
	if err == nil {
		err = l.cfg.Fault("events begin")
	}
	if err == nil {
		w.segment = newSegment(ordinal, file)
		err = session.Transaction(func() error {
			if err := w.carryOver(); err != nil {
				return err
			}
			return w.noteCountedOwn(l.node)
		})
	}
	if err == nil {
		err = session.CheckpointWAL(true) // no readers yet, and the carried-over state may be large
	}
	if err == nil {
		w.segment, err = openWritten(ctx, ordinal, file)
	}
	if err != nil {
		_ = session.Close()
		return nil, err
	}
	return w, nil
}

// openWhileWritten opens the active segment for reading, with an unlimited pool. Readers hold the
// segment's lock, so the writer would wait for those that wait for a connection.
func openWhileWritten(file string) *sql.DB {
	db := sqlite.AppendOnly.Open(file, 4, true)
	db.SetMaxOpenConns(0)
	return db
}

// openWritten opens the active segment for reading.
func openWritten(ctx context.Context, ordinal uint64, file string) (*segment, error) {
	s := newSegment(ordinal, file)
	s.db = openWhileWritten(file)
	return s, s.load(ctx)
}
