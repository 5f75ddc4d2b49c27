package archive

import (
	"context"
	"math"
	"sync"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/server/internal/timeseries/history/archive/ship"
)

// Role is the role of an archive in a cluster.
type Role = ship.Role

// replica holds the replication log, which is created on first use.
type replica struct {
	once sync.Once
	log  *ship.Log
}

// Replica returns the log that replicates this archive between the members of a cluster.
func (a *Archive) Replica() *ship.Log {
	a.replica.once.Do(func() {
		a.replica.log = ship.New(ship.Config{Role: a.cfg.Role, File: member{a}, Series: member{a}, Now: a.now, Budget: a.Budget, Writable: a.cfg.Writable})
	})
	return a.replica.log
}

// openReplica opens the replication log. It reports whether the series continue across the restart,
// in which case recovery must not store gaps.
func (a *Archive) openReplica(ctx context.Context, db *disk.DB) (continues bool, err error) {
	return a.Replica().Open(ctx, a.recorder.started, func(change func(context.Context, ship.SQL) error) error {
		return db.Write(ctx, func(ctx context.Context, tx *disk.Tx) error { return change(ctx, tx) })
	})
}

// writeWithFrame runs a transaction that also stores a leader's pending frame.
func (a *Archive) writeWithFrame(ctx context.Context, db *disk.DB, change func(context.Context, *disk.Tx) error) error {
	store, done := a.Replica().Cut()
	err := db.Write(ctx, func(ctx context.Context, tx *disk.Tx) error {
		if err := store(ctx, tx); err != nil {
			return err
		}
		return change(ctx, tx)
	})
	done(err)
	return err
}

// shipPoint adds a recorded or appended point to a leader's next frame.
func (a *Archive) shipPoint(s *series, p Point) {
	switch {
	case a.cfg.Role != ship.Leader:
	case p.Code == codec.MarkThrough:
		a.Replica().Add(ship.Part{Key: s.key.unpack().Text(), Through: p.Time})
	default:
		a.Replica().Add(ship.Part{Key: s.key.unpack().Text(), Points: []ship.Point{ship.Point(p)}})
	}
}

// shipInsert adds additions to a leader's next frame before they are inserted. Call done afterwards.
func (a *Archive) shipInsert(additions []Addition) (done func()) {
	if a.cfg.Role != ship.Leader {
		return func() {}
	}
	done = a.Replica().Inserting()
	for i := range additions {
		add := additions[i].widened()
		a.Replica().Add(ship.Part{
			Key: add.Key.Text(), Points: convert[ship.Point](add.Points), Through: add.Through, Inserted: true, Corrections: add.Corrections, Units: add.Units,
		})
	}
	return done
}

// shipCursors adds cursors to a leader's next frame. For logged, see ship.Cursor.
func (a *Archive) shipCursors(sink string, cursors []Cursor, logged bool) {
	if a.cfg.Role != ship.Leader {
		return
	}
	shipped := make([]ship.Cursor, len(cursors))
	for i, c := range cursors {
		shipped[i] = ship.Cursor{Sink: sink, Identity: c.Identity[:], Time: c.Time, Logged: logged}
	}
	a.Replica().AddCursors(shipped)
}

// deleteEverywhere deletes a range here, and replicates the deletion to the other members.
func (a *Archive) deleteEverywhere(ctx context.Context, key Key, from, until int64) (deleted int, err error) {
	err = a.Replica().Delete(ctx, ship.Deletion{Key: key.Text(), From: max(from, 1), Until: until}, func() (err error) {
		deleted, err = a.deleteRange(ctx, key, from, until)
		return err
	})
	return deleted, err
}

// shipForget makes the other members delete all that they have below a path.
func (a *Archive) shipForget(ctx context.Context, below model.Path) error {
	return a.Replica().Delete(ctx, ship.Deletion{Below: below.String(), From: 1, Until: math.MaxInt64}, func() error { return nil })
}

func convert[To, From Point | ship.Point](points []From) []To {
	converted := make([]To, len(points))
	for i, p := range points {
		converted[i] = To(p)
	}
	return converted
}
