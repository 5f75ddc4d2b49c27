package archive

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
)

// fleet feeds enough copied series for segments, and keeps a plain model of them: their points by time.
type fleet struct {
	*rig
	rng   *rand.Rand
	began int64
	keys  []Key
	told  []map[int64]Point
	gone  []int64 // samples up to this time may have expired
	rules [2]Rule // of the even and the odd series
}

const fleetSize = 80

func newFleet(r *rig, seed uint64) *fleet {
	f := &fleet{rig: r, rng: rand.New(rand.NewPCG(seed, 113)), began: r.now(), gone: make([]int64, fleetSize)}
	for i := range fleetSize {
		key := Key{Kind: "test", Type: model.TypeFloat64, Context: contextID(uint64(100 + i)), Via: "peer"}
		key.Address = model.Address{Path: model.MustPath(fmt.Sprint("/site/d", i)), Name: "v"}
		f.keys, f.told = append(f.keys, key), append(f.told, map[int64]Point{})
	}
	f.configure(64 << 20)
	return f
}

func (f *fleet) configure(budget int64) {
	settings := *f.settings.Load()
	settings.MaxBytes = budget
	settings.RuleOf = func(key Key) *Rule { return &f.rules[key.Context.Number%2] }
	f.settings.Store(&settings)
}

func (f *fleet) reopen() {
	budget := f.Budget()
	f.crash()
	f.start()
	f.configure(budget)
}

// advance appends some hours of samples. Most series have one every two minutes, and some are nearly silent.
func (f *fleet) advance(hours int64) {
	from, until := f.now(), f.clock.Add(hours*Hour)
	var additions []Addition
	for i := range f.keys {
		add, distance := Addition{Key: &f.keys[i], Through: until}, []int64{120_000, 120_000, 120_000, 120_000, 120_000, 1800_000, 30 * Hour}[i%7]
		for at := from - from%distance + distance; at <= until; at += distance {
			p := number(at-at/distance*7919%50, float64(f.rng.IntN(1+i%5*100))/10)
			if f.rng.IntN(200) == 0 {
				p = Point{Time: p.Time, Code: GapOverload}
			}
			if _, known := f.told[i][p.Time]; !known && p.Time > from {
				add.Points, f.told[i][p.Time] = append(add.Points, p), p
			}
		}
		additions = append(additions, add)
	}
	f.must(f.Append(f.t.Context(), additions))
}

func (f *fleet) points(i int) []Point { return codec.InOrder(slices.Collect(maps.Values(f.told[i]))) }

// change adds late samples to a series, corrects one, or deletes some, where none has expired.
func (f *fleet) change(i int) {
	ctx, key, all := f.t.Context(), f.keys[i], f.points(i)
	all = all[codec.FirstFrom(all, f.gone[i]+2*Day*min(1, f.gone[i])):]
	if len(all) == 0 {
		return
	}

	p := all[f.rng.IntN(len(all))]
	switch n := f.rng.IntN(4); {
	case !p.Good():
	case n < 2:
		late := number(p.Time+1+f.rng.Int64N(100_000), 0.05)
		if _, known := f.told[i][late.Time]; !known && late.Time < f.now() {
			f.told[i][late.Time] = late
			f.must(f.Insert(ctx, []Addition{{Key: &key, Points: []Point{late}}}))
		}
	case n == 2:
		f.told[i][p.Time] = number(p.Time, 1000+f.rng.Float64())
		f.must(f.InsertCopied(ctx, []Addition{{Key: &key, Points: []Point{f.told[i][p.Time]}}}))
	default:
		until := min(f.now(), p.Time+f.rng.Int64N(1<<f.rng.IntN(28))) + 1
		maps.DeleteFunc(f.told[i], func(at int64, _ Point) bool { return at >= p.Time && at < until })
		f.told[i][p.Time] = Point{Time: p.Time, Code: GapDeleted}
		_, err := f.Delete(ctx, key, p.Time, until)
		f.must(err)
	}
}

func (f *fleet) purge(i int) {
	f.must(f.Erase(f.t.Context(), f.keys[i:i+1]))
	clear(f.told[i])
	f.gone[i] = 0
}

func (f *fleet) sweep() {
	for i := range f.keys {
		if retention := f.rules[i%2].Retention; retention > 0 {
			f.gone[i] = max(f.gone[i], f.now()-retention.Milliseconds())
		}
	}
	f.must(f.expire(f.t.Context(), f.settings.Load()))
}

