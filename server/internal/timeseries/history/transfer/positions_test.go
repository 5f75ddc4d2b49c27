package transfer

import (
	"context"
	"maps"
	"slices"
	"testing"

	"banyan/server/internal/timeseries/history/archive"
)

// expectStored compares the cursors that a job would find after a crash.
func (r *rig) expectStored(what string, want map[archive.Identity]int64) {
	r.t.Helper()
	if got, err := r.Archive.Cursors(r.t.Context(), r.positions.job); err != nil || !maps.Equal(got, want) {
		r.t.Errorf("%s: stored are %v (%v), want %v", what, got, err, want)
	}
}

func TestEachCommitIsStored(t *testing.T) {
	r, first, second := newRig(t, 1), archive.Identity{1}, archive.Identity{2}
	r.Archive.Configure(&archive.Settings{MaxBytes: archive.MinBytes})
	p := &r.positions
	if err := p.load(t.Context()); err != nil {
		t.Fatal(err)
	}
	commit := func() {
		t.Helper()
		if err := p.commit(t.Context(), eagerSeries); err != nil {
			t.Fatal(err)
		}
	}

	p.raise(first, 100)
	p.raise(first, 900)
	commit()
	p.raise(second, 200)
	r.expectStored("before the second is confirmed", map[archive.Identity]int64{first: 900})
	commit()
	r.expectStored("after both", map[archive.Identity]int64{first: 900, second: 200})

	p.lower(first, 300)
	p.raise(first, 400)
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	_ = p.commit(cancelled, eagerSeries) // what it cannot store must stay due
	commit()
	r.expectStored("after a wrong clock", map[archive.Identity]int64{first: 400, second: 200})
}

func TestCursorsKeepTheOrderOfSending(t *testing.T) {
	var list, newer cursorList
	var want []archive.Cursor
	for i := range byte(50) {
		list.set(archive.Identity{200 - i}, 1)
		newer.set(archive.Identity{151 + i}, 2)
		want = append(want, archive.Cursor{Identity: archive.Identity{200 - i}, Time: 2})
	}

	list.takeFrom(&newer)
	if !slices.Equal(list.cursors, want) || len(newer.cursors) > 0 {
		t.Errorf("got %v, and %v is left", list.cursors, newer.cursors)
	}
}
