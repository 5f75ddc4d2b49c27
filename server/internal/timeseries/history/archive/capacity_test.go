package archive

import (
	"context"
	"crypto/sha256"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/tree"
)

// ports makes a schema of numbers named v0, v1 and so on.
func ports(n int, unit string) *model.Schema {
	schema := &model.Schema{Kind: "port", Hash: sha256.Sum256(fmt.Append(nil, n, unit))}
	for i := range n {
		schema.Variables = append(schema.Variables, model.Variable{Name: fmt.Sprint("v", i), Type: model.TypeFloat64, Unit: unit})
	}
	return schema
}

// put creates or changes a context, lets the recorder notice, and returns the keys of its variables.
func (r *rig) put(id uint64, path string, schema *model.Schema) (keys []Key) {
	r.cfg.Tree.Apply([]tree.Put{{ID: contextID(id), Path: model.MustPath(path), Schema: schema}}, nil)
	r.notice()
	c, _ := r.cfg.Tree.Lookup(model.MustPath(path))
	for i := range schema.Variables {
		keys = append(keys, KeyOf(&c, &schema.Variables[i]))
	}
	return keys
}

func (r *rig) notice() {
	for range 2 {
		r.recorder.drain()
		r.recorder.lastHousekeeping = time.Time{}
		r.recorder.housekeep(false)
	}
}

// poll publishes a value for each variable of a context at one time, and none for a NaN.
func (r *rig) poll(after int64, at model.Path, values ...float64) {
	now := r.clock.Add(after)
	c, _ := r.cfg.Tree.Lookup(at)
	var batch tree.Batch
	for i, v := range values {
		if !math.IsNaN(v) {
			batch.Add(c.Slots.First+tree.Slot(i), model.Sample{Value: model.Float64(v), Source: model.Time(now * 1e6)})
		}
	}
	r.cfg.Tree.Publish(&batch)
	r.recorder.drain()
}

func (r *rig) limit(series int) {
	settings := *r.settings.Load()
	settings.MaxSeries, settings.RuleOf = series, func(k Key) *Rule { return &Rule{Record: k.Kind == "port"} }
	r.Configure(&settings)
	r.notice()
}

func (r *rig) result(key Key, span Range) Result {
	r.t.Helper()
	result, err := r.Read(r.t.Context(), key, span)
	r.must(err)
	return result
}

var always = Range{From: 1, Until: math.MaxInt64, Limit: 1 << 20}

// restart crashes after a flush, and opens the file as Run does.
func (r *rig) restart() {
	r.must(r.flush(r.t.Context(), true))
	r.crash()
	r.clock.Add(5000)
	r.start()
	r.must(r.withDisk(r.t.Context(), false, func() error { return nil }))
}

func TestRepeatsReadAsTheyWerePublished(t *testing.T) {
	needs.Time(t)
	for seed := range uint64(4) {
		r, rng, schema := newRig(t), rand.New(rand.NewPCG(seed, 1)), ports(8, "")
		keys, values, want := r.put(2, "/devices/p", schema), make([]float64, 8), make([][]Point, 8)
		check := func(i int, from int64) {
			t.Helper()
			got := r.result(keys[i], Range{From: from, Until: math.MaxInt64, Limit: 1 << 20}).Points
			if expected := want[i][max(0, codec.FirstFrom(want[i], from)-1):]; !slices.Equal(got, expected) {
				t.Fatalf("seed %d, v%d from %d: got %d points that differ from the %d published", seed, i, from, len(got), len(expected))
			}
		}
		for range 1500 {
			after, polled := []int64{60_000, 60_017, 59_950, 300}[rng.IntN(4)], make([]float64, 8)
			for i := range values { // the higher its number, the more often a variable changes or is left out
				if rng.IntN(200) < i*i {
					values[i] = float64(rng.IntN(3))
				}
				if polled[i] = values[i]; rng.IntN(200) < (i%4)*(i%4) {
					polled[i] = math.NaN()
				} else {
					want[i] = append(want[i], number(r.now()+after, values[i]))
				}
			}
			r.poll(after, keys[0].Path, polled...)
			switch n := rng.IntN(400); {
			case n < 12:
				r.must(r.flush(t.Context(), false))
			case n < 16:
				r.must(r.withDisk(t.Context(), true, func() error { return r.storeBuffers(t.Context(), keys[rng.IntN(8)]) }))
			case n < 20:
				r.checkpointDue = true
				r.must(r.flush(t.Context(), false))
			case n < 21:
				r.store()
			case n < 23:
				for i, points := range want {
					if n := len(points); n > 0 && !points[n-1].IsGap() {
						want[i] = append(points, Point{Time: max(r.now(), points[n-1].Time+1), Code: GapStopped})
					}
				}
				r.restart()
				r.put(2, "/devices/p", schema)
			case n < 60:
				check(rng.IntN(8), r.now()-rng.Int64N(3*Hour))
			}
		}
		for i := range keys {
			check(i, 1)
		}
	}
}

