package archive

import (
	"context"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/server/internal/timeseries/history/archive/runs"
	"banyan/server/internal/timeseries/history/archive/ship"
)

// members are the archives of a cluster, which share a clock and exchange by calls.
type members struct {
	t   *testing.T
	now int64
}

var measured = keyOf(model.TypeFloat64)

func newMembers(t *testing.T) *members { return &members{t: t, now: 1_700_000_000_000 / Day * Day} }

func (c *members) add(role Role) *rig {
	r := newRig(c.t)
	c.become(r, role)
	return r
}

// become kills a member, and starts it in a role.
func (c *members) become(r *rig, role Role) {
	r.crash()
	r.clock.Store(c.now)
	r.rule.Record = role != ship.Follower
	r.start()
	if r.cfg.Role = role; role != ship.Single {
		r.must(r.Replica().Ready(c.t.Context()))
	}
}

// record lets a leader record values, one after each step, and store them.
func (c *members) record(r *rig, step int64, values ...float64) (points []Point) {
	for _, v := range values {
		r.clock.Store(c.now)
		r.number(step, v)
		c.now += step
		points = append(points, sampleAt(c.now, v))
	}
	r.must(r.flush(c.t.Context(), false))
	return points
}

func sampleAt(at int64, v float64) Point { return Point{Time: at, Bits: math.Float64bits(v)} }

// pull copies what one member lacks from another, and reports whether that took a sweep.
func (c *members) pull(to, from *rig, sweeps bool) (swept bool) {
	ctx := c.t.Context()
	to.clock.Store(c.now)
	want, err := to.Replica().Want(ctx)
	to.must(err)
	offer, err := from.Replica().Offer(ctx, want)
	to.must(err)
	to.must(to.Replica().Accept(ctx, from.file, offer))
	sweep := to.Replica().PlanSweep(offer)
	if sweep != nil && sweeps {
		asked := *sweep
		to.must(from.Replica().Export(ctx, &asked, func(page *ship.Page) error { return to.Replica().AcceptPage(ctx, from.file, sweep, page) }))
	}
	return sweep != nil
}

func (c *members) forgetFrames(r *rig) {
	_, err := r.db.SQL.ExecContext(c.t.Context(), "DELETE FROM replica_frames")
	r.must(err)
}

func (c *members) expect(what string, r *rig, want ...[]Point) {
	c.t.Helper()
	for _, page := range []int{1000, 2} {
		if got := r.all(model.TypeFloat64, page); !slices.Equal(got, slices.Concat(want...)) {
			c.t.Fatalf("%s, in pages of %d:\n got %v\nwant %v", what, page, got, slices.Concat(want...))
		}
	}
}

func (c *members) hours(r *rig) []Bucket {
	r.clock.Store(c.now)
	got, err := r.Read(c.t.Context(), measured, Range{From: 1, Until: c.now + 1, Step: Hour})
	r.must(err)
	return got.Buckets
}

func gapAfter(points []Point, code uint16) []Point {
	return []Point{{Time: points[len(points)-1].Time + 1, Code: code}}
}

func TestFailoverLeavesAGapThatTheFormerLeaderFills(t *testing.T) {
	for _, sweeps := range []bool{false, true} {
		c := newMembers(t)
		a, b, third := c.add(ship.Leader), c.add(ship.Follower), c.add(ship.Follower)
		copied := c.record(a, 1000, 1, 2, 3)
		a.must(a.RaiseCursors(t.Context(), "sink", []Cursor{{Identity: measured.Identity(), Time: 7}}))
		c.pull(b, a, true)
		tail := c.record(a, 1000, 4, 5)
		acknowledged := []Point{sampleAt(c.now-400*Day, 9), {Time: c.now - 399*Day, Code: GapNoData}}
		a.must(a.Insert(t.Context(), []Addition{{Key: &measured, Points: acknowledged}}))
		c.now += 5000
		c.become(b, ship.Leader)
		next := c.record(b, 1000, 6, 7)
		c.expect("after the failover", b, copied, gapAfter(copied, GapFailover), next)
		if cursors, err := b.Cursors(t.Context(), "sink"); err != nil || cursors[measured.Identity()] != 7 {
			t.Errorf("the cursors are %v, %v", cursors, err)
		}

		c.become(a, ship.Follower)
		if sweeps {
			c.forgetFrames(a)
			c.pull(b, a, false)
			c.expect("before the sweep", b, copied, gapAfter(copied, GapNotLeader), next)
		}
		if c.pull(b, a, true) != sweeps {
			t.Errorf("a sweep was expected: %v", sweeps)
		}
		c.pull(a, b, true)
		c.pull(third, b, true)
		for name, r := range map[string]*rig{"the new leader": b, "the former leader": a, "the third": third} {
			c.expect(name, r, acknowledged, copied, tail, gapAfter(tail, GapFailover), next)
		}
		revisions, err := b.Revisions(t.Context(), 0, 10)
		if err != nil || !slices.ContainsFunc(revisions, func(r Revision) bool { return r.From <= tail[0].Time && r.Until > tail[1].Time }) {
			t.Errorf("sinks are not told of the filled time: %v, %v", revisions, err)
		}
	}
}

