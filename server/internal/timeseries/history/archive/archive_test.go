package archive

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

var device = model.MustPath("/devices/d")

// rig is an archive of one context with a variable of each type. The test does the work of the two
// goroutines itself, and sets the clock.
type rig struct {
	*Archive
	t     *testing.T
	file  string
	clock atomic.Int64
	at    tree.Context
	rule  Rule
	full  error
	filed bool // even single series go into segments
	old   bool // it keeps to the format of earlier releases
}

func newRig(t *testing.T) *rig {
	r := &rig{t: t, file: filepath.Join(t.TempDir(), "history.db"), rule: Rule{Record: true}}
	r.clock.Store(1_700_000_000_000)
	r.start()
	t.Cleanup(r.crash)
	return r
}

func (r *rig) start() {
	now := func() time.Time { return time.UnixMilli(r.clock.Load()) }
	schema := &model.Schema{Kind: "test"}
	for t := model.TypeBool; t <= model.TypeDuration; t++ {
		schema.Variables = append(schema.Variables, model.Variable{Name: t.String(), Type: t})
	}
	live := tree.New(tree.Config{Now: now, FirstChange: 1})
	live.Apply([]tree.Put{{ID: contextID(1), Path: device, Schema: schema}}, nil)
	r.at, _ = live.Lookup(device)
	cfg := Config{File: r.file, Tree: live, Now: now, Log: hclog.NewNullLogger(), Writable: func() error { return r.full }}
	cfg.OldFormat = func(context.Context) bool { return r.old }
	r.Archive = New(cfg, &Settings{
		MaxBytes: MinBytes, MaxSeries: 100, MaxRate: 1_000_000,
		RuleOf: func(Key) *Rule { return &r.rule }, Reaches: func(model.Path) bool { return true },
	})
	if r.filed {
		r.segments.minSeries = 1
	}
	r.recorder.drain()
}

// useSegments sends even single series into segments.
func (r *rig) useSegments() { r.filed, r.segments.minSeries = true, 1 }

func (r *rig) crash() {
	if r.db != nil {
		r.must(r.db.Close())
	}
}

func (r *rig) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *rig) store() {
	r.must(r.flush(r.t.Context(), false))
	r.must(r.compact(r.t.Context()))
}

func contextID(number uint64) model.ContextID {
	return model.ContextID{Node: model.NodeID{1}, Epoch: model.Epoch{Ordinal: 1, Random: 1}, Number: number}
}

func keyOf(t model.Type) Key {
	return Key{Address: model.Address{Path: device, Name: t.String()}, Kind: "test", Type: t, Context: contextID(1)}
}

// publish advances the clock and publishes a sample, which the recorder has yet to read.
func (r *rig) publish(after int64, t model.Type, value model.Value, quality model.Quality) Point {
	now := r.clock.Add(after)
	var batch tree.Batch
	batch.Add(r.at.Slots.First+tree.Slot(t-1), model.Sample{Value: value, Quality: quality, Source: model.Time(now * 1e6)})
	r.cfg.Tree.Publish(&batch)
	return PointOf(now, value, quality)
}

func (r *rig) number(after int64, v float64) {
	r.publish(after, model.TypeFloat64, model.Float64(v), model.QualityGood)
	r.recorder.drain()
}

func (r *rig) all(t model.Type, page int) (points []Point) {
	for from := int64(1); from != 0; {
		got, err := r.Read(r.t.Context(), keyOf(t), Range{From: from, Until: math.MaxInt64, Limit: page})
		r.must(err)
		if n := len(points); n > 0 && got.Points[0] != points[n-1] {
			r.t.Fatalf("the point before %d is %v, want %v", from, got.Points[0], points[n-1])
		}
		points, from = append(points, got.Points[min(len(points), 1):]...), got.Next
	}
	return points
}

// expect compares the float series with a text of values and reasons.
func (r *rig) expect(want string) {
	r.t.Helper()
	var got []any
	for _, p := range r.all(model.TypeFloat64, 1000) {
		if _, reason := p.Quality(); p.Good() {
			got = append(got, p.Number(model.TypeFloat64))
		} else {
			got = append(got, reason)
		}
	}
	if fmt.Sprint(got) != want {
		r.t.Fatalf("got %v, want %s", got, want)
	}
}

func randomValue(rng *rand.Rand, t model.Type) model.Value {
	switch t {
	case model.TypeBool:
		return model.Bool(rng.IntN(2) == 0)
	case model.TypeString:
		return model.String([]string{"", "up", "größe\x00\n"}[rng.IntN(3)])
	case model.TypeBytes:
		return model.Bytes([]byte{byte(rng.Uint32()), 0xff})
	case model.TypeFloat64:
		odd := []float64{math.NaN(), math.Inf(-1), math.Copysign(0, -1), math.SmallestNonzeroFloat64, 1e18, 51.846000000000004, rng.NormFloat64()}
		if rng.IntN(10) == 0 {
			return model.Float64(odd[rng.IntN(len(odd))])
		}
		return model.Float64(float64(rng.IntN(2000)-1000) / 10)
	}
	return model.Scalar(t, rng.Uint64()>>(rng.IntN(2)*50))
}