func TestUnchangedValuesTakeLittleRoom(t *testing.T) {
	t.Run("in the table", func(t *testing.T) { unchangedValuesTakeLittleRoom(t, true) })
	t.Run("in a segment", func(t *testing.T) { unchangedValuesTakeLittleRoom(t, false) })
}

func unchangedValuesTakeLittleRoom(t *testing.T, old bool) {
	const variables, polls = 48, 1024
	r, rng := newRig(t), rand.New(rand.NewPCG(1, 1))
	r.old = old
	keys := r.put(2, "/devices/p", ports(variables, ""))
	r.poll(1, keys[0].Path, make([]float64, variables)...)
	r.must(r.flush(t.Context(), false))
	for range polls - 1 {
		r.poll(60_000+rng.Int64N(2000), keys[0].Path, make([]float64, variables)...)
	}
	if r.buffered > 40*variables {
		t.Errorf("%d bytes in memory for each variable", r.buffered/variables)
	}
	r.store()
	var size, unused int
	size = r.count("SELECT (SELECT coalesce(sum(length(data)), 0) FROM blocks WHERE level = 0) + (SELECT coalesce(sum(length(data)), 0) FROM common)")
	if size += int(r.segmentBytes()); size == 0 || size > variables*polls/4 {
		t.Errorf("%.2f bytes a sample on disk", float64(size)/variables/polls)
	}
	if got := r.result(keys[47], always).Points; len(got) != polls {
		t.Errorf("%d of %d samples", len(got), polls)
	}
	_, err := r.Trim(t.Context(), model.MustPath("/devices"), 0)
	r.must(err)
	r.must(r.db.SQL.QueryRowContext(t.Context(), "SELECT count(*) FROM common").Scan(&unused))
	if unused > 0 {
		t.Errorf("%d lists of times have outlived their blocks", unused)
	}
}

func TestLimitNeverDisplacesASeriesWithHistory(t *testing.T) {
	r, schema := newRig(t), ports(4, "")
	r.limit(6)
	old := r.put(2, "/devices/water", schema)
	r.poll(10, old[0].Path, 1, 2, 3, 4)
	added := r.put(3, "/devices/added", schema)
	r.poll(10, added[0].Path, 1, 2, 3, 4)
	expect := func(want string, leftOut int) {
		t.Helper()
		got := ""
		for _, key := range slices.Concat(old, added) {
			result := r.result(key, always)
			got += map[[2]bool]string{{true, false}: "r", {false, true}: "u", {}: "-"}[[2]bool{result.Recording, result.Unrecorded}]
		}
		if status := r.Status(); got != want || status.LeftOut != leftOut || status.Full != (leftOut > 0) {
			t.Fatalf("got %s and %+v, want %s and %d left out", got, status, want, leftOut)
		}
	}
	expect("rrrrrruu", 2)
	for range 3 { // without new samples, and with the newcomer first
		r.restart()
		r.limit(6)
		r.put(3, "/devices/added", schema)
		expect("----rruu", 2)
		r.put(2, "/devices/water", schema)
		expect("rrrrrruu", 2)
		r.store()
	}
	r.limit(5)
	expect("rrrruruu", 3)
	r.cfg.Tree.Apply(nil, []tree.Removal{{Path: old[0].Path}})
	r.notice()
	expect("----rrrr", 0)
	r.poll(10, added[0].Path, 1, 2, 3, 4)

	r.restart() // a variable that does not come back gives up its place
	r.limit(4)
	r.put(2, "/devices/water", schema)
	expect("uuuu----", 4)
	r.clock.Add(reserveFor)
	r.store()
	r.notice()
	expect("rrrr----", 0)
}