// stored returns the points of a series without the gap at the end of a copy.
func (f *fleet) stored(i int, from, until int64) (Result, []Point) {
	got, err := f.Read(f.t.Context(), f.keys[i], Range{From: from, Until: until, Limit: math.MaxInt})
	f.must(err)
	return got, slices.DeleteFunc(got.Points, func(p Point) bool { return p.Code == GapNotCopied })
}

// check compares a range of samples and the hourly rollups of a series with the model.
func (f *fleet) check(i int, whole bool) {
	f.t.Helper()
	all, now := f.points(i), f.now()
	from, until := max(f.gone[i], f.began)+1, now+1
	if !whole {
		from += f.rng.Int64N(until - from)
		until = min(until, from+1+f.rng.Int64N(1<<f.rng.IntN(30)))
	}

	got, points := f.stored(i, from, until)
	want := all[max(0, codec.FirstFrom(all, from)-1):codec.FirstFrom(all, until)]
	if !slices.Equal(points, want) || got.SamplesFrom > f.gone[i]+Hour {
		f.t.Fatalf("series %d from %d until %d, complete from %d: got %d points, want %d", i, from, until, got.SamplesFrom, len(points), len(want))
	}

	hours, err := f.Read(f.t.Context(), f.keys[i], Range{From: f.began, Until: now, Step: Hour})
	f.must(err)
	for _, b := range Fill(hours.Buckets, Periods{Step: Hour}, f.began, now-now%Hour) {
		near := all[max(0, codec.FirstFrom(all, b.Time)-1):min(len(all), codec.FirstFrom(all, b.Time+Hour)+1)]
		if want := plainly(near, b.Time, b.Time+Hour, now); !alike(b, want) {
			f.t.Fatalf("series %d:\n got %+v\nwant %+v", i, b, want)
		}
	}
}

func (f *fleet) checkAll() {
	f.t.Helper()
	for i := range f.keys {
		f.check(i, true)
	}
}

func (f *fleet) files() []string {
	names, err := filepath.Glob(filepath.Join(disk.SegmentDir(f.file), "*.seg"))
	f.must(err)
	return names
}

// checkBooks compares the directory and the counted bytes with the database.
func (f *fleet) checkBooks() {
	f.t.Helper()
	f.must(f.cleanUpSegments(f.t.Context(), time.Minute))
	if rows := f.count("SELECT count(*) FROM segments"); rows != len(f.files()) {
		f.t.Errorf("%d files have %d rows", len(f.files()), rows)
	}
	live, filed := f.count("SELECT coalesce(sum(live), 0) FROM segments"), f.count("SELECT coalesce(sum(max(filed, 0)), 0) FROM ends")
	if live != filed {
		f.t.Errorf("the segments count %d bytes, and the series %d", live, filed)
	}
}

// TestSegmentsEqualAPlainModel runs more seeds if BANYAN_SEEDS has their number. Each begins in the format
// of earlier releases.
func TestSegmentsEqualAPlainModel(t *testing.T) {
	needs.Time(t)
	seeds, err := strconv.Atoi(os.Getenv("BANYAN_SEEDS"))
	if err != nil {
		seeds = 2
	}
	for seed := range uint64(seeds) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			r := newRig(t)
			r.old = true
			f := newFleet(r, seed)
			for round := range 50 {
				f.old = round < 6
				f.must(f.raiseOpenFormat(t.Context()))
				f.advance(1 + f.rng.Int64N(8))
				f.disturb()
				for range 6 {
					f.check(f.rng.IntN(fleetSize), false)
				}
			}

			f.checkAll()
			f.checkBooks()
			if n := f.count("SELECT count(DISTINCT level) FROM segments"); n != 2 {
				t.Errorf("segments were written for %d levels", n)
			}
		})
	}
}

func (f *fleet) disturb() {
	for range f.rng.IntN(5) {
		f.change(f.rng.IntN(fleetSize))
	}
	switch f.rng.IntN(10) {
	case 0:
		f.must(f.Sync(f.t.Context()))
		f.reopen()
	case 1:
		f.purge(f.rng.IntN(fleetSize))
	case 2, 3:
		f.rules[f.rng.IntN(2)].Retention = time.Duration(f.rng.IntN(4)*30) * time.Hour
	}
	if f.rng.IntN(5) > 0 {
		f.store()
	}
	f.sweep()
}
