package archive

import (
	"database/sql"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/server/internal/timeseries/history/archive/plan"
	"banyan/server/internal/timeseries/history/archive/rollup"

	"github.com/klauspost/compress/zstd"
)

// midnight is some weeks before the clock of a rig.
const midnight = 19_600 * Day

func receivedKey(name string, t model.Type) Key {
	key := keyOf(t)
	key.Name, key.Via = name, disk.ViaReceiver
	return key
}

func (r *rig) insert(key Key, points ...Point) {
	r.t.Helper()
	r.must(r.Insert(r.t.Context(), []Addition{{Key: &key, Points: points}}))
}

func (r *rig) read(key Key, from, until, step int64) Result {
	r.t.Helper()
	result, err := r.Read(r.t.Context(), key, Range{From: from, Until: until, Step: step, Limit: math.MaxInt})
	r.must(err)
	return result
}

func every(from, distance int64, n int, value func(i int) float64) (points []Point) {
	for i := range n {
		points = append(points, number(from+int64(i)*distance, value(i)))
	}
	return points
}

func TestMeanIsWeightedByTimeAtEveryLevel(t *testing.T) {
	r, key := newRig(t), receivedKey("plug", model.TypeFloat64)
	r.insert(key, number(midnight-Day, 20), number(midnight+13*Hour, 20), number(midnight+2*Day, 20))
	r.insert(key, every(midnight+12*Hour, 5000, 720, func(int) float64 { return 2000 })...)
	for level := range plan.Days + 1 {
		got := r.read(key, midnight, midnight+Day, Day)
		if b := got.Buckets[1]; b.Mean() != 102.5 || b.Held != Day || b.Estimated || (got.SamplesFrom > 0) != (level > 0) || (got.HoursFrom > 0) != (level > 1) {
			t.Errorf("level %d: the mean is %v, want 102.5: %+v", level, b.Mean(), got)
		}
		r.giveWay(key, level, midnight+30*Day)
	}
	got := r.read(key, midnight+40*Day, midnight+41*Day, Hour)
	if hours := Fill(got.Buckets, Periods{Step: got.Step}, midnight+40*Day, midnight+41*Day); len(hours) != 24 || hours[5].Mean() != 20 || got.KeptFrom != midnight+2*Day+1 {
		t.Errorf("the constant lost its value with its old rollups: %+v", got)
	}
}

func TestConstantKeepsItsValueWhenItsSamplesExpire(t *testing.T) {
	r, key := newRig(t), receivedKey("serial", model.TypeString)
	text := func(at int64, s string) Point { return PointOf(at, model.String(s), model.QualityGood) }
	r.insert(key, text(midnight, "old"), text(midnight+Hour, "new"))
	r.rule.Retention = time.Hour
	r.must(r.expire(t.Context(), r.settings.Load()))
	if got := r.read(key, 1, r.now(), 0); !slices.Equal(got.Points, []Point{text(midnight+Hour, "new")}) || got.KeptFrom != midnight+Hour {
		t.Errorf("got %+v", got)
	}
	r.insert(key, Point{Time: midnight + Day, Code: GapDisabled})
	r.must(r.expire(t.Context(), r.settings.Load()))
	if got := r.read(key, 1, r.now(), 0); len(got.Points) != 0 {
		t.Errorf("a series that has ended outlives its retention: %+v", got)
	}
}

func TestChangesOfStateOutliveTheirSamples(t *testing.T) {
	r, key := newRig(t), receivedKey("state", model.TypeString)
	var points []Point
	for i := range int64(2000) {
		points = append(points, PointOf(midnight+i*60_000, model.String([]string{"ok", "failed", "ok"}[i/700]), model.QualityGood))
	}
	r.insert(key, points...)
	r.rule.Retention = time.Hour
	r.must(r.expire(t.Context(), r.settings.Load()))
	if got := r.read(key, 1, r.now(), 0); !slices.Equal(got.Points, []Point{points[0], points[700], points[1400]}) || got.KeptFrom != 0 {
		t.Errorf("%d points are left, from %d", len(got.Points), got.KeptFrom)
	}
	r.rule.RollupRetention = time.Hour
	r.must(r.expire(t.Context(), r.settings.Load()))
	if got := r.read(key, 1, r.now(), 0); !slices.Equal(got.Points, points[1400:1401]) || got.KeptFrom != points[1400].Time {
		t.Errorf("%d points outlive rollup_retention, from %d", len(got.Points), got.KeptFrom)
	}
}

