package store

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"sync"
	"sync/atomic"

	"banyan/columnar"
	"banyan/durable"
	"banyan/model"
)

// journal is how a segment is opened that is written to: the truth, with less memory than node.db, since it is only added to.
var journal = durability{fullUnlessPlanted(), 4 << 10}

// segment is a file of the event log, for reading.
type segment struct {
	ordinal uint64
	file    string
	text    textIndex
	length  fileLength
	// unreadable is of one that was damaged when it was opened: it has a place and a length, and no more.
	unreadable bool
	sealed     atomic.Bool                   // all of it is in its file, which is not written to any more
	damaged    atomic.Bool                   // compaction or a reader of blocks has met damage
	blocks     atomic.Pointer[columnar.File] // nil until it is compacted; set with mu held

	mu    sync.RWMutex // guards the rest; held for reading while something is read, so that the file is not closed under it
	db    *sql.DB      // nil once it is closed
	words []string     // by ID; what is missing is read when it is needed
	runs  runList
	late  lateness
	begin tally
}

// tally is the greatest key and number so far, and how many events of each severity were numbered.
type tally struct {
	key    model.EventKey
	number uint64
	counts model.SeverityCounts
}

func newSegment(ordinal uint64, file string) *segment {
	s := &segment{ordinal: ordinal, file: file}
	s.text.of = s
	s.runs.scratch = file + ".runs"
	return s
}

// openSealed opens a segment that is not written to any more. Where it was not sealed, it is now, or later if another program reads it. writing is held.
func (l *EventLog) openSealed(ctx context.Context, ordinal uint64) (*segment, error) {
	s := newSegment(ordinal, l.file(ordinal))
	if compacted, err := isCompacted(s.file); err != nil {
		return nil, err
	} else if compacted {
		return l.openCompacted(ctx, s)
	}
	if _, err := os.Stat(s.file + "-wal"); err == nil {
		if err := rewriteLog(s.file + "-wal"); err != nil {
			return nil, err
		}
		session, err := openSession(ctx, s.file, journal, "events")
		if err != nil {
			return nil, err
		}
		moved, err := session.settle()
		if err == nil && !moved {
			s.db = openWhileWritten(s.file)
			if err := s.loadSealed(ctx); err != nil {
				return nil, errors.Join(err, s.close(), session.close())
			}
			l.unsealed = append(l.unsealed, &segmentWriter{segment: s, session: session})
			return s, nil
		}
		if err := errors.Join(err, session.close()); err != nil {
			return nil, err
		}
	}
	s.db = openCopy(s.file)
	s.length.settle(s.file)
	s.sealed.Store(true)
	if err := s.loadSealed(ctx); err != nil {
		return nil, errors.Join(err, s.close())
	}
	return s, nil
}

// load reads the runs and the counters.
func (s *segment) load(ctx context.Context) error {
	begin, err := readTally(ctx, s.db, 0)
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

// readTally reads the counters of where the segment begins (0) or of now (1).
func readTally(ctx context.Context, from queryer, at int) (t tally, err error) {
	c := &t.counts
	err = from.QueryRowContext(ctx, "SELECT key, number, debug, info, notice, warning, error, critical FROM counters WHERE at = ?1", at).
		Scan(&t.key, &t.number, &c[1], &c[2], &c[3], &c[4], &c[5], &c[6])
	return t, err
}

// word is the text with an ID. Texts come with the events that have them, so that one that is read now is there. mu is held for reading, and let go
// for a moment where the text has to be read.
func (s *segment) word(ctx context.Context, id int64) (string, error) {
	if id >= 0 && id < int64(len(s.words)) {
		return s.words[id], nil
	}
	s.mu.RUnlock()
	words, err := s.learnWords(ctx)
	s.mu.RLock()
	if err != nil {
		return "", err
	}
	if id < 0 || id >= int64(len(words)) {
		return "", model.Errorf(model.KindCorrupt, "segment %d of the event log has no word %d", s.ordinal, id)
	}
	return words[id], nil
}

// learnWords reads the texts that are not known yet, and returns all: when the segment is sealed they are forgotten.
func (s *segment) learnWords(ctx context.Context) ([]string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.db == nil {
		return nil, errSegmentGone
	}
	rows, err := s.db.QueryContext(ctx, "SELECT id, text, checksum FROM words WHERE id >= ?1 ORDER BY id", max(len(s.words), 1))
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	if len(s.words) == 0 {
		s.words = []string{""} // IDs begin at 1
	}
	for rows.Next() {
		var id int64
		var text []byte
		var sum uint32
		if err := rows.Scan(&id, &text, &sum); err != nil {
			return nil, err
		}
		if id != int64(len(s.words)) || sum != wordSum(id, string(text)) {
			return nil, model.Errorf(model.KindCorrupt, "word %d of segment %d of the event log is damaged", id, s.ordinal)
		}
		s.words = append(s.words, string(text))
	}
	return s.words, rows.Err()
}

// errSegmentGone is of a segment that was dropped while somebody was about to read it.
var errSegmentGone = model.Errorf(model.KindNotFound, "the segment was dropped")

// castagnoli is the polynomial that processors have an instruction for.
var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// wordSum is the checksum of a row of words.
func wordSum(id int64, text string) uint32 {
	return crc32.Checksum(fmt.Appendf(nil, "%d:%s", id, text), castagnoli)
}

func (s *segment) close() error {
	problem := s.text.close()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.db == nil {
		return problem
	}
	err := s.db.Close()
	s.db = nil
	return errors.Join(problem, err)
}

// begin makes a segment that goes on where another one ends. One transaction carries over what outlives that one; without it the segment does not count.
func (l *EventLog) begin(ctx context.Context, ordinal uint64, before *segmentWriter) (*segmentWriter, error) {
	file := l.file(ordinal)
	if err := l.cfg.Fault("events make"); err != nil {
		return nil, err
	}
	session, err := openSession(ctx, file, journal, "events")
	if err != nil {
		return nil, err
	}
	w := newWriter(session)
	if before != nil {
		w.now, w.epochs, w.marks, w.covered = before.now, before.epochs, before.marks, before.covered
		w.own, w.counted, w.applied = before.own, before.counted, before.applied
	}
	err = durable.SyncDir(l.dir)
	if err == nil {
		err = l.cfg.Fault("events begin")
	}
	if err == nil {
		w.segment = newSegment(ordinal, file)
		err = session.transaction(func() error { return errors.Join(w.carryOver(), w.noteCountedOwn(l.node)) })
	}
	if err == nil {
		err = session.shorten(true) // nobody reads it yet, and what it begins with may be long: it need not be on the disk twice
	}
	if err == nil {
		w.segment, err = openWritten(ctx, ordinal, file)
	}
	if err != nil {
		_ = session.close()
		return nil, err
	}
	return w, nil
}

// openWhileWritten opens a segment that is written to, for reading, by as many as come: who has a connection may wait for a lock that is free only when all who wait for
// one have had theirs.
func openWhileWritten(file string) *sql.DB {
	db := journal.open(file, 4, true)
	db.SetMaxOpenConns(0)
	return db
}

// openWritten opens the segment that is written to, for reading.
func openWritten(ctx context.Context, ordinal uint64, file string) (*segment, error) {
	s := newSegment(ordinal, file)
	s.db = openWhileWritten(file)
	return s, s.load(ctx)
}