func TestValuesKeepTheirUnit(t *testing.T) {
	for _, then := range []func(*rig){func(*rig) {}, (*rig).store, (*rig).restart} {
		r := newRig(t)
		var key Key
		for i, unit := range []string{"V", "W", "kW"} {
			key = r.put(2, "/devices/p", ports(1, unit))[0]
			r.poll(3*Hour, key.Path, 500*float64(i+1))
			r.poll(2*Hour, key.Path, 500*float64(i+1))
		}
		then(r)
		span := Range{From: 1, Until: r.now(), Limit: 100}
		if span.Until = r.result(key, always).Points[5].Time + 1; r.result(key, span).Unit != "kW" {
			t.Errorf("the unit is %q", r.result(key, span).Unit)
		}
		text := func() (got string) {
			for _, p := range r.result(key, span).Points {
				_, reason := p.Quality()
				got += fmt.Sprint(p.Number(key.Type), reason, " ")
			}
			return got
		}
		if got := text(); got != "0other-unit 0other-unit 1 1 1500 1500 " {
			t.Errorf("got %s", got)
		}
		if span.AnyUnit = true; text() != "500 500 1000 1000 1500 1500 " || len(r.result(key, span).Units) != 3 {
			t.Errorf("with any unit: %s", text())
		}
		var means []float64
		for _, b := range r.result(key, Range{From: 1, Until: span.Until, Step: Hour}).Buckets {
			if b.Count > 0 {
				means = append(means, b.Sum/float64(b.Count))
			}
		}
		if !slices.Equal(means, []float64{1, 1, 1500, 1500}) {
			t.Errorf("means %v", means)
		}
		r.put(2, "/devices/p", ports(1, "kW"))
		points := r.result(key, always).Points
		_, err := r.Import(t.Context(), key, []Point{number(points[0].Time+1, 3), number(points[2].Time+1, 2)}, 9*Hour)
		r.must(err)
		if span.AnyUnit = false; text() != "0other-unit 3 0other-unit 1 2 1 1500 1500 " {
			t.Errorf("after an import of kW among V and W: %s", text())
		}
	}
}

func TestRemovedSeriesAreListed(t *testing.T) {
	r := newRig(t)
	gone, shrunk, moved := r.put(2, "/devices/a", ports(1, "kWh")), r.put(3, "/devices/a/b", ports(2, "W")), r.put(4, "/devices/ab", ports(1, ""))
	began := r.now() + 10
	for _, key := range []Key{gone[0], shrunk[0], moved[0]} {
		r.poll(10, key.Path, 1, 2)
	}
	r.store()
	r.cfg.Tree.Apply([]tree.Put{{ID: contextID(4), Path: model.MustPath("/devices/c"), Schema: ports(1, "")}}, []tree.Removal{{Path: moved[0].Path}})
	r.put(3, "/devices/a/b", ports(1, "W"))
	r.cfg.Tree.Apply(nil, []tree.Removal{{Path: gone[0].Path}})
	if r.Settled() >= r.cfg.Tree.ChangeHead() {
		t.Error("it is settled before the recorder has seen the removal")
	}
	r.notice()
	if r.Settled() < r.cfg.Tree.ChangeHead() {
		t.Error("it is not settled after that")
	}
	for range 2 {
		for below, want := range map[string]int{"/": 2, "/devices/a": 2, "/devices/a/b": 1, "/devices/ab": 0} {
			if list, err := r.Removed(t.Context(), model.MustPath(below)); err != nil || len(list) != want {
				t.Fatalf("below %s: %v, %v", below, list, err)
			} else if want == 2 && (list[0] != Ended{Key: gone[0], Unit: "kWh", From: began, Until: r.now()} || list[1].Key != shrunk[1]) {
				t.Fatalf("below %s: %v", below, list)
			}
		}
		r.expectAt(gone[0], "[1 not-recorded]")
		r.store()
	}
}

func TestChangedNamesWhatHasNewPoints(t *testing.T) {
	r := newRig(t)
	keys, copied := r.put(2, "/devices/p", ports(2, "")), keyOf(model.TypeFloat64)
	copied.Via = "peer"
	r.poll(10, keys[0].Path, 1, 1)
	_, since, all := r.Changed(0)
	r.poll(1000, keys[0].Path, math.NaN(), 1)
	r.must(r.Append(t.Context(), []Addition{{Key: &copied, Points: []Point{number(5, 1)}}}))
	r.store() // the copy leaves memory
	changed, since, lost := r.Changed(since)
	if !all || lost || !slices.Equal(changed, []Key{keys[1], copied}) {
		t.Errorf("changed: %v, all: %v and %v", changed, all, lost)
	}
	r.clock.Add(Hour)
	if changed, _, all := r.Changed(since); all || len(changed) > 0 {
		t.Errorf("without new points: %v, %v", changed, all)
	}
}