func TestNewMemberGetsRollupsWhoseSamplesAreGone(t *testing.T) {
	c := newMembers(t)
	a := c.add(ship.Leader)
	values := make([]float64, 4000)
	for i := range values {
		values[i] = float64(i * i % 97)
	}
	began := c.now
	c.record(a, 100_000, values...)
	a.must(a.RaiseCursors(t.Context(), "sink", []Cursor{{Identity: measured.Identity(), Time: 7}}))
	a.must(a.withDisk(t.Context(), true, func() error { return a.storeBuffers(t.Context(), measured) }))
	shortenTo(a, disk.LevelSamples, began+3*Day)
	shortenTo(a, disk.LevelRollups, began+Day-1)
	c.forgetFrames(a)

	b := c.add(ship.Follower)
	for range 2 {
		if _, err := b.db.SQL.ExecContext(t.Context(), "DELETE FROM replica_runs"); err != nil {
			t.Fatal(err)
		}
		c.become(b, ship.Follower)
		c.pull(b, a, true)
		for _, r := range []Range{{From: began, Step: Day}, {From: began + Day, Step: Hour}, {From: began, Limit: 10_000}} {
			r.Until = c.now + 1
			want, err := a.Read(t.Context(), measured, r)
			a.must(err)
			got, err := b.Read(t.Context(), measured, r)
			b.must(err)
			if want.HoursFrom != began+Day || got.HoursFrom != want.HoursFrom || got.SamplesFrom != want.SamplesFrom ||
				!slices.Equal(got.Points, want.Points) || !slices.Equal(got.Buckets, want.Buckets) {
				t.Fatalf("%+v:\n got %+v\nwant %+v", r, got, want)
			}
		}
	}
	if cursors, err := b.Cursors(t.Context(), "sink"); err != nil || cursors[measured.Identity()] != 7 {
		t.Errorf("the cursors are %v, %v", cursors, err)
	}
}

func shortenTo(r *rig, level int, through int64) {
	r.must(r.write(r.t.Context(), r.db, func(ctx context.Context, tx *disk.Tx) error {
		s, err := tx.DB.FindSeries(ctx, tx, measured)
		r.must(err)
		return tx.Shorten(ctx, s.ID, level, through)
	}))
}

func TestDeletedSamplesDoNotComeBack(t *testing.T) {
	for _, sweeps := range []bool{false, true} {
		c := newMembers(t)
		a, b, absent := c.add(ship.Leader), c.add(ship.Follower), c.add(ship.Follower)
		early := c.record(a, 1000, 1, 2, 3)
		c.pull(b, a, true)
		c.record(a, 1000, 4)
		c.pull(absent, a, true)
		c.now += 5000
		c.become(b, ship.Leader)
		next := c.record(b, 1000, 5)
		_, err := b.Delete(t.Context(), measured, early[1].Time, next[0].Time)
		b.must(err)
		corrected := []Point{sampleAt(early[2].Time, 30)}
		b.must(b.Insert(t.Context(), []Addition{{Key: &measured, Points: corrected}}))

		c.become(a, ship.Follower)
		if sweeps {
			c.forgetFrames(a)
			c.pull(a, b, true)
		}
		c.pull(b, a, true)
		c.pull(a, b, true)
		c.pull(absent, b, true)
		for name, r := range map[string]*rig{"the leader": b, "the former leader": a, "the absent one": absent} {
			got := slices.DeleteFunc(r.all(model.TypeFloat64, 100), Point.IsGap)
			if want := slices.Concat(early[:1], corrected, next); !slices.Equal(got, want) {
				t.Errorf("%s, with sweeps %v: %v, want %v", name, sweeps, got, want)
			}
		}
	}
}