func TestRollupsOfTheSecondSchemaAreRead(t *testing.T) {
	r, key := newRig(t), keyOf(model.TypeFloat64)
	points := every(midnight, 60_000, 180, func(i int) float64 { return float64(i * i) })
	var hours []Bucket
	for _, p := range points {
		hours = rollup.Fold(hours, codec.BucketOf(p, key.Type), Hour)
	}
	old, err := sql.Open("sqlite3", r.file)
	r.must(err)
	packer, err := zstd.NewWriter(nil)
	r.must(err)
	last, identity := points[179].Time, key.Identity()
	_, err = old.ExecContext(t.Context(), disk.Schema1+disk.Schema2+`INSERT INTO series VALUES (1, ?, ?, 0, ?, ?, ?, 0);
		INSERT INTO blocks VALUES (1, 0, ?, ?, 90, ?), (1, 1, ?, ?, 3, ?)`, key.Text(), last, points[89].Time, identity[:], last,
		points[90].Time, last, packer.EncodeAll(EncodePoints(key.Type, points[90:]), nil), hours[0].Time, hours[2].Time, packer.EncodeAll(EncodeBuckets(hours), nil))
	r.must(err)
	r.must(old.Close())
	for range 2 {
		got := r.read(key, midnight, midnight+3*Hour, Hour).Buckets
		if len(got) != 3 {
			t.Fatalf("got %+v", got)
		}
		for i, b := range got {
			want := plainly(points, b.Time, b.Time+Hour, r.now())
			// The last hour still has all its samples.
			if b.Estimated != (i < 2) || b.Count != 60 || b.Sum != want.Sum || b.Held != Hour || math.Abs(b.Mean()*Hour/want.Area-1) > 0.05 || i == 2 && !alike(b, want) {
				t.Errorf("hour %d: got %+v, want %+v", i, b, want)
			}
		}
		r.giveWay(key, disk.LevelSamples, last)
	}
}

func TestContinuedImportCorrectsItsRollups(t *testing.T) {
	r, key := newRig(t), keyOf(model.TypeFloat64)
	points := every(midnight, 10_000, 1500, func(i int) float64 { return float64(i % 7) })
	for _, part := range [][]Point{points[:600], points[1200:], points[600:1200], points[100:900]} {
		_, err := r.Import(t.Context(), key, slices.Clone(part), 2*Hour)
		r.must(err)
	}
	for _, b := range r.read(key, midnight, midnight+4*Hour, Hour).Buckets {
		if want := plainly(points, b.Time, b.Time+Hour, r.now()); !alike(b, want) || b.Estimated || b.Gap {
			t.Errorf("got %+v, want %+v", b, want)
		}
	}
}

func TestMemberAdoptsRollupsWithoutSamples(t *testing.T) {
	from, to, key := newRig(t), newRig(t), receivedKey("meter", model.TypeFloat64)
	points := every(midnight, 180_000, 5000, func(i int) float64 { return float64(i) })
	from.insert(key, points...)
	from.giveWay(key, disk.LevelSamples, midnight+8*Day)
	from.giveWay(key, disk.LevelRollups, midnight+3*Day+5*Hour)
	to.insert(key, points[:100]...)
	to.insert(key, from.read(key, 1, from.now(), 0).Points...)
	coarse, err := from.storedRollups(t.Context(), key)
	from.must(err)
	for range 2 {
		to.must(to.adoptRollups(t.Context(), key, coarse))
		if got, want := to.read(key, 1, to.now(), Day), from.read(key, 1, from.now(), Day); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Fatalf("got %+v\nwant %+v", got, want)
		}
	}
}

// TestHeavyBudgetGivesWayLevelByLevel records until all levels are full, and compares the forecast
// of the first weeks with what came of it.
func TestHeavyBudgetGivesWayLevelByLevel(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	r, rng := newRig(t), rand.New(rand.NewPCG(1, 2))
	r.rule.Retention = 100 * 24 * time.Hour
	var predicted plan.Forecast
	for round := range 30 {
		from := r.clock.Add(10*Day) - 10*Day
		var additions []Addition
		for i := range 30 {
			key := receivedKey("v"+strconv.Itoa(i), model.TypeFloat64)
			additions = append(additions, Addition{Key: &key, Points: every(from, 200_000, 4320, func(int) float64 { return rng.Float64() })})
		}
		r.must(r.Insert(t.Context(), additions))
		if size := r.Status().Bytes; size > MinBytes {
			t.Fatalf("%d bytes on disk", size)
		}
		if round == 1 {
			var err error
			predicted, err = r.Forecast(t.Context())
			if breach, _ := r.Pressure(); err != nil || predicted.Short() != plan.Samples || !breach.At.IsZero() {
				t.Fatalf("no warning before the retention is broken: %+v, %+v, %v", predicted, breach, err)
			}
		}
	}
	got := r.read(receivedKey("v7", model.TypeFloat64), 1, r.now(), Hour)
	for level, from := range []int64{got.SamplesFrom, got.HoursFrom} {
		age := time.Duration(r.now()-from) * time.Millisecond
		if ratio := float64(age) / float64(predicted.Reach[level]); ratio < 0.7 || ratio > 1.5 {
			t.Errorf("level %d reaches back %s, and %s was predicted", level, age, predicted.Reach[level])
		}
	}
	if breach, _ := r.Pressure(); breach.Retention != r.rule.Retention || got.Step != Day || disk.CountOf(got.Buckets) != 30*4320 {
		t.Errorf("breach %+v; %d samples are in rollups of %d ms", breach, disk.CountOf(got.Buckets), got.Step)
	}
}

