package archive

import (
	"context"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
)

// story feeds one series at random, and remembers all that it was told.
type story struct {
	*rig
	rng     *rand.Rand
	key     Key
	began   int64
	told    map[int64]Point
	waiting []Point // readings that are yet to arrive
	value   float64
	// careless lets readings and deletions come after the samples of their time are gone.
	careless      bool
	cut           int64 // samples up to this time may be gone
	exact, marked int   // periods
}

// TestRollupsEqualAPlainComputation runs more seeds if BANYAN_SEEDS has their number.
func TestRollupsEqualAPlainComputation(t *testing.T) {
	needs.Time(t)
	seeds, err := strconv.Atoi(os.Getenv("BANYAN_SEEDS"))
	if err != nil {
		seeds = 4
	}
	for seed := range uint64(seeds) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			s := &story{rig: newRig(t), rng: rand.New(rand.NewPCG(seed, 34)), key: keyOf(model.TypeFloat64), told: map[int64]Point{}, careless: seed%2 == 1}
			s.key.Via, s.began = disk.ViaReceiver, s.now()
			for range 30 {
				s.measure()
				s.deliver()
				if seed%4 >= 2 {
					s.useSegments()
					s.store()
				}
				s.correct()
				s.retype()
				s.disturb()
				s.check()
			}
			if s.exact < 100 || s.cut == 0 {
				t.Errorf("%d periods were exact and %d marked; samples expired until %d", s.exact, s.marked, s.cut)
			}
		})
	}
}

// measure lets a counter run, which is sometimes reset, unreadable, or silent for days.
func (s *story) measure() {
	distance := []int64{20_000, 60_000, 200_000, 2 * Hour}[s.rng.IntN(4)]
	for range s.rng.IntN(int(min(700, 10*Day/distance))) {
		at := s.clock.Add(1 + s.rng.Int64N(2*distance))
		if s.rng.IntN(30) == 0 {
			at = s.clock.Add(Hour - at%Hour) // on a boundary
		}
		s.value += float64(s.rng.IntN(4)) * 0.1
		p := number(at, s.value)
		switch s.rng.IntN(150) {
		case 0:
			s.value = 0
		case 1:
			p = PointOf(at, model.Float64(-1), model.QualityNoReply)
		case 2:
			p = Point{Time: at, Code: GapOverload}
		case 3:
			p = number(at, math.NaN())
		}
		s.waiting = append(s.waiting, p)
	}
	s.clock.Add(s.rng.Int64N(1 << s.rng.IntN(29)))
}

// deliver sends most of the waiting readings in any order, and some old ones again.
func (s *story) deliver() {
	var batch []Point
	s.waiting = slices.DeleteFunc(s.waiting, func(p Point) bool {
		sent := s.rng.IntN(20) > 0 && (p.Time > s.now()-2*Day || s.rng.IntN(3) == 0)
		if sent {
			batch = append(batch, p)
		}
		return sent
	})
	for all, n := s.points(), s.rng.IntN(4); len(all) > 0 && n > 0; n-- {
		if p := all[s.rng.IntN(len(all))]; p.Code != GapDeleted {
			batch = append(batch, p)
		}
	}
	s.rng.Shuffle(len(batch), func(i, j int) { batch[i], batch[j] = batch[j], batch[i] })
	batch = slices.DeleteFunc(batch, func(p Point) bool { return !s.careless && p.Time <= s.cut+Day })
	for part := range slices.Chunk(batch, 1+len(batch)/2) {
		for _, p := range part {
			s.told[p.Time] = p
		}
		if additions := []Addition{{Key: &s.key, Points: codec.Retype(part, model.TypeFloat64, s.key.Type)}}; s.rng.IntN(2) == 0 {
			s.must(s.Insert(s.t.Context(), additions))
		} else {
			s.must(s.Append(s.t.Context(), additions))
		}
	}
}

// correct gives some readings other values.
func (s *story) correct() {
	for _, p := range s.points() {
		if s.rng.IntN(200) > 0 || !p.Good() || p.Time <= s.cut+Day {
			continue
		}
		s.told[p.Time] = number(p.Time, float64(s.rng.IntN(1000))/2)
		s.replace(s.key, codec.Retype([]Point{s.told[p.Time]}, model.TypeFloat64, s.key.Type)...)
	}
}

// retype sometimes changes the variable between whole numbers and decimals.
func (s *story) retype() {
	if s.rng.IntN(3) == 0 {
		s.key, _ = s.key.Retyped()
	}
}

func (s *story) points() []Point { return codec.InOrder(slices.Collect(maps.Values(s.told))) }

