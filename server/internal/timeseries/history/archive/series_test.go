package archive

import (
	"database/sql"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/tree"
)

func number(at int64, v float64) Point { return PointOf(at, model.Float64(v), model.QualityGood) }

// expectAt compares the float series of a key with a text of values and reasons.
func (r *rig) expectAt(key Key, want string) {
	r.t.Helper()
	result, err := r.Read(r.t.Context(), key, Range{From: 1, Until: math.MaxInt64, Limit: 100})
	r.must(err)
	var got []any
	for _, p := range result.Points {
		if _, reason := p.Quality(); p.Good() {
			got = append(got, p.Number(model.TypeFloat64))
		} else {
			got = append(got, reason)
		}
	}
	if fmt.Sprint(got) != want {
		r.t.Fatalf("%s: got %v, want %s", key.Path, got, want)
	}
}

func TestHistoryFollowsItsContext(t *testing.T) {
	for _, stored := range []bool{false, true} {
		r, other := newRig(t), model.MustPath("/devices/other")
		live, schema := r.cfg.Tree, r.at.Schema
		put := func(id uint64, at model.Path, removed ...tree.Removal) Key {
			live.Apply([]tree.Put{{ID: contextID(id), Path: at, Schema: schema}}, removed)
			r.at, _ = live.Lookup(at)
			r.recorder.drain()
			r.recorder.housekeep(false)
			return KeyOf(&r.at, &schema.Variables[model.TypeFloat64-1])
		}
		store := func() {
			if stored {
				r.store()
			}
		}
		r.number(10, 1)
		store()
		moved := put(1, other, tree.Removal{Path: device})
		r.number(10, 2)
		newcomer := put(2, device)
		r.number(10, 3)
		r.expectAt(moved, "[1 2]")
		r.expectAt(newcomer, "[3]")
		store()
		successor := put(3, device, tree.Removal{Path: device})
		r.number(10, 4)
		for range 2 {
			r.expectAt(moved, "[1 2]")
			r.expectAt(successor, "[3 4]")
			r.store()
		}
	}
}

func TestCopyEndsWhereItWasLastConfirmed(t *testing.T) {
	r := newRig(t)
	key, now := keyOf(model.TypeFloat64), r.now()
	key.Via = "peer"
	add := func(through int64, points ...Point) {
		r.must(r.Append(t.Context(), []Addition{{Key: &key, Points: points, Through: through}}))
	}
	add(now-80, number(now-100, 1))
	r.store()
	add(now-50, Point{Time: now - 80, Code: GapNoData}, number(now-70, 2))
	add(now - 20)
	r.must(r.Sync(t.Context()))
	add(now, number(now-10, 3)) // lost in the crash
	r.crash()
	r.start()
	r.expectAt(key, "[1 no-data 2 not-copied]")
	if tail, err := r.Tail(t.Context(), key); err != nil || tail != (Tail{Time: now - 70, Open: true, Through: now - 20}) {
		t.Errorf("the copy ends at %+v: %v", tail, err)
	}
	r.expect("[]") // the node's own series of that name
	key.Via = "another-peer"
	r.expectAt(key, "[]")
}

func TestFirstSchemaIsMigrated(t *testing.T) {
	r := newRig(t)
	old, err := sql.Open("sqlite3", r.file)
	r.must(err)
	packer, err := disk.OpenDatabase(t.Context(), r.file+".other", nil)
	r.must(err)
	_, err = old.ExecContext(t.Context(), disk.Schema1+"INSERT INTO series VALUES (1, ?, 5, 0, 0); INSERT INTO blocks VALUES (1, 0, 4, 5, 2, ?)",
		keyOf(model.TypeFloat64).Place(), packer.Pack(EncodePoints(model.TypeFloat64, []Point{number(4, 1), {Time: 5, Code: GapStopped}})))
	r.must(err)
	r.must(old.Close())
	r.must(packer.Close())
	r.number(10, 2)
	r.store()
	r.expect("[1 node-stopped 2]")
}

// bytesPerSample imports series, and returns by how much the file has grown for each sample.
func bytesPerSample(t *testing.T, all [][]Point) float64 {
	r, samples := newRig(t), 0
	r.must(r.withDisk(t.Context(), true, func() error { return nil }))
	empty, err := r.db.Usage(t.Context())
	r.must(err)
	if empty.Size > 24<<10 {
		t.Errorf("an empty file has %d bytes", empty.Size)
	}
	for i, points := range all {
		key := keyOf(model.TypeFloat64)
		key.Name += strconv.Itoa(i)
		added, err := r.Import(t.Context(), key, points, 24*Hour)
		r.must(err)
		samples += added
	}
	r.crash()
	info, err := os.Stat(r.file)
	r.must(err)
	t.Logf("%d samples take %.2f bytes each", samples, float64(info.Size()-empty.Size)/float64(samples))
	return float64(info.Size()-empty.Size) / float64(samples)
}

func TestDecimalSensorsTakeLittleSpace(t *testing.T) {
	rng, all := rand.New(rand.NewPCG(1, 2)), make([][]Point, 10)
	for i := range all {
		tenths := 200
		for n := range int64(10_000) {
			tenths += rng.IntN(5) - 2
			all[i] = append(all[i], number(1_600_000_000_000+n*10_000+rng.Int64N(20), float64(tenths)/10))
		}
	}
	if size := bytesPerSample(t, all); size > 2.3 {
		t.Errorf("%.2f bytes a sample, want at most 2.3", size)
	}
}

// TestRealData measures the CSV files in the folder series of BANYAN_REALDATA.
func TestRealData(t *testing.T) {
	needs.Time(t)
	files, _ := filepath.Glob(filepath.Join(os.Getenv("BANYAN_REALDATA"), "series", "*.csv"))
	if len(files) == 0 {
		t.Skip("make realdata runs it")
	}
	all := make([][]Point, len(files))
	for i, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(text)) {
			when, what, _ := strings.Cut(strings.TrimSpace(line), ",")
			at, _ := time.Parse(time.DateTime, when)
			if v, err := strconv.ParseFloat(what, 64); err == nil {
				all[i] = append(all[i], number(at.UnixMilli(), v))
			}
		}
	}
	// With so few samples, each empty table would count as 0.02 bytes a sample.
	samples, empty := len(slices.Concat(all...)), bytesPerSample(t, [][]Point{all[0][:1]})
	if size := bytesPerSample(t, all) - empty/float64(samples); size > 4.23 {
		t.Errorf("%.2f bytes a sample beyond the empty file, want at most 4.23", size)
	}
}