func TestWhatIsReadIsWhatWasPublished(t *testing.T) {
	needs.Time(t)
	for seed := range uint64(3) { // the higher the seed, the sparser the samples
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			r, rng, want := newRig(t), rand.New(rand.NewPCG(seed, 0)), map[model.Type][]Point{}
			if seed%2 == 1 {
				r.useSegments()
			}
			for i := range 12_000 {
				typ, quality := model.Type(1+rng.IntN(7)), model.QualityGood
				value := randomValue(rng, typ)
				if n := rng.IntN(40); n < 2 {
					quality = model.QualityNoReply
				} else if n == 2 {
					quality, value = model.QualityNotRead, model.Value{}
				}
				want[typ] = append(want[typ], r.publish(2+rng.Int64N(1<<rng.IntN(19+2*int(seed))), typ, value, quality))
				r.recorder.drain()
				switch n := rng.IntN(2000); {
				case n < 2:
					r.store()
				case n < 3 || i == 6000:
					r.must(r.flush(t.Context(), true))
					if rng.IntN(2) == 0 { // as if it died in the middle of a compaction
						_, err := r.compactSome(t.Context(), []*series{r.inMemory(keyOf(typ))})
						r.must(err)
					}
					r.crash()
					for typ, points := range want {
						if last := points[len(points)-1]; !last.IsGap() {
							want[typ] = append(points, Point{Time: max(r.now(), last.Time+1), Code: GapStopped})
						}
					}
					r.clock.Add(5000)
					r.start()
				}
			}
			for typ, points := range want {
				if got := r.all(typ, 1+rng.IntN(700)); !slices.Equal(got, points) {
					t.Fatalf("%s: read %d points that differ from the %d published", typ, len(got), len(points))
				}
			}
			r.checkRollups(want, 600_000)
			r.checkRollups(want, 3*Hour)
			r.store()
			r.clock.Add(Hour)
			r.rule.Retention = time.Minute
			r.must(r.expire(t.Context(), r.settings.Load()))
			floats := want[model.TypeFloat64]
			if left := r.all(model.TypeFloat64, 10); !slices.Equal(left, floats[len(floats)-1:]) {
				t.Fatalf("%d samples outlived their retention, want only the one that still holds", len(left))
			}
			r.checkRollups(want, Hour)
		})
	}
}

func (r *rig) checkRollups(published map[model.Type][]Point, step int64) {
	r.t.Helper()
	for typ, points := range published {
		if !Numeric(typ) {
			continue
		}
		want := map[int64][]float64{}
		for _, p := range points {
			if v := p.Number(typ); p.Good() && !math.IsNaN(v) && !math.IsInf(v, 0) {
				want[p.Time/step*step] = append(want[p.Time/step*step], v)
			}
		}
		got, err := r.Read(r.t.Context(), keyOf(typ), Range{From: 1, Until: r.now() + 10, Step: step})
		r.must(err)
		for _, b := range got.Buckets {
			values, sum, size := want[b.Time], 0.0, 0.0
			for _, v := range values {
				sum, size = sum+v, size+math.Abs(v)
			}
			if b.Count != int64(len(values)) || b.Count > 0 && (b.Min != slices.Min(values) || b.Max != slices.Max(values) || math.Abs(b.Sum-sum) > size*1e-12) {
				r.t.Fatalf("%s, step %d: rollup %+v of %v", typ, step, b, values)
			}
			delete(want, b.Time)
		}
		if len(want) > 0 {
			r.t.Fatalf("%s, step %d: %d rollups are missing", typ, step, len(want))
		}
	}
}

func TestLostSamplesAreGaps(t *testing.T) {
	r := newRig(t)
	r.number(10, 1)
	r.must(r.flush(t.Context(), false))
	r.number(10, 2) // lost in the crash
	r.crash()
	r.start()
	r.number(10, 3)
	r.recorder.credit, r.recorder.refilled = -1e9, time.Now()
	r.publish(10, model.TypeFloat64, model.Float64(4), model.QualityGood)
	if r.recorder.drain() {
		t.Fatal("the recorder goes on without credit")
	}
	r.publish(10, model.TypeFloat64, model.Float64(5), model.QualityGood)
	r.publish(10, model.TypeFloat64, model.Float64(6), model.QualityGood)
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	r.recorder.shed(ended)
	r.recorder.credit = 1000
	r.recorder.drain()
	r.buffered += MinBytes
	r.number(10, 7)
	r.buffered -= MinBytes
	r.number(10, 8)
	r.cfg.Tree.Apply(nil, []tree.Removal{{Path: device}})
	r.recorder.drain()
	r.recorder.housekeep(false)
	r.expect("[1 node-stopped 3 4 overload 6 storage 8 not-recorded]")
	if status := r.Status(); status.Gaps != 2 || status.Series != 0 {
		t.Errorf("status %+v", status)
	}
}