func (s *story) disturb() {
	ctx, age := s.t.Context(), s.now()-s.began
	switch n := s.rng.IntN(10); {
	case n < 2:
		s.must(s.Sync(ctx))
		s.crash()
		s.start()
	case n < 4:
		s.storeSeries(s.key)
		s.rule.Retention = time.Duration(1+s.rng.Int64N(age/2+1)) * time.Millisecond
		s.must(s.expire(ctx, s.settings.Load()))
		s.cut, s.rule.Retention = max(s.cut, s.now()-s.rule.Retention.Milliseconds()), 0
	case n < 6: // as the budget does
		level, through := disk.LevelRollups+s.rng.IntN(2), s.began+s.rng.Int64N(age/2+1)
		s.giveWay(s.key, level, through)
		s.cut = max(s.cut, through)
		if all := s.points(); level == disk.LevelDays && len(all) > 0 && all[len(all)-1].IsGap() && all[len(all)-1].Time <= through {
			clear(s.told) // the series had ended, and goes as a whole
		}
	case n < 8 && len(s.told) > 0:
		p := s.points()[s.rng.IntN(len(s.told))]
		from, until := max(s.points()[0].Time, p.Time-s.rng.Int64N(1<<s.rng.IntN(28))), p.Time+1+s.rng.Int64N(1<<s.rng.IntN(28))
		kept, err := s.Read(ctx, s.key, Range{From: 1, Until: 2, Limit: 1})
		s.must(err)
		if codec.BucketOf(p, model.TypeFloat64).Count == 0 || from <= s.cut+Day && !s.careless || from < kept.KeptFrom {
			return
		}
		want := 0
		maps.DeleteFunc(s.told, func(at int64, p Point) bool {
			if at >= from && at < until && !p.IsGap() {
				want++
			}
			return at >= from && at < until
		})
		deleted, err := s.Delete(ctx, s.key, from, until)
		s.must(err)
		if from > s.cut+Day && deleted != want {
			s.t.Fatalf("%d samples were deleted, want %d", deleted, want)
		}
		s.told[from] = Point{Time: from, Code: GapDeleted}
	}
}

func (r *rig) storeSeries(key Key) {
	r.must(r.withDisk(r.t.Context(), true, func() error { return r.storeBuffers(r.t.Context(), key) }))
}

// giveWay shortens a level of a series.
func (r *rig) giveWay(key Key, level int, through int64) {
	r.storeSeries(key)
	r.must(r.write(r.t.Context(), r.db, func(ctx context.Context, tx *disk.Tx) error {
		s, err := tx.DB.FindSeries(ctx, tx, key)
		if err != nil || s.ID == 0 {
			return err
		}
		return tx.Shorten(ctx, s.ID, level, through)
	}))
}

func (s *story) check() {
	all, now := s.points(), s.now()
	r := Range{From: s.began + s.rng.Int64N(now-s.began+1), Until: now + 1, Step: []int64{600_000, Hour, 5 * Hour, Day, 7 * Day}[s.rng.IntN(5)]}
	if r.Step >= Day && s.rng.IntN(2) == 0 {
		r.Zone = time.FixedZone("", []int{3600, -5 * 3600, 5*3600 + 1800}[s.rng.IntN(3)])
	}
	if s.rng.IntN(2) == 0 {
		r.From = s.began
	}
	got, err := s.Read(s.t.Context(), s.key, r)
	s.must(err)
	periods := Periods{Step: got.Step, Zone: r.Zone}
	for _, b := range Fill(got.Buckets, periods, r.From, now) {
		switch {
		case b.Time < got.KeptFrom:
		case !b.Estimated:
			s.exact++
			if want := plainly(all, b.Time, periods.End(b.Time), now); !alike(b, want) {
				s.t.Fatalf("%+v, step %d:\n got %+v\nwant %+v", r, got.Step, b, want)
			}
		case !s.careless && r.Zone == nil || b.Time >= got.SamplesFrom+Day:
			s.t.Fatalf("%+v, samples from %d: complete input is marked: %+v", r, got.SamplesFrom, b)
		default:
			s.marked++
		}
	}
	from := max(got.SamplesFrom, s.began)
	samples, err := s.Read(s.t.Context(), s.key, Range{From: from + 1, Until: math.MaxInt64, Limit: math.MaxInt})
	s.must(err)
	if !slices.Equal(codec.Retype(samples.Points, s.key.Type, model.TypeFloat64), all[max(0, codec.FirstFrom(all, from+1)-1):]) {
		s.t.Fatalf("the %d points from %d on are not those that were sent", len(samples.Points), from)
	}
}

// plainly computes a period from all points, with none of the archive's arithmetic.
func plainly(all []Point, from, until, now int64) (b Bucket) {
	var values []float64
	for i, p := range all {
		v, end := math.Float64frombits(p.Bits), min(until, now)
		if p.Code != 0 || math.IsNaN(v) {
			continue
		}
		if i+1 < len(all) {
			end = min(end, all[i+1].Time)
		}
		if held := end - max(p.Time, from); held > 0 {
			b.Held, b.Area = b.Held+held, b.Area+v*float64(held)
		}
		if p.Time >= from && p.Time < until {
			values = append(values, v)
		}
	}
	for i, v := range values {
		if b.Sum += v; i > 0 && v >= values[i-1] {
			b.Increase += v - values[i-1]
		} else if i > 0 {
			b.Increase += v
		}
	}
	if b.Count = int64(len(values)); b.Count > 0 {
		b.Min, b.Max, b.First, b.Last = slices.Min(values), slices.Max(values), values[0], values[len(values)-1]
	}
	return b
}

func alike(got, want Bucket) bool {
	near := func(a, b float64) bool { return math.Abs(a-b) <= 1e-9*max(1, math.Abs(b)) }
	return got.Count == want.Count && got.Held == want.Held && near(got.Sum, want.Sum) && near(got.Increase, want.Increase) &&
		(want.Held == 0 || near(got.Mean(), want.Area/float64(want.Held))) &&
		(want.Count == 0 || got.Min == want.Min && got.Max == want.Max && got.First == want.First && got.Last == want.Last)
}
