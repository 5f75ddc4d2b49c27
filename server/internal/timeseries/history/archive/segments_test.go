package archive

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/server/internal/timeseries/history/archive/segment"
)

// filledFleet has some days of history, with a compaction every six hours.
func filledFleet(t *testing.T, days int) *fleet {
	f := newFleet(newRig(t), 1)
	f.fill(days)
	return f
}

func (f *fleet) fill(days int) {
	for range 4 * days {
		f.advance(6)
		f.store()
	}
}

func TestFormatWaitsForEarlierReleases(t *testing.T) {
	r := newRig(t)
	r.old = true
	f := newFleet(r, 1)
	f.fill(1)
	f.advance(1)
	f.must(f.Sync(t.Context()))
	f.must(f.raiseOpenFormat(t.Context()))

	version, columnar := f.count("PRAGMA user_version"), f.count("SELECT count(*) FROM journal WHERE format > 1")
	if version > 4 || columnar > 0 || len(f.files()) > 0 {
		t.Fatalf("version %d, with %d new rows and the files %v", version, columnar, f.files())
	}
	for _, s := range f.series {
		if points, _, err := codec.DecodeLoose(s.key.Type, s.buffer); err != nil || len(points) > 31 {
			t.Fatalf("an earlier release reads %d points from a buffer: %v", len(points), err)
		}
	}

	f.old = false
	f.must(f.raiseOpenFormat(t.Context()))
	blocks := f.count("SELECT count(*) FROM blocks")
	f.advance(1)
	f.must(f.Sync(t.Context()))
	f.reopen()
	f.fill(1)
	if version = f.count("PRAGMA user_version"); version != 5 || len(f.files()) == 0 || f.count("SELECT count(*) FROM blocks") < blocks {
		t.Errorf("version %d, with the files %v", version, f.files())
	}
	f.checkAll()
}

// TestSteadyRecordingWritesNoBlockIntoTheTable lets a week pass with a retention of two days.
func TestSteadyRecordingWritesNoBlockIntoTheTable(t *testing.T) {
	needs.Time(t)
	f := newFleet(newRig(t), 1)
	f.rules = [2]Rule{{Retention: 48 * time.Hour}, {Retention: 48 * time.Hour}}
	f.must(f.withDisk(t.Context(), true, func() error { return nil }))
	_, err := f.db.SQL.ExecContext(t.Context(), `CREATE TABLE written (series);
		CREATE TRIGGER counted AFTER INSERT ON blocks BEGIN INSERT INTO written VALUES (new.series); END`)
	f.must(err)

	for range 7 * 4 {
		f.advance(6)
		f.store()
		f.sweep()
	}
	f.checkAll()
	f.checkBooks()

	const dense = "SELECT count(*) FROM written JOIN series ON id = series WHERE substr(key, 8, instr(key, ':') - 8) % 7 < 5"
	if n := f.count(dense); n > 0 {
		t.Errorf("%d blocks of series with many samples went into the table", n)
	}
	if n := len(f.files()); n > 20 {
		t.Errorf("%d files are left", n)
	}
}

func TestALoweredRetentionFreesTheSpace(t *testing.T) {
	needs.Time(t)
	for name, c := range map[string]struct {
		old   bool
		rules int
		share float64 // of the samples' bytes, that is freed
	}{"segments": {false, 2, 0.7}, "half of their series": {false, 1, 0.35}, "the table": {true, 2, 0.7}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRig(t)
			r.old = c.old
			f := newFleet(r, 1)
			f.fill(7)
			_, err := f.db.TruncateLog(t.Context())
			f.must(err)
			before, samples := f.Status().Bytes, f.count("SELECT coalesce(sum(length(data)), 0) FROM blocks WHERE level = 0")
			if !c.old {
				samples += f.count("SELECT sum(size) FROM segments WHERE level = 0")
			}

			for i := range c.rules {
				f.rules[i].Retention = 24 * time.Hour
			}
			f.configure(f.Budget())
			f.sweep()
			if freed := before - f.Status().Bytes; float64(freed) < c.share*float64(samples) {
				t.Errorf("%d bytes were freed, and the samples had %d", freed, samples)
			}
			f.checkAll()
		})
	}
}

