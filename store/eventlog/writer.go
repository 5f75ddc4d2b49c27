package eventlog

import (
	"context"
	"database/sql"
	"encoding/binary"
	"errors"
	"strings"

	"banyan/model"
	"banyan/store"
	"banyan/store/eventlog/columnar"
	"banyan/store/internal/extent"
	"banyan/store/internal/sqlite"
)

// maxWords limits a segment's in-memory dictionary. A segment that reaches it is sealed, like one
// that is full.
const maxWords = 200_000

// segmentWriter is the active segment, the one being written to. It is not safe for concurrent use.
type segmentWriter struct {
	*segment
	session     *sqlite.Session
	now         extent.Counters
	epochs      model.Chain       // epoch history of this node's own event numbers
	marks       map[string][]byte // read positions of devices, by context ID
	ids         map[string]int64  // the dictionary: word to ID
	run         run               // the most recent run
	changed     []run             // runs that this transaction added or extended
	late        lateness          // lateness of all events written so far
	initialSize int64             // file size with only the carried-over state, in bytes
	sums        sums              // pending sums of the latest events
	applied     store.Stamp       // the last replicated entry

	keptAfter *extent.Counters // see Holding.After; nil during start-up if none is stored

	covered     map[model.EventSource]*coverage // shared with the log, whose lock guards it
	changedSets map[coverageKey]numberSet       // coverage changed by this transaction

	counted   map[model.EventSource]*countIndex // shared with the log, whose lock guards it
	newCounts []sourceCount                     // counts stored by this transaction
	own       model.SeverityCounts              // cumulative counts of this node's own events

	// Buffers and caches that transactions reuse.
	contextOf model.ContextID // context of the last row written
	contextID int64           // dictionary ID of contextOf; 0 for none
	rows      []columnar.Row
	arena     []byte // the details of rows
}

// resume reopens the newest segment for writing. It returns nil if the segment was never
// initialised.
func (l *Log) resume(ctx context.Context, ordinal uint64) (*segmentWriter, error) {
	file := l.file(ordinal)
	if err := sqlite.RewriteLog(file + "-wal"); err != nil {
		return nil, err
	}
	session, err := sqlite.OpenSession(ctx, file, sqlite.AppendOnly, "events")
	if err != nil {
		return nil, err
	}

	w := newWriter(session)
	if w.now, err = readCounters(ctx, session.Conn, 1); errors.Is(err, sql.ErrNoRows) {
		return nil, session.Close()
	}
	if err == nil {
		err = w.load()
	}
	if err == nil {
		w.segment, err = openWritten(ctx, ordinal, file)
	}
	if err != nil {
		_ = session.Close()
		return nil, err
	}
	w.run = w.runs.newest
	w.late = w.segment.late
	return w, nil
}

func newWriter(session *sqlite.Session) *segmentWriter {
	return &segmentWriter{
		session: session, marks: map[string][]byte{}, ids: map[string]int64{}, covered: map[model.EventSource]*coverage{}, changedSets: map[coverageKey]numberSet{},
	}
}

// load reads the writer's in-memory state.
func (w *segmentWriter) load() error {
	return errors.Join(
		w.loadCovered(),
		w.loadInitialSize(),
		w.session.LoadApplied((*sqlite.Stamp)(&w.applied)),
		w.loadKept(),
		w.session.Query(func(rows *sql.Rows) error {
			var ordinal, random int64
			var first uint64
			err := rows.Scan(&ordinal, &random, &first)
			w.epochs = append(w.epochs, model.Begin{Epoch: model.Epoch{Ordinal: uint64(ordinal), Random: uint64(random)}, First: first})
			return err
		}, "SELECT ordinal, random, first FROM epochs ORDER BY ordinal"),
		w.session.Query(func(rows *sql.Rows) error {
			var of, mark []byte
			err := rows.Scan(&of, &mark)
			w.marks[string(of)] = mark
			return err
		}, "SELECT context, mark FROM marks"),
		w.session.Query(func(rows *sql.Rows) error {
			var id int64
			var text []byte
			err := rows.Scan(&id, &text)
			w.ids[string(text)] = id
			return err
		}, "SELECT id, text FROM words"))
}

