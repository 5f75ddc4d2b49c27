package archive

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"banyan/internal/testing/seedtest"
	"banyan/server/internal/timeseries/history/archive/ship"
)

// cursorsAt returns the cursors of some series at a time.
func cursorsAt(count int, at int64) []Cursor {
	cursors := make([]Cursor, count)
	for i := range cursors {
		sum := sha256.Sum256(fmt.Append(nil, i))
		cursors[i] = Cursor{Identity: Identity(sum[:]), Time: at}
	}
	return cursors
}

func (r *rig) raise(sink string, cursors []Cursor) {
	r.t.Helper()
	r.must(r.RaiseCursors(r.t.Context(), sink, cursors))
}

func (r *rig) expectCursors(what, sink string, cursors []Cursor) {
	r.t.Helper()
	want := map[Identity]int64{}
	for _, c := range cursors {
		want[c.Identity] = c.Time
	}
	if got, err := r.Cursors(r.t.Context(), sink); err != nil || !maps.Equal(got, want) {
		r.t.Fatalf("%s: the %d cursors of %s are not the %d expected ones (%v)", what, len(got), sink, len(want), err)
	}
}

func (r *rig) exec(statement string) {
	r.t.Helper()
	_, err := r.db.SQL.ExecContext(r.t.Context(), statement)
	r.must(err)
}

// pagesWritten returns how many pages some work appends to the write-ahead log.
func (r *rig) pagesWritten(work func()) int64 {
	_, err := r.db.TruncateLog(r.t.Context())
	r.must(err)
	work()
	info, err := os.Stat(r.file + "-wal")
	r.must(err)
	return info.Size() / 1024
}

// TestSavingCursorsWritesLittle sends 5,000 series of five devices in requests of 1,000.
func TestSavingCursorsWritesLittle(t *testing.T) {
	const series, perRequest, rounds = 5000, 1000, 5
	r := newRig(t)
	cursors := cursorsAt(series, r.now())
	r.raise("sink", cursors)

	pages := r.pagesWritten(func() {
		for range rounds {
			for i := range cursors {
				cursors[i].Time += 30_000 + int64(i/700)
			}
			for request := range slices.Chunk(cursors, perRequest) {
				r.raise("sink", request)
			}
		}
	})
	if pages > 2*rounds*series/perRequest {
		t.Errorf("%d requests wrote %d pages", rounds*series/perRequest, pages)
	}

	r.restart()
	r.expectCursors("after a restart", "sink", cursors)
}

// TestCursorsEqualAPlainModel mixes both ways to store cursors with merges, failed writes and restarts.
func TestCursorsEqualAPlainModel(t *testing.T) {
	r, rng := newRig(t), seedtest.Rand(t)
	want := map[string][]Cursor{"a": cursorsAt(20, 50), "b": cursorsAt(20, 60)}
	for sink, cursors := range want {
		r.raise(sink, cursors)
	}

	for step := range 200 {
		sink := []string{"a", "b"}[rng.IntN(2)]
		chosen := rng.Perm(20)[:1+rng.IntN(6)]
		var cursors []Cursor
		for _, i := range chosen {
			cursors = append(cursors, Cursor{Identity: want[sink][i].Identity, Time: want[sink][i].Time + rng.Int64N(100) - 20})
		}

		switch action := rng.IntN(20); action {
		case 0:
			r.restart()
		case 1:
			r.must(r.mergeCursorLog(t.Context()))
		case 2:
			r.exec("PRAGMA query_only = 1")
			if err := r.RaiseCursors(t.Context(), sink, cursors); err == nil {
				t.Fatal("a write that should fail has succeeded")
			}
			r.exec("PRAGMA query_only = 0")
		case 3:
			r.must(r.ReplaceCursors(t.Context(), sink, cursors))
			for n, i := range chosen {
				want[sink][i] = cursors[n]
			}
		default:
			r.cfg.NoCursorLog = func() bool { return action == 4 }
			r.raise(sink, cursors)
			for n, i := range chosen {
				want[sink][i].Time = max(want[sink][i].Time, cursors[n].Time)
			}
		}

		for sink, cursors := range want {
			r.expectCursors(fmt.Sprint("step ", step), sink, cursors)
		}
	}
}