func TestTheBudgetDeletesWholeSegments(t *testing.T) {
	needs.Time(t)
	f := newFleet(newRig(t), 1)
	f.configure(MinBytes)
	var largest int64
	for range 60 {
		from, until := f.now(), f.clock.Add(2*Hour)
		for i := range f.keys {
			add := Addition{Key: &f.keys[i], Through: until}
			for at := from + 20_000; at <= until; at += 20_000 {
				f.told[i][at] = number(at, f.rng.Float64())
				add.Points = append(add.Points, f.told[i][at])
			}
			f.must(f.Append(t.Context(), []Addition{add}))
		}
		f.store()
		largest = max(largest, f.Status().Bytes)
	}

	got, _ := f.stored(0, 1, 2)
	if reach := f.now() - got.SamplesFrom; largest > MinBytes || reach < 48*Hour || got.SamplesFrom == 0 {
		t.Errorf("history took %d bytes, and reaches back %d hours", largest, reach/Hour)
	}
	if n := f.count("SELECT count(*) FROM blocks"); n > 0 {
		t.Errorf("%d blocks went into the table", n)
	}
	for i := range f.gone {
		f.gone[i] = got.SamplesFrom
	}
	f.checkAll()
	f.checkBooks()
}

func TestRollupsLeaveTheirSegments(t *testing.T) {
	needs.Time(t)
	f := newFleet(newRig(t), 1)
	f.useSegments()
	f.rules = [2]Rule{{Retention: 24 * time.Hour}, {Retention: 24 * time.Hour, RollupRetention: 4 * 24 * time.Hour}}
	for range 16 {
		f.advance(24)
		f.store()
		f.sweep()
	}
	f.checkBooks()
	expiring := classOf(f.keys[1], f.rules[1].RollupRetention)
	if oldest := f.count(fmt.Sprint("SELECT min(last) FROM segments WHERE level = 1 AND class = ", expiring)); int64(oldest) < f.now()-6*Day {
		t.Errorf("rollups of %d days ago have outlived their retention", (f.now()-int64(oldest))/Day)
	}

	// As the budget does.
	all, err := f.db.Segments(t.Context())
	f.must(err)
	first := slices.IndexFunc(all, func(g *disk.Segment) bool { return g.Level == disk.LevelRollups })
	f.must(f.evictSegments(t.Context(), all[first:first+1]))
	f.checkBooks()
	if slices.Contains(f.files(), filepath.Join(disk.SegmentDir(f.file), all[first].ID.Name())) {
		t.Errorf("the segment until %d is still there", all[first].Last)
	}

	for i := range f.keys {
		days, err := f.Read(t.Context(), f.keys[i], Range{From: f.began, Until: f.now(), Step: Day})
		f.must(err)
		if kept := f.now() - days.KeptFrom; i%2 == 0 && days.KeptFrom != 0 || kept < 4*Day {
			t.Fatalf("series %d has rollups of %d days", i, kept/Day)
		}
		for _, b := range Fill(days.Buckets, Periods{Step: Day}, max(f.began, days.KeptFrom+Day), f.now()-f.now()%Day) {
			if want := plainly(f.points(i), b.Time, b.Time+Day, f.now()); !alike(b, want) {
				t.Fatalf("series %d:\n got %+v\nwant %+v", i, b, want)
			}
		}
	}
}

func TestATenantsQuotaCountsSegments(t *testing.T) {
	needs.Time(t)
	f, site := filledFleet(t, 3), model.MustPath("/site")
	whole, err := f.Trim(t.Context(), site, math.MaxInt64)
	f.must(err)
	if whole < f.segmentBytes()/2 {
		t.Fatalf("%d of %d bytes are counted", whole, f.segmentBytes())
	}

	left, err := f.Trim(t.Context(), site, whole/2)
	f.must(err)
	if left > whole/2 || left < whole/4 {
		t.Errorf("%d of %d bytes are left", left, whole)
	}
	for i := range f.gone {
		f.gone[i] = f.now() - Day/2
	}
	f.checkAll()
}

