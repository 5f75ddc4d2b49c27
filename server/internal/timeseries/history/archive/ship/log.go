// Package ship replicates history between the archives of a cluster's members. A leader groups what
// it accepts into frames, and every member logs the recent frames. A member that needs older ones
// sweeps instead: it copies a time range of all series from another member. The package owns the
// replica_ tables of history.db. It does not look into series, and it makes no connections.
//
// The exported types that members send each other travel between versions, so fields may be added but
// not renamed.
package ship

import (
	"context"
	"database/sql"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"

	"banyan/server/internal/timeseries/history/archive/runs"
)

// Role is the role of an archive in a cluster.
type Role int

// The roles. A follower records nothing, and stores what it accepts from other members.
const (
	Single Role = iota
	Leader
	Follower
)

// SQL is a transaction or a connection.
type SQL interface {
	ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error)
	QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error)
	QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row
}

// File gives access to history.db. Write creates and opens the file if necessary, and stores the
// result of Log.Cut first. Read is called only after a Write.
type File interface {
	Write(ctx context.Context, change func(context.Context, SQL) error) error
	Read(ctx context.Context, work func(SQL) error) error
}

// Series gives access to the series of an archive, by the texts of their keys.
type Series interface {
	// Store applies the parts of a frame. current says that nothing here is newer. Sync makes them durable.
	Store(ctx context.Context, parts []Part, current bool) error
	Sync(ctx context.Context) error
	// Delete applies a deletion, and Covers reports whether a deletion affects a series.
	Delete(ctx context.Context, d *Deletion) error
	Covers(d *Deletion, key string) bool
	// Identity is the same wherever a series is moved.
	Identity(key string) [16]byte
	// Keys lists the keys in [from, until), in order.
	Keys(ctx context.Context, from, until string) ([]string, error)
	// Scan fills in about limit points of a series, and returns where the rest begins, or 0.
	Scan(ctx context.Context, part *Swept, from, until int64, limit int) (next int64, err error)
	// Merge stores what Scan returned on another member, durably. covered is as in Sweep.
	Merge(ctx context.Context, parts []Swept, covered int64) error
	// AcceptCursors raises cursors, durably. MergeCursorLog moves all cursors into their table.
	AcceptCursors(ctx context.Context, cursors []Cursor) error
	MergeCursorLog(ctx context.Context) error
}

// Config holds the dependencies of a Log.
type Config struct {
	Role     Role
	File     File
	Series   Series
	Now      func() int64 // Unix milliseconds, like all times here
	Budget   func() int64 // of the whole file
	Writable func() error
}

// schema exists only in the files of nodes that are, or were, members of a cluster.
const schema = `
CREATE TABLE IF NOT EXISTS replica_runs (
    id INTEGER PRIMARY KEY, start INTEGER NOT NULL, until INTEGER NOT NULL, have INTEGER NOT NULL,
    known INTEGER NOT NULL, closed INTEGER NOT NULL, earlier INTEGER NOT NULL, own INTEGER NOT NULL
) STRICT;
-- The most recent frames, in the order in which they were stored.
CREATE TABLE IF NOT EXISTS replica_frames (
    id INTEGER PRIMARY KEY, run INTEGER NOT NULL, number INTEGER NOT NULL, cut INTEGER NOT NULL,
    stamp INTEGER NOT NULL, data BLOB NOT NULL, UNIQUE (run, number)
) STRICT;
-- Series that got points older than sweepMargin: the oldest ever, and when last. Zeros stand for all.
CREATE TABLE IF NOT EXISTS replica_late (
    identity BLOB PRIMARY KEY, oldest INTEGER NOT NULL, cut INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS replica_deletions (
    stamp INTEGER PRIMARY KEY, key TEXT NOT NULL, below TEXT NOT NULL, first INTEGER NOT NULL, until INTEGER NOT NULL
) STRICT;
-- Own runs whose frames after a number may have points that the series lost in a crash.
CREATE TABLE IF NOT EXISTS replica_synced (run INTEGER PRIMARY KEY, number INTEGER NOT NULL) STRICT;
-- The members whose runs are known. The empty key says that a member opened the file last.
CREATE TABLE IF NOT EXISTS replica_members (key TEXT PRIMARY KEY) STRICT, WITHOUT ROWID;`