// carryOver writes the state that a new segment inherits.
func (w *segmentWriter) carryOver() error {
	for _, e := range w.epochs {
		if err := w.insertEpoch(e); err != nil {
			return err
		}
	}
	for of, mark := range w.marks {
		if err := w.putMark(of, mark); err != nil {
			return err
		}
	}

	for source, c := range w.covered {
		var problem error
		c.sets(func(setID int64, set numberSet) {
			for _, s := range set {
				if problem == nil {
					problem = w.putCovered(coverageKey{source, setID}, s)
				}
			}
		})
		if problem != nil {
			return problem
		}
	}

	if err := w.putLate(); err != nil {
		return err
	}
	if err := w.putCounters(0); err != nil {
		return err
	}
	if err := w.putCounters(1); err != nil {
		return err
	}

	if err := w.session.PutApplied(sqlite.Stamp(w.applied)); err != nil {
		return err
	}
	if err := w.putKept(w.applied, w.keptAfter); err != nil {
		return err
	}
	return w.putInitialSize()
}

// putInitialSize records the file's size before any events are added. The carried-over state may exceed
// the segment size limit, and the next segment would inherit it too, so it does not count.
func (w *segmentWriter) putInitialSize() error {
	if err := w.session.Query(func(rows *sql.Rows) error { return rows.Scan(&w.initialSize) }, "PRAGMA page_count"); err != nil {
		return err
	}
	w.initialSize *= sqlite.PageBytes
	return w.session.Exec("INSERT INTO meta (key, value) VALUES ('begun', ?1)", binary.BigEndian.AppendUint64(nil, uint64(w.initialSize)))
}

func (w *segmentWriter) loadInitialSize() error {
	return w.session.Query(func(rows *sql.Rows) error {
		var raw []byte
		err := rows.Scan(&raw)
		if len(raw) == 8 {
			w.initialSize = int64(binary.BigEndian.Uint64(raw))
		}
		return err
	}, "SELECT value FROM meta WHERE key = 'begun'")
}

func (w *segmentWriter) insertEpoch(e model.Begin) error {
	return w.session.Exec("INSERT INTO epochs (ordinal, random, first) VALUES (?1, ?2, ?3)", int64(e.Epoch.Ordinal), int64(e.Epoch.Random), e.First)
}

func (w *segmentWriter) putMark(of string, mark []byte) error {
	return w.session.Exec("INSERT INTO marks (context, mark) VALUES (?1, ?2) ON CONFLICT (context) DO UPDATE SET mark = excluded.mark", []byte(of), mark)
}

func (w *segmentWriter) putCounters(at int) error {
	c := &w.now.Counts
	return w.session.Exec(`INSERT INTO counters (at, key, number, debug, info, notice, warning, error, critical) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9)
		ON CONFLICT (at) DO UPDATE SET key = excluded.key, number = excluded.number, debug = excluded.debug, info = excluded.info, notice = excluded.notice,
		warning = excluded.warning, error = excluded.error, critical = excluded.critical`,
		at, int64(w.now.Key), w.now.Number, c[1], c[2], c[3], c[4], c[5], c[6])
}

// putRun writes a run that is new or has grown.
func (w *segmentWriter) putRun(r *run) error {
	return w.session.Exec(`INSERT INTO runs (first_key, last_key, origin, ordinal, random, first, last) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)
		ON CONFLICT (first_key) DO UPDATE SET last_key = excluded.last_key, last = excluded.last`,
		int64(r.from), int64(r.to), r.origin[:], int64(r.epoch.Ordinal), int64(r.epoch.Random), r.first, r.last)
}

// id returns a word's dictionary ID, adding the word if it is new.
func (w *segmentWriter) id(text string) (int64, error) {
	if id, known := w.ids[text]; known {
		return id, nil
	}
	id := int64(len(w.ids) + 1)
	if err := w.session.Exec("INSERT INTO words (id, text, checksum) VALUES (?1, ?2, ?3)", id, []byte(text), wordSum(id, text)); err != nil {
		return 0, err
	}
	w.ids[strings.Clone(text)] = id // text may point into a whole request's buffer
	return id, nil
}