// The rows after a damaged one must not be read with the numbers of the rows before it.
func TestDamagedCursorLogSkipsNoSample(t *testing.T) {
	r := newRig(t)
	first := cursorsAt(2, 100)
	r.raise("sink", first)

	r.restart()
	r.raise("sink", []Cursor{first[1], first[0]})
	r.raise("sink", []Cursor{{Identity: first[1].Identity, Time: 900}})
	r.exec("UPDATE cursor_log SET data = x'00' WHERE id = 2")
	r.expectCursors("with a damaged row", "sink", first)
}

func TestLongCursorLogIsMerged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		removed := cursorsAt(3, r.now())
		r.raise("removed", removed)
		r.restart()

		ctx, stop := context.WithCancel(t.Context())
		defer synctest.Wait()
		defer stop()
		go r.maintain(ctx)
		rowsAfterAFlush := func() int {
			time.Sleep(r.cfg.FlushEvery)
			synctest.Wait()
			return r.count("SELECT count(*) FROM cursor_log")
		}
		if n := rowsAfterAFlush(); n != 0 {
			t.Errorf("%d rows of an earlier run are left", n)
		}

		cursors := cursorsAt(4000, r.now())
		r.raise("sink", cursors)
		if n := rowsAfterAFlush(); n != 1 {
			t.Errorf("a short log has %d rows, want it left alone", n)
		}

		for range logCostPerSeries * cursorsPerCost {
			r.raise("sink", cursors)
		}
		if n := rowsAfterAFlush(); n != 0 {
			t.Errorf("%d rows of a long log are left", n)
		}
		r.expectCursors("after the merge", "sink", cursors)
		r.expectCursors("after the merge", "removed", removed)
	})
}

func TestCursorLogThatBeganEmptyIsNotMergedAfterAStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.raise("sink", cursorsAt(4000, r.now()))
		ctx, stop := context.WithCancel(t.Context())
		defer synctest.Wait()
		defer stop()
		go r.maintain(ctx)

		time.Sleep(r.cfg.FlushEvery)
		synctest.Wait()
		if n := r.count("SELECT count(*) FROM cursor_log"); n != 1 {
			t.Errorf("it has %d rows, want it left alone", n)
		}
	})
}

// expectOnlyTable checks that a release without the cursor log finds all cursors, and its own schema.
func (r *rig) expectOnlyTable(what string, count int, at int64) {
	r.t.Helper()
	rows := r.count(fmt.Sprint("SELECT count(*) FROM cursors WHERE time = ", at))
	if logs := r.count("SELECT count(*) FROM sqlite_schema WHERE name = 'cursor_log'"); rows != count || logs != 0 {
		r.t.Errorf("%s has %d cursors in their table, and %d logs", what, rows, logs)
	}
}

func TestCursorLogWaitsForTheLastMember(t *testing.T) {
	const series = 2000
	c := newMembers(t)
	leader, follower := c.add(ship.Leader), c.add(ship.Follower)
	mixed := true
	leader.cfg.NoCursorLog = func() bool { return mixed }
	send := func() {
		c.now += 1000
		leader.raise("sink", cursorsAt(series, c.now))
		c.pull(follower, leader, false)
	}

	send()
	leader.expectOnlyTable("the leader", series, c.now)
	follower.expectOnlyTable("the follower", series, c.now)

	mixed = false
	send()
	before := c.now
	send()
	if n := follower.count(fmt.Sprint("SELECT count(*) FROM cursors WHERE time >= ", before)); n != 0 {
		t.Errorf("the follower has rewritten %d rows", n)
	}
	c.become(follower, ship.Leader)
	follower.expectCursors("after a failover", "sink", cursorsAt(series, c.now))
}

func TestCursorLogOfAnotherSinkIsKeptApart(t *testing.T) {
	c := newMembers(t)
	leader, follower := c.add(ship.Leader), c.add(ship.Follower)
	leader.raise("a", cursorsAt(3, 100))
	leader.raise("b", cursorsAt(2, 200))
	c.pull(follower, leader, false)
	follower.expectCursors("from one offer", "a", cursorsAt(3, 100))
	follower.expectCursors("from one offer", "b", cursorsAt(2, 200))
}