// TestDeletedSamplesLeaveTheDisk looks for a text that does not compress.
func TestDeletedSamplesLeaveTheDisk(t *testing.T) {
	const secret = "q8Zr!x0w"
	for name, remove := range map[string]func(*fleet, Key) error{
		"a purge": func(f *fleet, key Key) error { return f.Erase(f.t.Context(), []Key{key}) },
		"a removed tenant": func(f *fleet, key Key) error {
			_, err := f.Forget(f.t.Context(), key.Path.Parent())
			return err
		},
		"a deletion": func(f *fleet, key Key) error {
			_, err := f.Delete(f.t.Context(), key, 1, math.MaxInt64)
			f.sweep()
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFleet(newRig(t), 1)
			key := Key{Address: model.Address{Path: model.MustPath("/other/d"), Name: "v"}, Kind: "test", Type: model.TypeString, Context: contextID(9), Via: "peer"}
			f.must(f.Append(t.Context(), []Addition{{Key: &key, Points: []Point{{Time: f.now(), Text: secret}}}}))
			f.fill(1)
			isOnDisk := func() bool {
				return slices.ContainsFunc(f.files(), func(name string) bool {
					data, err := os.ReadFile(name)
					return err != nil || bytes.Contains(data, []byte(secret))
				})
			}
			if !isOnDisk() {
				t.Fatal("the sample is in no segment")
			}

			f.must(remove(f, key))
			if isOnDisk() {
				t.Error("the sample is still in a segment")
			}
			f.checkAll()
		})
	}
}

// expectGapsOnly checks that each series has only true points, and a gap wherever some are missing. It
// returns how many series lack some.
func (f *fleet) expectGapsOnly() (lacking int) {
	f.t.Helper()
	for i := range f.keys {
		all := f.points(i)
		_, got := f.stored(i, 1, math.MaxInt64)
		next, open := 0, false
		for _, p := range append(got, Point{Time: math.MaxInt64}) {
			n := codec.FirstFrom(all, p.Time)
			if n > next && !open {
				f.t.Fatalf("series %d lacks the point of %d, and has no gap there", i, all[next].Time)
			}
			if next, open = n, p.Code == GapLost; open || p.Time == math.MaxInt64 {
				continue
			}
			if f.told[i][p.Time] != p {
				f.t.Fatalf("series %d has %+v, which it was never given", i, p)
			}
			next++
		}

		if !slices.Equal(got, all) {
			lacking++
			f.expectGapInRanges(i, got)
		}
	}
	return lacking
}

// expectGapInRanges reads the middle of each gap by itself, as samples and as rollups.
func (f *fleet) expectGapInRanges(i int, got []Point) {
	for n, gap := range got[:len(got)-1] {
		middle := (gap.Time + got[n+1].Time) / 2
		if gap.Code != GapLost || middle-gap.Time < Hour {
			continue
		}
		if _, points := f.stored(i, middle, middle+1); len(points) != 1 || points[0].Code != GapLost {
			f.t.Fatalf("series %d has %v in the middle of a gap", i, points)
		}
	}
}

func TestDamageIsAGap(t *testing.T) {
	needs.Time(t)
	f := filledFleet(t, 2)
	names := f.files()
	for round := range 24 {
		name := names[round%len(names)]
		whole, err := os.ReadFile(name)
		f.must(err)
		switch damaged := bytes.Clone(whole); round / len(names) {
		case 0:
			f.must(os.Remove(name))
		case 1:
			f.must(os.WriteFile(name, damaged[:len(damaged)/2], 0o600))
		default:
			damaged[20+f.rng.IntN(len(damaged)-20)] ^= 1 << f.rng.IntN(8)
			f.must(os.WriteFile(name, damaged, 0o600))
		}

		f.reopen()
		f.expectGapsOnly()
		f.expectTrueRollups()
		if found := f.FileProblems().Damaged; !slices.Equal(found, []string{filepath.Base(name)}) {
			t.Fatalf("round %d: %v are reported", round, found)
		}
		f.sweep() // it must not take a damaged file for an empty one
		f.must(os.WriteFile(name, whole, 0o600))
	}
	f.reopen()
	f.checkAll()
}