func TestBudgetFollowsTheDisk(t *testing.T) {
	const gb = 1_000_000_000
	for _, test := range []struct{ size, usable, own, want int64 }{
		{100 * gb, 90 * gb, 0, 50 * gb},
		{100 * gb, 10 * gb, 20 * gb, 30 * gb},
		{100 * gb, -gb, 20 * gb, 20*gb + maxHeadroom}, // others fill the disk
		{100 * gb, 0, 0, 1 << 30},
		{gb, gb, 0, gb / 2},
	} {
		if got := budgetOfDisk(test.size, test.usable, test.own); got != test.want || targetOf(got) < test.own {
			t.Errorf("%+v: got %d", test, got)
		}
	}
}

func TestRollupsTakeLittleSpace(t *testing.T) {
	rng, counter := rand.New(rand.NewPCG(1, 2)), 1e12
	packer, err := zstd.NewWriter(nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		name  string
		bytes float64 // without the times, which a context's variables share
		value func(int) float64
	}{
		{"constant", 0.3, func(int) float64 { return 0.1 }},
		{"counter", 22, func(int) float64 { counter += float64(rng.IntN(1e8)); return counter }},
		{"noise", 49, func(int) float64 { return rng.Float64() * 1e6 }},
	} {
		var hours []Bucket
		for _, p := range every(midnight, 60_000, 7*24*60, test.value) {
			p.Time += rng.Int64N(500)
			hours = rollup.Fold(hours, codec.BucketOf(p, model.TypeFloat64), Hour)
		}
		data := EncodeRollups(hours)
		if again, err := DecodeRollups(data, len(hours)); err != nil || !slices.Equal(again, hours) {
			t.Errorf("%s is decoded differently: %v", test.name, err)
		}
		data = codec.EncodeRollupBlock(hours)
		if again, err := disk.DecodeRollupBlock(data); err != nil || !slices.EqualFunc(again, hours, alike) {
			t.Errorf("%s is stored differently: %v", test.name, err)
		}
		size := float64(len(packer.EncodeAll(data[len(codec.EncodeRollupTimes(hours)):], nil))) / float64(len(hours))
		t.Logf("%s: %.1f bytes an hour", test.name, size)
		if size > test.bytes {
			t.Errorf("want at most %v", test.bytes)
		}
	}
}

func TestDeleteLeavesAGapAndSurvivesACrash(t *testing.T) {
	r, key := newRig(t), keyOf(model.TypeFloat64)
	r.number(10, 1)
	r.number(10, 4e9)
	wrong := r.now()
	r.must(r.flush(t.Context(), false))
	if n, err := r.Delete(t.Context(), key, wrong, wrong+1); n != 1 || err != nil {
		t.Fatalf("%d samples were deleted: %v", n, err)
	}
	r.clock.Add(5)
	r.expectAt(key, "[1 deleted]")
	if got := r.read(key, r.now(), r.now()+1, 0).Points; len(got) != 1 || got[0].Code != GapDeleted {
		t.Errorf("the deleted value still holds: %v", got)
	}
	r.number(10, 2)
	r.must(r.flush(t.Context(), true))
	r.crash()
	r.start()
	r.expect("[1 deleted 2 node-stopped]")
	if revisions, err := r.Revisions(t.Context(), 0, 10); err != nil || len(revisions) != 1 || !revisions[0].Deleted {
		t.Errorf("the revisions are %+v: %v", revisions, err)
	}
	if _, err := r.Delete(t.Context(), key, wrong, wrong); model.KindOf(err) != model.KindInvalid {
		t.Errorf("an empty range gives %v", err)
	}
}

func TestRollupRetentionEndsRollups(t *testing.T) {
	r, key := newRig(t), receivedKey("meter", model.TypeFloat64)
	r.insert(key, every(r.now()-30*Day, Hour, 30*24, func(i int) float64 { return float64(i) })...)
	r.rule.Retention, r.rule.RollupRetention = 24*time.Hour, 20*24*time.Hour
	r.must(r.expire(t.Context(), r.settings.Load()))
	got := r.read(key, 1, r.now(), Hour)
	if age := r.now() - got.KeptFrom; age < 20*Day || age > 21*Day || got.Step != Hour || disk.CountOf(got.Buckets) > 21*24 || disk.CountOf(got.Buckets) < 20*24 {
		t.Errorf("rollups of %d ms with %d samples reach back %d ms", got.Step, disk.CountOf(got.Buckets), age)
	}
}
