package archive

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/server/internal/timeseries/history/archive/ship"
)

// segmentOf returns the first segment of a level that reaches past the first half day, and its file.
func (f *fleet) segmentOf(level int) (*disk.Segment, string) {
	all, err := f.db.Segments(f.t.Context())
	f.must(err)
	g := all[slices.IndexFunc(all, func(g *disk.Segment) bool { return g.Level == level && g.Last > f.began+Day/2 })]
	return g, filepath.Join(disk.SegmentDir(f.file), g.ID.Name())
}

func (f *fleet) addLate(i int, at int64) {
	f.told[i][at] = number(at, 0.05)
	f.must(f.Insert(f.t.Context(), []Addition{{Key: &f.keys[i], Points: []Point{f.told[i][at]}}}))
}

func (f *fleet) hoursOf(i int) []Bucket {
	hours, err := f.Read(f.t.Context(), f.keys[i], Range{From: f.began, Until: f.now(), Step: Hour})
	f.must(err)
	return hours.Buckets
}

func TestRollupsComeBackWithTheirFile(t *testing.T) {
	const late, deleted, expired = 0, 2, 1
	f := filledFleet(t, 2)
	f.rules[1].Retention = time.Hour
	f.sweep()
	g, _ := f.segmentOf(disk.LevelRollups)
	all, err := f.db.Segments(t.Context())
	f.must(err)
	away := map[string]bool{}
	for _, other := range all { // each retention has files of its own
		if other.Level == disk.LevelRollups {
			away[filepath.Join(disk.SegmentDir(f.file), other.ID.Name())] = true
		}
	}
	before := f.hoursOf(expired)
	for name := range away {
		f.must(os.Rename(name, name+".away"))
	}
	f.reopen()

	at := g.First + 7*Hour + 1001
	f.addLate(late, at)
	f.addLate(expired, at)
	_, err = f.Delete(t.Context(), f.keys[deleted], at, at+600_000)
	f.must(err)
	for when := range f.told[deleted] {
		if when >= at && when < at+600_000 {
			delete(f.told[deleted], when)
		}
	}
	f.told[deleted][at] = Point{Time: at, Code: GapDeleted}

	for name := range away {
		f.must(os.Rename(name+".away", name))
	}
	f.reopen()
	f.sweep()
	f.check(late, true)
	f.check(deleted, true)
	after := f.hoursOf(expired)
	if len(after) != len(before) {
		t.Fatalf("%d of %d hours are back", len(after), len(before))
	}
	for i, b := range after {
		if hasLate := b.Time == at-at%Hour; hasLate && (!b.Estimated || b.Count < before[i].Count) || !hasLate && !alike(b, before[i]) {
			t.Errorf("without samples:\n got %+v\nwant %+v", b, before[i])
		}
	}
}

func TestHourIsExactOnceItsSamplesAreBack(t *testing.T) {
	f := newFleet(newRig(t), 1)
	f.clock.Add(Hour / 2) // so that files end within an hour
	f.fill(2)
	g, name := f.segmentOf(disk.LevelSamples)
	f.must(os.Rename(name, name+".away"))
	f.reopen()
	f.addLate(0, g.Last+1001) // after the file's end
	f.addLate(1, g.Last-Hour+1001)
	f.addLate(2, g.First-1001)

	f.must(os.Rename(name+".away", name))
	f.reopen()
	f.sweep()
	for i := range 3 {
		f.check(i, true)
		if hours := f.hoursOf(i); slices.ContainsFunc(hours, func(b Bucket) bool { return b.Estimated }) {
			t.Errorf("series %d has an estimated hour", i)
		}
	}
}

func TestMemberRepairsItsFilesFromAnother(t *testing.T) {
	asMember := func(f *fleet) *fleet {
		f.reopen()
		f.cfg.Role = ship.Follower
		f.must(f.Replica().Ready(t.Context()))
		return f
	}
	other := asMember(filledFleet(t, 2))
	for name, level := range map[string]int{"samples": disk.LevelSamples, "rollups": disk.LevelRollups} {
		for _, flipped := range []bool{false, true} {
			f := filledFleet(t, 2) // the same seed gives the same samples
			_, file := f.segmentOf(level)
			whole, err := os.ReadFile(file)
			f.must(err)
			var damaged []byte
			if flipped {
				damaged = bytes.Clone(whole)
				damaged[len(damaged)/3] ^= 1
			}
			f.must(os.WriteFile(file, damaged, 0o600))
			asMember(f).expectGapsOnly()
			f.expectTrueRollups()
			if len(f.FileProblems().Damaged) != 1 {
				t.Fatalf("%s: the damage was not found", name)
			}

			f.must(f.Repair(t.Context(), func(sweep *ship.Sweep, stored func(*ship.Page)) error {
				asked := *sweep
				return other.Replica().Export(t.Context(), &asked, func(page *ship.Page) error {
					defer stored(page)
					return f.Replica().AcceptPage(t.Context(), "other", sweep, page)
				})
			}))
			asMember(f).checkAll()
			if left := f.FileProblems().Damaged; len(left) > 0 || slices.Contains(f.files(), file) {
				t.Errorf("%s: the damaged files are still %v", name, left)
			}
		}
	}
}