func TestReadsDoNotWaitForTheWriter(t *testing.T) {
	r := newRig(t)
	r.number(10, 1)
	r.store()
	r.number(10, 2)
	r.must(r.withDisk(t.Context(), true, func() error {
		return r.write(t.Context(), r.db, func(ctx context.Context, tx *disk.Tx) error {
			_, err := tx.ExecContext(ctx, "UPDATE state SET alive = 1")
			r.must(err)
			return r.withReader(ctx, func(*disk.DB) error {
				r.expect("[1 2]")
				return nil
			})
		})
	}))
}

func TestReadsBesideCompactionSeeEachSampleOnce(t *testing.T) {
	r := newRig(t)
	keys := r.put(2, "/devices/p", ports(2, ""))
	r.poll(1000, keys[0].Path, 1, 1)
	r.store()
	ctx, stop := context.WithCancel(t.Context())
	var reading sync.WaitGroup
	reading.Go(func() {
		for before := 0; ctx.Err() == nil; {
			results, err := r.ReadMany(t.Context(), []Key{keys[0], keys[0]}, []Range{always, {From: 1, Until: 1 << 42, Step: 400 * Day}}, 0)
			if err != nil || len(results[0].Points) < before || int(results[1].Buckets[0].Count) != len(results[0].Points) {
				t.Errorf("after %d samples: %v, %v", before, results, err)
				return
			}
			before = len(results[0].Points)
		}
	})
	for range 40 {
		for range 30 {
			r.poll(1000, keys[0].Path, 1, 1)
		}
		r.must(r.withDisk(t.Context(), true, func() error { return r.storeBuffers(t.Context(), keys...) }))
	}
	stop()
	reading.Wait()
}

func TestSmallBuffersAreStoredWithinHours(t *testing.T) {
	needs.Time(t)
	r, schema := newRig(t), ports(fewSeries+1, "")
	r.limit(2 * fewSeries)
	keys, values := r.put(2, "/devices/p", schema), make([]float64, fewSeries+1)
	r.clock.Add(storeWithin - (r.now()+2*Hour)%storeWithin) // the beginning of this context's period
	stored := func(polls int) (n int) {
		for range polls {
			values[0] += 0.1
			r.poll(60_000, keys[0].Path, values...)
			if r.now()%(10*60_000) == 60_000 {
				r.must(r.flush(t.Context(), false))
			}
		}
		r.store()
		r.must(r.db.SQL.QueryRowContext(t.Context(), "SELECT count(*) FROM series").Scan(&n))
		return n
	}
	if n := stored(90); n != 1 {
		t.Errorf("%d series were stored, of which one changes", n)
	}
	r.restart()
	r.limit(2 * fewSeries)
	r.put(2, "/devices/p", schema)
	r.clock.Add(storeWithin)
	if n := stored(5); n != len(keys) {
		t.Errorf("%d of %d series were stored", n, len(keys))
	}
	if got := r.result(keys[fewSeries], always).Points; len(got) != 96 || got[90].Code != GapStopped {
		t.Errorf("got %v", got)
	}
}

func TestJournalRecoversFromAFailedFlush(t *testing.T) {
	r := newRig(t)
	for i, readOnly := range []bool{false, false, true, true, false, false} {
		r.number(1000, float64(i/2))
		if i > 0 {
			_, err := r.db.SQL.ExecContext(t.Context(), fmt.Sprint("PRAGMA query_only = ", readOnly))
			r.must(err)
		}
		if err := r.flush(t.Context(), false); (err != nil) != readOnly {
			t.Fatalf("flush %d: %v", i, err)
		}
	}
	r.restart()
	r.expect("[0 0 1 1 2 2 node-stopped]")
}

func TestFirstSampleNeedsNoGapIfTheRecorderWasOvertaken(t *testing.T) {
	r := newRig(t)
	r.publish(10, model.TypeInt64, model.Int64(1), model.QualityGood)
	r.recorder.drain()
	r.publish(10, model.TypeFloat64, model.Float64(1), model.QualityGood)
	r.recorder.reader.ConflateFrom(r.recorder.reader.Position())
	r.recorder.drain()
	r.expect("[1]")
	if r.Status().Gaps != 0 {
		t.Errorf("status %+v", r.Status())
	}
}