// TestSamplesWaitWhileTheFileOpens: a large node polls its devices for seconds before its recorder
// begins, and they publish more than the ring's minimum.
func TestSamplesWaitWhileTheFileOpens(t *testing.T) {
	r := newRig(t)
	r.recorder.reader.Close()
	r.Archive = New(r.cfg, r.settings.Load())
	for v := range 3 {
		r.publish(5000, model.TypeFloat64, model.Float64(float64(v)), model.QualityGood)
		for range 40_000 {
			r.publish(0, model.TypeBool, model.Bool(true), model.QualityGood)
		}
	}
	r.recorder.drain()
	r.expect("[0 1 2]")
}

func TestIntervalAndDeadband(t *testing.T) {
	r := newRig(t)
	r.rule.Interval, r.rule.Deadband = time.Second, 0.5
	for v := range 7 {
		r.number(400, float64(v))
	}
	r.number(1000, 6.5)
	r.publish(1, model.TypeFloat64, model.Float64(6), model.QualityNoReply)
	r.number(1, 6)
	r.number(1, 9) // the last change comes too early, and must not be lost
	r.recorder.housekeep(true)
	r.expect("[0 3 6 no-response 6 9]")
}

func TestImportJoinsAndRepeats(t *testing.T) {
	r := newRig(t)
	r.number(10, 9)
	add := func(want int, minutes ...int64) {
		t.Helper()
		var points []Point
		for _, m := range minutes {
			points = append(points, PointOf(r.now()+(m-100)*60_000, model.Float64(float64(m)), model.QualityGood))
		}
		if added, err := r.Import(t.Context(), keyOf(model.TypeFloat64), points, 180_000); err != nil || added != want {
			t.Fatalf("added %d, want %d: %v", added, want, err)
		}
	}
	add(2, 4, 3)
	add(2, 1, 2)
	add(4, 5, 6, 7, 20)
	add(0, 1, 2, 100)
	r.expect("[1 2 3 4 5 6 7 no-data 20 no-data 9]")
}

func TestStorageStaysWithinItsBudget(t *testing.T) {
	needs.Time(t)
	r, noise := newRig(t), rand.NewChaCha8([32]byte{})
	var last Point
	for range 40 {
		for range 500 {
			text := make([]byte, MaxText)
			_, _ = noise.Read(text)
			last = r.publish(1000, model.TypeBytes, model.Bytes(text), model.QualityGood)
		}
		r.recorder.drain()
		r.must(r.flush(t.Context(), false))
		_, err := r.compactSome(t.Context(), []*series{r.inMemory(keyOf(model.TypeBytes))})
		r.must(err)
		_, err = r.db.SQL.ExecContext(t.Context(), "DELETE FROM journal")
		r.must(err)
		if r.Status().Bytes > MinBytes {
			t.Fatalf("%d bytes on disk", r.Status().Bytes)
		}
	}
	if kept := r.all(model.TypeBytes, 40_000); len(kept) < 5000 || len(kept) > 16_000 || kept[len(kept)-1] != last {
		t.Errorf("%d of 20,000 samples are left, or not the newest", len(kept))
	}
}

func TestIdleArchiveMakesNoFile(t *testing.T) {
	r := newRig(t)
	r.store()
	r.expect("[]")
	if _, err := os.Stat(r.file); err == nil {
		t.Error("history.db exists")
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(EncodePoints(model.TypeFloat64, []Point{{Time: 1, Bits: 7}, {Time: 5, Code: GapStopped}}))
	f.Add(EncodeBuckets([]Bucket{{Time: Hour, Count: 1, Sum: 0.1}}))
	f.Add(EncodeRollups([]Bucket{{Time: Hour, Count: 1, Sum: 0.1}}))
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, typ := range []model.Type{model.TypeFloat64, model.TypeInt64, model.TypeString} {
			if points, err := DecodePoints(typ, data, 100); err == nil {
				if again, err := DecodePoints(typ, EncodePoints(typ, points), 100); err != nil || !slices.Equal(points, again) {
					t.Fatalf("%v became %v: %v", points, again, err)
				}
			}
		}
		_, _ = DecodeBuckets(data, 100)
		_, _ = DecodeRollups(data, 100)
	})
}