// Log is one member's replication log.
type Log struct {
	cfg      Config
	holes    atomic.Pointer[[]runs.Hole]
	replayed atomic.Bool
	askers   sync.Map     // a set of *Asker
	logBytes atomic.Int64 // of replica_frames; 0 if it has to be measured

	// The locks are taken in this order, and all but mu before those of the archive.
	accepting sync.Mutex   // several members may offer the same frames
	gate      sync.RWMutex // a deletion excludes insertions, offers and accepting
	changing  sync.Mutex   // held during changeRuns

	mu sync.Mutex // guards the fields below
	state
	pending pending
	members []string // the keys of the others
}

// state is the in-memory copy of the replica_ tables.
type state struct {
	run       int64 // the ID of the run that is being recorded
	runs      runs.List
	stamp     int64 // the highest of any frame or deletion
	deletions []Deletion
	heard     map[string]bool // replica_members: the members whose runs are known
}

// New makes a Log. It does no I/O.
func New(cfg Config) *Log { return &Log{cfg: cfg} }

// Open loads the state while the file is being opened. A leader begins a new run at started. Open
// reports whether the series continue, in which case the time since the file was closed is a hole,
// and no gap must be stored for it.
func (l *Log) Open(ctx context.Context, started int64, write func(func(context.Context, SQL) error) error) (continues bool, err error) {
	s := state{heard: map[string]bool{}}
	err = write(func(ctx context.Context, tx SQL) error {
		var wasMember, used bool
		const stateQuery = "SELECT EXISTS (SELECT 1 FROM sqlite_schema WHERE name = 'replica_runs'), alive OR EXISTS (SELECT 1 FROM series) FROM state"
		if err := tx.QueryRowContext(ctx, stateQuery).Scan(&wasMember, &used); err != nil || !wasMember && l.cfg.Role == Single {
			return err
		}
		if _, err := tx.ExecContext(ctx, schema+"UPDATE replica_runs SET closed = 1 WHERE own AND NOT closed"); err != nil {
			return err
		}
		if err := s.load(ctx, tx); err != nil {
			return err
		}
		if l.cfg.Role == Single {
			_, err := tx.ExecContext(ctx, "DELETE FROM replica_members; DELETE FROM replica_frames; DELETE FROM replica_synced")
			return err
		}
		// History that was stored outside the cluster becomes a run of its own.
		var begun []runs.Run
		if continues = s.heard[""]; !continues && used {
			begun = append(begun, runs.Run{ID: newRunID(), End: l.cfg.Now(), Have: 1, Known: 1, Closed: true, Earlier: true, Own: true})
		}
		if l.cfg.Role == Leader {
			s.run = newRunID()
			begun = append(begun, runs.Run{ID: s.run, Start: started, End: started, Own: true})
			if _, err := tx.ExecContext(ctx, noteSynced, s.run, 0); err != nil {
				return err
			}
		}
		s.runs = s.runs.With(begun...)
		if _, err := tx.ExecContext(ctx, "INSERT OR IGNORE INTO replica_members (key) SELECT '' WHERE NOT ?", used); err != nil {
			return err
		}
		return putRuns(ctx, tx, begun)
	})
	if err != nil {
		return false, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.state = s
	l.setRuns(s.runs)
	return continues, nil
}

func newRunID() int64 { return 1 + rand.Int64N(1<<62) }

func (s *state) load(ctx context.Context, tx SQL) error {
	var run runs.Run
	var d Deletion
	var key string
	return errors.Join(
		tx.QueryRowContext(ctx, "SELECT coalesce(max(stamp), 0) FROM replica_frames").Scan(&s.stamp),
		eachRow(ctx, tx, "SELECT id, start, until, have, known, closed, earlier, own FROM replica_runs ORDER BY start, id", nil,
			[]any{&run.ID, &run.Start, &run.End, &run.Have, &run.Known, &run.Closed, &run.Earlier, &run.Own}, func() bool {
				s.runs = append(s.runs, run)
				return true
			}),
		eachRow(ctx, tx, "SELECT stamp, key, below, first, until FROM replica_deletions", nil, []any{&d.Stamp, &d.Key, &d.Below, &d.From, &d.Until}, func() bool {
			s.deletions = append(s.deletions, d)
			s.stamp = max(s.stamp, d.Stamp)
			return true
		}),
		eachRow(ctx, tx, "SELECT key FROM replica_members", nil, []any{&key}, func() bool {
			s.heard[key] = true
			return true
		}),
	)
}

// eachRow scans each row of a query into the same variables, while visit returns true.
func eachRow(ctx context.Context, q SQL, query string, args, into []any, visit func() bool) error {
	rows, err := q.QueryContext(context.WithoutCancel(ctx), query, args...)
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		if err := rows.Scan(into...); err != nil || !visit() {
			return err
		}
	}
	return rows.Err()
}