func TestSweepWaitsForADeletion(t *testing.T) {
	c := newMembers(t)
	a, b := c.add(ship.Leader), c.add(ship.Follower)
	c.record(a, 1000, 1, 2, 3)
	c.forgetFrames(a)
	c.become(a, ship.Follower)
	c.become(b, ship.Leader)
	b.must(b.shipForget(t.Context(), device.Parent()))
	sweep := &ship.Sweep{From: 1, Until: c.now + 1}
	if err := a.Replica().Export(t.Context(), sweep, func(p *ship.Page) error { return b.Replica().AcceptPage(t.Context(), "a", sweep, p) }); model.KindOf(err) != model.KindConflict {
		t.Fatalf("a page from a member that lacks a deletion: %v", err)
	}
	c.now += 1000
	c.pull(a, b, true)
	c.pull(b, a, true)
	c.expect("the former leader", a)
	c.expect("the leader", b)
}

// Under 0.2.0 each member stored what it recorded while it led. The first was deposed without
// noticing at once, so that its gap lies in the term of the second.
func TestSeparateHistoriesAreMerged(t *testing.T) {
	c := newMembers(t)
	a, b := c.add(ship.Single), c.add(ship.Single)
	first, second := c.record(a, 1000, 1, 2), c.record(b, 1000, 3)
	a.clock.Store(c.now + 500)
	a.must(a.writeJournal(t.Context(), true))
	second = append(second, c.record(b, 1000, 4)...)
	c.now += 5000
	c.become(a, ship.Follower)
	c.become(b, ship.Follower)
	fresh := c.add(ship.Leader)
	fresh.Replica().SetMembers([]string{a.file, b.file})
	third := c.record(fresh, 1000, 5)
	lacking := []Point{{Time: 1, Code: GapNotLeader}}
	c.expect("before the others are heard", fresh, lacking, third)
	c.pull(fresh, a, true)
	c.pull(fresh, b, false)
	if got := fresh.all(model.TypeFloat64, 100); got[0] != lacking[0] || !c.hours(fresh)[1].Gap {
		t.Errorf("before the second is copied: %v, %+v", got, c.hours(fresh))
	}
	for _, pair := range [][2]*rig{{fresh, b}, {b, a}, {a, b}, {a, fresh}, {b, fresh}} {
		c.pull(pair[0], pair[1], true)
	}
	for name, r := range map[string]*rig{"the leader": fresh, "the first": a, "the second": b} {
		c.expect(name, r, first, second, gapAfter(second, GapStopped), third)
	}
}

// A hole laid over buckets must weigh like a stored gap, or else be marked as an estimate.
func TestHoleCountsLikeAStoredGap(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	periods, exact := Periods{Step: 100}, 0
	bucketsOf := func(points []Point, from int64) []Bucket {
		c := periods.Collect(from, 2000)
		for _, p := range points {
			b := codec.BucketOf(p, model.TypeFloat64)
			c.Add(&b)
		}
		return c.Finish(2000)
	}
	for range 2000 {
		hole := runs.Hole{From: 1001 + 2*random.Int64N(300)}
		hole.Until = hole.From + 1 + 2*random.Int64N(100)
		points := []Point{sampleAt(hole.Until, 3)}
		for range random.IntN(6) {
			if at := 900 + 2*random.Int64N(500); at < hole.From || at > hole.Until {
				points = append(points, sampleAt(at, float64(random.IntN(10))))
			}
		}
		points, from := codec.InOrder(points), 1000+100*random.Int64N(5)
		want := Fill(bucketsOf(markPoints(slices.Clone(points), hole, 1), from), periods, from, 2000)
		got := Fill(hole.Mark(bucketsOf(points, from), periods, from, 2000), periods, from, 2000)
		for i, b := range got {
			if w := want[i]; b.Held != w.Held || w.Gap && !b.Gap || b.Holds != w.Holds || !b.Estimated && b.Area != w.Area {
				t.Fatalf("%v with %+v from %d:\n got %+v\nwant %+v", points, hole, from, b, w)
			} else if b.Gap && b.Held > 0 && !b.Estimated {
				exact++
			}
		}
	}
	if exact < 500 {
		t.Errorf("only %d periods with a hole were exact", exact)
	}
}

