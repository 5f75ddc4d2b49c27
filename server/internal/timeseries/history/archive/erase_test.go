package archive

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/server/internal/timeseries/history/archive/ship"
)

// copiesNamed returns the keys of copies in no order, of which every third is a canary.
func copiesNamed(count int) (all, canaries []Key) {
	for _, i := range rand.New(rand.NewPCG(1, 2)).Perm(count) {
		key := Key{Kind: "test", Type: model.TypeFloat64, Context: contextID(uint64(100 + i)), Via: "peer"}
		key.Address = model.Address{Path: model.MustPath(fmt.Sprint("/site/d", i, strings.Repeat("x", i%41))), Name: "kept"}
		if i%3 == 0 {
			key.Name = "canary"
			canaries = append(canaries, key)
		}
		all = append(all, key)
	}
	return all, canaries
}

func (r *rig) appendTo(keys []Key) {
	at := r.clock.Add(1000)
	for i := range keys {
		r.must(r.Append(r.t.Context(), []Addition{{Key: &keys[i], Points: []Point{sampleAt(at, 1)}, Through: at}}))
	}
	r.must(r.flush(r.t.Context(), false))
}

// expectErased looks for canaries in the files and in compressed rows, and counts what is left.
func (r *rig) expectErased(what string, kept, samples int, tables ...string) {
	r.t.Helper()
	ctx := r.t.Context()
	r.must(r.scrub(ctx))
	var all, packed []byte
	for _, suffix := range []string{"", "-wal"} {
		data, _ := os.ReadFile(r.file + suffix)
		all = append(all, data...)
	}
	for _, table := range tables {
		r.must(disk.EachRow(ctx, r.db.SQL, "SELECT data FROM "+table, nil, []any{&packed}, func() error {
			data, err := r.db.Unpack(packed)
			all = append(all, data...)
			return err
		}))
	}
	if n := bytes.Count(all, []byte("canary")); n > 0 {
		r.t.Errorf("%s has the name of an erased series %d times", what, n)
	}

	left, err := r.UnmountedCopies(ctx, []model.Path{model.Root})
	r.must(err)
	if len(left) != kept {
		r.t.Errorf("%s has %d series, want %d", what, len(left), kept)
	}
	for _, key := range left {
		got, err := r.Read(ctx, key, Range{From: 1, Until: r.clock.Load() + 1, Limit: 100})
		if points := slices.DeleteFunc(got.Points, Point.IsGap); err != nil || len(points) != samples {
			r.t.Fatalf("%s has %v of %s, error %v", what, points, key.Address, err)
		}
	}
}

func TestErasedCopiesLeaveNoBytes(t *testing.T) {
	needs.Time(t)
	r := newRig(t)
	all, canaries := copiesNamed(900)
	r.appendTo(all)
	r.store()
	_, err := r.Delete(t.Context(), canaries[0], 1, r.clock.Load()+1) // leaves a revision
	r.must(err)
	r.appendTo(all)

	r.must(r.Erase(t.Context(), canaries))
	r.expectErased("the archive", 600, 2, "journal")
	r.crash()
	r.start()
	r.must(r.Sync(t.Context()))
	r.expectErased("the restarted archive", 600, 2, "journal")
}

func TestErasureReachesEveryMember(t *testing.T) {
	c := newMembers(t)
	leader, follower, absent, fresh := c.add(ship.Leader), c.add(ship.Follower), c.add(ship.Follower), c.add(ship.Follower)
	all, canaries := copiesNamed(6)
	leader.appendTo(all)
	_, err := leader.Delete(t.Context(), canaries[0], 1, leader.clock.Load()+1)
	leader.must(err)
	c.now = leader.clock.Load()
	c.pull(follower, leader, true)
	follower.store()
	leader.appendTo(all)
	c.now = leader.clock.Load()
	c.pull(absent, leader, true)

	// The new leader lacks a frame, which it gets from a member that lacks the erasure.
	c.now += 5000
	c.become(leader, ship.Follower)
	c.become(follower, ship.Leader)
	follower.must(follower.Erase(t.Context(), canaries))
	c.pull(follower, absent, true)
	for name, r := range map[string]*rig{"the former leader": leader, "the absent member": absent, "a new member": fresh} {
		c.pull(r, follower, true)
		r.expectErased(name, 4, 2, "journal", "replica_frames")
	}
	follower.expectErased("the leader", 4, 2, "journal", "replica_frames")

	follower.appendTo(canaries)
	c.now = follower.clock.Load()
	c.pull(absent, follower, true)
	if tail, err := absent.Tail(t.Context(), canaries[0]); err != nil || tail.Time != c.now {
		t.Errorf("a series that is exported again ends at %v, error %v", tail, err)
	}
}
