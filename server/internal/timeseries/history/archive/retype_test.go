package archive

import (
	"context"
	"fmt"
	"testing"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/server/internal/timeseries/history/archive/ship"
	"banyan/tree"
)

// meter gives a context one variable of a type and a unit, and records its values ten minutes apart.
func (r *rig) meter(t model.Type, unit string, values ...float64) Key {
	schema := &model.Schema{Kind: "meter", Variables: []model.Variable{{Name: "energy", Type: t, Unit: unit}}}
	copy(schema.Hash[:], t.String()+unit)
	key := r.put(2, "/devices/m", schema)[0]
	c, _ := r.cfg.Tree.Lookup(key.Path)
	for _, v := range values {
		var batch tree.Batch
		batch.Add(c.Slots.First, model.Sample{Value: Point{}.WithNumber(t, v).Value(t), Source: model.Time(r.clock.Add(600_000) * 1e6)})
		r.cfg.Tree.Publish(&batch)
		r.recorder.drain()
	}
	return key
}

func (r *rig) expectMeter(key Key, want string) {
	r.t.Helper()
	var got []any
	var sum float64
	for _, p := range r.result(key, always).Points {
		if _, reason := p.Quality(); p.Good() {
			got, sum = append(got, p.Number(key.Type)), sum+p.Number(key.Type)
		} else if p.Code != GapStopped {
			got = append(got, reason)
		}
	}
	for _, b := range r.result(key, Range{From: 1, Until: r.now() + 1, Step: Hour}).Buckets {
		sum -= b.Sum
	}
	if fmt.Sprint(got) != want || sum != 0 {
		r.t.Errorf("got %v, want %s; the rollups lack %v", got, want, sum)
	}
}

func TestSeriesContinuesInAnotherTypeAndUnit(t *testing.T) {
	for _, then := range []func(*rig){func(*rig) {}, (*rig).store, (*rig).restart} {
		r := newRig(t)
		r.meter(model.TypeInt64, "", 500)
		r.meter(model.TypeInt64, "Wh", 1000, 1250)
		then(r)
		r.expectMeter(r.meter(model.TypeFloat64, "kWh"), "[0.5 1 1.25]")
		r.meter(model.TypeFloat64, "kWh", 2.5)
		then(r)
		key := r.meter(model.TypeInt64, "kWh", 3)
		r.expectMeter(key, "[0.5 1 1.25 2.5 3]")

		r.replace(key, PointOf(r.result(key, always).Points[2].Time, model.Int64(2), model.QualityGood))
		r.store()
		r.expectMeter(key, "[0.5 1 2 2.5 3]")
		if removed, err := r.Removed(t.Context(), model.Root); err != nil || len(removed) > 0 {
			t.Errorf("these count as removed: %v, %v", removed, err)
		}
	}
}

func TestRollupThatMixesUnitsIsAnEstimate(t *testing.T) {
	r := newRig(t)
	r.clock.Add(Hour - r.now()%Hour)
	r.meter(model.TypeInt64, "Wh", 1000, 2000)
	key := r.meter(model.TypeFloat64, "kWh", 3, 4, 5, 6, 7, 8)
	r.giveWay(key, disk.LevelSamples, r.now())
	got := r.result(key, Range{From: 1, Until: r.now() + 1, Step: Hour}).Buckets
	if text := fmt.Sprint(got[0].First, got[0].Last, got[0].Estimated, got[1].Sum, got[1].Estimated); text != "1 5 true 21 false" {
		t.Errorf("got %s", text)
	}
}

func TestDeclaredUnitOfThePast(t *testing.T) {
	r := newRig(t)
	r.meter(model.TypeFloat64, "", 500)
	key := r.meter(model.TypeFloat64, "kWh")
	r.replace(key, sampleAt(r.clock.Add(Hour), 1)) // no live value has the new unit
	r.expectMeter(key, "[500 1 no-data]")
	r.store()

	for i, c := range []struct {
		declared []Declaration
		want     string
	}{
		{[]Declaration{{Until: r.now() + Day, Unit: "Wh"}}, "[0.5 1 no-data]"},
		{[]Declaration{{From: r.now(), Until: r.now() + 1, RecordedAs: disk.AnyUnit, Unit: "MWh"}}, "[500 1000 no-data]"},
		{nil, "[500 1 no-data]"},
	} {
		settings := *r.settings.Load()
		settings.UnitsOf = func(Key) []Declaration { return c.declared }
		r.Configure(&settings)
		r.expectMeter(key, c.want)
		r.must(r.expire(t.Context(), &settings))
		r.must(r.expire(t.Context(), &settings))
		if revisions, err := r.Revisions(t.Context(), 0, 10); err != nil || len(revisions) != i+1 || !revisions[i].Corrected {
			t.Errorf("copies must read it again once: %v, %v", revisions, err)
		}
	}
}

func TestLateReadingsKeepThePresentUnit(t *testing.T) {
	for _, former := range []string{"", "kW", "MWh"} {
		c := newMembers(t)
		r, follower := c.add(ship.Leader), c.add(ship.Follower)
		key := r.meter(model.TypeFloat64, former, 500, 1000, 1500)
		old := r.result(key, always).Points
		r.meter(model.TypeFloat64, "kWh", 4)
		late := []Point{sampleAt(old[0].Time, 0.25), sampleAt(old[2].Time, 2), sampleAt(old[2].Time+1000, 3)}
		_, err := r.ImportPart(t.Context(), key, Part{Samples: late, Hold: Hour, Replace: true})
		r.must(err)
		c.now = r.now()
		c.pull(follower, r, true)

		for _, member := range []*rig{r, follower} {
			member.settings.Load().UnitsOf = func(Key) []Declaration { return []Declaration{{Until: r.now() + Day, RecordedAs: former, Unit: "Wh"}} }
			member.expectMeter(key, "[0.25 1 2 3 4]")
		}
	}
}

func TestPastThatAReleaseHidComesBack(t *testing.T) {
	r := newRig(t)
	r.old = true
	execute := func(statement string, args ...any) {
		r.must(r.db.Write(t.Context(), func(ctx context.Context, tx *disk.Tx) error {
			_, err := tx.ExecContext(ctx, statement, args...)
			return err
		}))
	}
	old := r.meter(model.TypeInt64, "Wh", 500, 1000)
	r.store()
	execute("UPDATE series SET key = 'aside', identity = NULL")
	between := sampleAt(r.now()-1000, 0.75)
	_, err := r.Import(t.Context(), r.meter(model.TypeFloat64, "kWh", 1.5), []Point{between}, Hour)
	r.must(err)
	r.store()
	identity := old.Identity()
	execute("UPDATE series SET key = ?, identity = ? WHERE key = 'aside'", old.Text(), identity[:])
	execute(`ALTER TABLE revisions DROP corrected;
		ALTER TABLE series DROP corrected; ALTER TABLE series DROP declared; ALTER TABLE series DROP block_type`)

	r.old = false
	r.crash()
	r.start()
	r.expectMeter(r.meter(model.TypeFloat64, "kWh"), "[0.5 0.75 1 1.5]")
}