func TestFramesThatTheDiskDoesNotTakeAreSwept(t *testing.T) {
	c := newMembers(t)
	a, b := c.add(ship.Leader), c.add(ship.Follower)
	first := c.record(a, Hour, 1)
	c.pull(b, a, true)
	a.Replica().Add(ship.Part{Points: slices.Repeat([]ship.Point{{Time: c.now}}, 500_000)})
	old := []Point{sampleAt(c.now-Day, 9)}
	a.must(a.Insert(t.Context(), []Addition{{Key: &measured, Points: old}}))
	second := c.record(a, 1000, 2)
	if !c.pull(b, a, true) {
		t.Error("there was no sweep")
	}
	c.expect("the follower", b, old, first, second)
}

func TestLeaderSaysWhatItLacks(t *testing.T) {
	const from, leading = 1500, 5000
	c := newMembers(t)
	c.now = leading
	r := c.add(ship.Leader)
	r.Replica().SetMembers([]string{"of 0.2.0"})
	gap, early, late := Point{Time: from, Code: GapNotLeader}, Point{Time: 900}, Point{Time: 5100}
	marked := func(from int64, result Result) *Result {
		r.markHoles(measured, Range{From: from, Until: 9000}, &result)
		return &result
	}
	for name, c := range map[string][2][]Point{
		"first term":      {marked(from, Result{Points: []Point{late}}).Points, {gap, late}},
		"all before it":   {marked(from, Result{Recording: true}).Points, {gap}},
		"not recorded":    {marked(from, Result{}).Points, nil},
		"led before":      {marked(from, Result{Points: []Point{early, late}}).Points, {{Time: 901, Code: GapNotLeader}, late}},
		"within the term": {marked(leading, Result{Points: []Point{late}}).Points, {late}},
	} {
		if !slices.Equal(c[0], c[1]) {
			t.Errorf("%s: %v, want %v", name, c[0], c[1])
		}
	}
	buckets := marked(from, Result{Step: 1000, Buckets: []Bucket{{Time: 5000, Begin: 5100, LastTime: 5100, Count: 1}}}).Buckets
	received, err := DecodeBuckets(EncodeBuckets(buckets), 10)
	if err != nil || len(received) != 2 || received[0].Time != 1000 || !received[0].Gap || received[1].Gap {
		t.Errorf("rollups: %+v, %v", received, err)
	}
}

func TestSweepRemovesTheStaleMarkThatALateReadingHas(t *testing.T) {
	c := newMembers(t)
	a, b := c.add(ship.Leader), c.add(ship.Follower)
	first := c.record(a, 1000, 1)
	stale := a.publish(2000, model.TypeFloat64, model.Float64(1), model.QualityStale)
	a.recorder.drain()
	c.now += 2000
	last := c.record(a, 1000, 3)
	c.pull(b, a, true)
	c.expect("before the late reading", b, first, []Point{stale}, last)
	c.now += Day
	a.clock.Store(c.now)
	late := []Point{sampleAt(stale.Time-1000, 2)}
	a.must(a.Insert(t.Context(), []Addition{{Key: &measured, Points: late, Through: last[0].Time}}))
	c.forgetFrames(a)
	c.pull(b, a, true)
	c.expect("the leader", a, first, late, last)
	c.expect("the member that was away", b, first, late, last)
}

func TestKilledLeaderHasWhatItsFramesHave(t *testing.T) {
	for _, role := range []Role{ship.Follower, ship.Leader} {
		c := newMembers(t)
		a := c.add(ship.Leader)
		want := c.record(a, 1000, 1)
		a.must(a.Replica().Beat(t.Context()))
		a.number(1000, 2)
		want = append(want, sampleAt(c.now+1000, 2))
		a.must(a.RaiseCursors(t.Context(), "sink", []Cursor{{Time: 7}})) // a transaction that is no flush
		c.now += 1001
		c.become(a, role)
		a.must(a.Replica().Beat(t.Context()))
		c.expect("after the restart", a, want)
	}
}