// expectTrueRollups checks that each hour that differs from the model says so.
func (f *fleet) expectTrueRollups() {
	for i := range fleetSize {
		all, now := f.points(i), f.now()
		hours, err := f.Read(f.t.Context(), f.keys[i], Range{From: f.began, Until: now, Step: Hour})
		f.must(err)
		for _, b := range Fill(hours.Buckets, Periods{Step: Hour}, f.began, now-now%Hour) {
			near := all[max(0, codec.FirstFrom(all, b.Time)-1):min(len(all), codec.FirstFrom(all, b.Time+Hour)+1)]
			want := plainly(near, b.Time, b.Time+Hour, now)
			if alike(b, want) {
				continue
			}
			// The hour in which a gap ends lacks the time until its first point.
			if !b.Gap && b.Held >= want.Held {
				f.t.Fatalf("series %d:\n got %+v\nwant %+v", i, b, want)
			}
		}
	}
}

// TestAFileComesBackAfterChanges purges, deletes and adds samples of some series while their file is away.
func TestAFileComesBackAfterChanges(t *testing.T) {
	const purged, deleted, late = 0, 1, 2
	f, ctx := filledFleet(t, 2), t.Context()
	all, err := f.db.Segments(ctx)
	f.must(err)
	g := all[slices.IndexFunc(all, func(g *disk.Segment) bool { return g.Level == disk.LevelSamples && g.Last > f.began+Day/2 })]
	name, at := filepath.Join(disk.SegmentDir(f.file), g.ID.Name()), g.Last-Hour
	f.must(os.Rename(name, name+".away"))
	f.reopen()

	f.purge(purged)
	_, err = f.Delete(ctx, f.keys[deleted], at, at+600_000)
	f.must(err)
	f.told[late][at+1] = number(at+1, 0.05)
	f.must(f.Insert(ctx, []Addition{{Key: &f.keys[late], Points: []Point{f.told[late][at+1]}}}))
	f.fill(2)
	f.sweep()
	hour, err := f.Read(ctx, f.keys[late], Range{From: at - at%Hour, Until: at, Step: Hour})
	f.must(err)
	if b := hour.Buckets[len(hour.Buckets)-1]; b.Count < 25 || !b.Estimated {
		t.Errorf("a late sample has left its hour as %+v", b)
	}

	f.must(os.Rename(name+".away", name))
	f.reopen()
	f.sweep()
	for i := range f.keys {
		if i != deleted {
			f.check(i, true)
		}
	}
	_, points := f.stored(deleted, at, at+600_000)
	if slices.ContainsFunc(points, Point.Good) || slices.Contains(f.files(), name) {
		t.Errorf("the deleted range has %v, and the files are %v", points, f.files())
	}
	if _, before := f.stored(deleted, at-1, at); len(before) != 1 || before[0].Code != GapLost {
		t.Errorf("the time before the deleted range has %v", before)
	}
}

func TestAppendingHidesNoLoss(t *testing.T) {
	f := newFleet(newRig(t), 1)
	f.advance(1)
	f.storeSeries(f.keys[0]) // into the table, where its block has room
	f.advance(1)
	f.store()
	f.must(os.Remove(f.files()[0]))
	f.reopen()
	f.advance(1)
	f.storeSeries(f.keys[0])
	if lacking := f.expectGapsOnly(); lacking < fleetSize/2 {
		t.Errorf("only %d series have a gap", lacking)
	}
}

func TestLostRollupsAreComputedFromSamples(t *testing.T) {
	f := filledFleet(t, 2)
	id := segment.ID(f.count("SELECT min(id) FROM segments WHERE level = 1"))
	f.must(os.Remove(filepath.Join(disk.SegmentDir(f.file), id.Name())))
	f.reopen()
	f.checkAll()
}

func TestABackfillExpiresByItsOwnTimes(t *testing.T) {
	f := newFleet(newRig(t), 1)
	old := f.keys[0]
	f.must(f.Append(t.Context(), []Addition{{Key: &old, Points: []Point{number(f.now()-5*Day, 1), number(f.now()-4*Day, 2)}}}))
	f.keys = f.keys[1:]
	f.advance(1)
	f.store()
	if forecast, err := f.Forecast(t.Context()); err != nil || forecast.Age[0] < 5*24*time.Hour {
		t.Errorf("samples reach back %s: %v", forecast.Age[0], err)
	}

	f.rules[0].Retention = 24 * time.Hour
	f.sweep()
	if got := f.result(old, always).Points; len(got) != 1 {
		t.Errorf("%v are left", got)
	}
}