func putRuns(ctx context.Context, tx SQL, changed []runs.Run) error {
	const put = "REPLACE INTO replica_runs (id, start, until, have, known, closed, earlier, own) VALUES (?, ?, ?, ?, ?, ?, ?, ?)"
	for _, r := range changed {
		if _, err := tx.ExecContext(ctx, put, r.ID, r.Start, r.End, r.Have, r.Known, r.Closed, r.Earlier, r.Own); err != nil {
			return err
		}
	}
	return nil
}

// setRuns sets the runs, and derives the holes from them. mu is held.
func (l *Log) setRuns(list runs.List) {
	holes := list.Holes(slices.ContainsFunc(l.members, func(key string) bool { return !l.heard[key] }))
	l.runs = list
	l.holes.Store(&holes)
}

// Runs returns the runs that this member has. It is empty until the file is open.
func (l *Log) Runs() runs.List {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.runs
}

// Holes returns the times for which this member has no run.
func (l *Log) Holes() []runs.Hole {
	if holes := l.holes.Load(); holes != nil {
		return *holes
	}
	return nil
}

// SetMembers names the other members that may have recorded something. Until each has said what it
// has, the time before the first run is a hole.
func (l *Log) SetMembers(keys []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !slices.Equal(keys, l.members) {
		l.members = keys
		l.setRuns(l.runs)
	}
}

// Ready opens or creates the file, if that has not happened yet.
func (l *Log) Ready(ctx context.Context) error {
	l.mu.Lock()
	noted := l.heard[""]
	l.mu.Unlock()
	if noted {
		return nil
	}
	// The gaps of the history that was stored earlier are complete only after the archive's recovery.
	if err := l.cfg.File.Write(ctx, func(context.Context, SQL) error { return nil }); err != nil {
		return err
	}
	if err := l.cfg.Series.Sync(ctx); err != nil {
		return err
	}
	return l.changeRuns(ctx, "", nil, nil, nil)
}

// changeRuns records that a member was heard from, the runs that it has, and the runs that this member
// has now reached. If also is not nil, it runs in the same transaction.
func (l *Log) changeRuns(ctx context.Context, member string, theirs, reached runs.List, also func(context.Context, SQL) error) error {
	l.changing.Lock()
	defer l.changing.Unlock()
	var changed []runs.Run
	err := l.cfg.File.Write(ctx, func(ctx context.Context, tx SQL) error {
		if also != nil {
			if err := also(ctx, tx); err != nil {
				return err
			}
		}
		if _, err := tx.ExecContext(ctx, "INSERT OR IGNORE INTO replica_members (key) VALUES (''), (?)", member); err != nil {
			return err
		}
		changed = l.Runs().Reach(reached, theirs)
		return putRuns(ctx, tx, changed)
	})
	if err != nil {
		l.logBytes.Store(0)
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.heard[""], l.heard[member] = true, true
	l.setRuns(l.runs.With(changed...))
	return nil
}

// nextStamp returns a stamp that is above all that this member has seen, and close to now. mu is held.
func (l *Log) nextStamp(now int64) int64 {
	l.stamp = max(l.stamp+1, now)
	return l.stamp
}