func TestUnknownFilesAreSetAside(t *testing.T) {
	f := filledFleet(t, 1)
	count, told := len(f.files()), slices.Clone(f.told)
	f.crash()
	f.must(os.Rename(f.file, f.file+".away"))

	f.start()
	f = newFleet(f.rig, 2)
	f.fill(1)
	f.checkAll()
	if p := f.FileProblems(); p.Unknown != count {
		t.Fatalf("%d of %d files were set aside", p.Unknown, count)
	}

	f.crash()
	f.must(os.Rename(f.file+".away", f.file))
	f.start()
	f.told, f.began = told, f.began-Day
	f.clock.Add(-Day)
	f.checkAll()
}

// TestChangesBesideSegments appends, changes, purges and backs up while segments are written and replaced.
func TestChangesBesideSegments(t *testing.T) {
	needs.Time(t)
	f := newFleet(newRig(t), 1)
	f.advance(1)
	ctx, stop := context.WithCancel(t.Context())
	var writer sync.WaitGroup
	writer.Go(func() {
		for ctx.Err() == nil {
			for _, step := range []func(context.Context) error{f.Sync, f.compact, func(ctx context.Context) error { return f.expire(ctx, f.settings.Load()) }} {
				if err := step(t.Context()); err != nil {
					t.Error(err)
				}
			}
		}
	})

	defer writer.Wait()
	defer stop()

	for round := range 120 {
		f.advance(1)
		f.change(f.rng.IntN(fleetSize))
		f.change(f.rng.IntN(fleetSize))
		f.check(f.rng.IntN(fleetSize), true)
		switch round % 30 {
		case 10:
			f.purge(f.rng.IntN(fleetSize))
		case 20:
			f.checkBackup()
		}
	}
	stop()
	writer.Wait()

	f.must(f.Sync(t.Context()))
	f.reopen()
	f.checkAll()
	f.checkBooks()
}

func (f *fleet) checkBackup() {
	restored := *f
	restored.rig = newRig(f.t)
	f.must(f.CopyTo(f.t.Context(), restored.file))
	if problem, err := f.VerifyCopy(f.t.Context(), restored.file); problem != "" || err != nil {
		f.t.Errorf("the backup has the problem %q: %v", problem, err)
	}
	restored.clock.Store(f.now())
	restored.checkAll()
	if p := restored.FileProblems(); len(p.Damaged)+p.Unknown > 0 {
		f.t.Errorf("the backup has %+v", p)
	}
}

func TestABackupFindsDamageThatNobodyHasRead(t *testing.T) {
	f := filledFleet(t, 1)
	missing, flipped := f.files()[0], f.files()[1]
	content, err := os.ReadFile(flipped)
	f.must(err)
	content[len(content)/2] ^= 1
	f.must(os.WriteFile(flipped, content, 0o600))
	f.must(os.Remove(missing))

	copied := filepath.Join(t.TempDir(), "history.db")
	f.must(f.CopyTo(t.Context(), copied))
	problem, err := f.VerifyCopy(t.Context(), copied)
	f.must(err)
	want := []string{filepath.Base(missing), filepath.Base(flipped)}
	if found := f.FileProblems().Damaged; problem != DamageText(want) || !slices.Equal(found, want) {
		t.Errorf("the backup says %q, and the archive %v", problem, found)
	}
}

func TestASnapshotKeepsItsSegments(t *testing.T) {
	f := filledFleet(t, 1)
	before := f.files()
	f.must(f.withReader(t.Context(), func(db *disk.DB) error {
		f.purge(0)
		for _, name := range before {
			if _, err := os.Stat(name); err != nil {
				return err
			}
		}
		return nil
	}))

	f.must(f.cleanUpSegments(t.Context(), time.Minute))
	if slices.Contains(f.files(), before[0]) {
		t.Error("a replaced segment has outlived the read")
	}
}
