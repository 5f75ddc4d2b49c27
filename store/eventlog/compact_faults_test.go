package eventlog

import (
	"bytes"
	"database/sql"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"banyan/internal/fault/disk"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/model"
	"banyan/store"
	"banyan/store/internal/sqlite"
)

func execIn(t *testing.T, file, statement string) {
	t.Helper()
	db, err := sql.Open("sqlite3", "file:"+file)
	if err == nil {
		_, err = db.ExecContext(t.Context(), statement)
		err = errors.Join(err, db.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
}

// TestCompactionStepsCanFail: after a full disk at any step the log goes on, and so does a copy of
// its files as they were in that moment.
func TestCompactionStepsCanFail(t *testing.T) {
	needs.Time(t)
	for _, step := range []string{"make", "write", "sync", "replace", "finish"} {
		l, all := mixed(t, 40)
		if err := l.IndexText(t.Context()); err != nil {
			t.Fatal(err)
		}
		crashed := t.TempDir()
		l.Log.cfg.Fault = func(at string) error {
			if at != "events compact "+step {
				return nil
			}
			return errors.Join(syscall.ENOSPC, os.CopyFS(crashed, os.DirFS(l.node.cfg.Dir)))
		}
		if err := l.Maintain(t.Context()); model.KindOf(err) != model.KindExhausted {
			t.Fatalf("%s: %v", step, err)
		}
		l.Log.cfg.Fault = func(string) error { return nil }
		for _, after := range []*eventLog{l, openEventsOf(t, openNode(t, store.Config{Dir: crashed}), Config{})} {
			if _, err := os.Stat(filepath.Join(after.dir, compactingFile)); err == nil {
				t.Errorf("%s: the unfinished file is left", step)
			}
			after.mustHave(step, all)
			after.mustCompact()
			after.mustHave(step+", compacted", all)
		}
	}
}

// TestHeavyPowerCutDuringCompaction cuts the power before each step that compaction takes on the disk.
func TestHeavyPowerCutDuringCompaction(t *testing.T) {
	needs.Time(t)
	made, all := mixed(t, 200)
	cutPowerDuring(t, made, all, []uint64{2},
		func(l *Log) error { return l.compact(t.Context(), l.segments[0]) },
		func(l *Log) bool { return l.nextToCompact() == nil })
}

// cutPowerDuring cuts the power before each step of some work on the sealed segments with the given
// ordinals. Once the work has returned, it must be finished on the disk too.
func cutPowerDuring(t *testing.T, made *eventLog, all []model.KeptEvent, ordinals []uint64, work func(*Log) error, finished func(*Log) bool) {
	needs.Root(t)
	if err := made.Close(); err != nil {
		t.Fatal(err)
	}
	seed := seedtest.Seed(t)
	for cut, done := 1, false; !done; cut++ {
		d, dir := disk.New(seed+uint64(cut)), t.TempDir()
		unmount, err := d.Mount(dir)
		if err != nil {
			t.Fatal(err)
		}
		// Only sealed segments are opened: SQLite maps files of the active one, which a disk that is off cannot serve.
		l := &Log{cfg: made.Log.cfg, dir: filepath.Join(dir, "events"), log: made.log, segments: make([]*segment, len(ordinals))}
		err = errors.Join(os.CopyFS(l.dir, os.DirFS(made.dir)), syncAll(dir))
		for i := 0; i < len(ordinals) && err == nil; i++ {
			l.segments[i], err = l.openSealed(t.Context(), ordinals[i])
		}
		if err == nil {
			d.Set(disk.Plan{CutBefore: d.Steps() + cut})
			done = work(l) == nil
			_ = l.Close() // the disk is off
		}
		if err := errors.Join(err, unmount()); err != nil {
			t.Fatal(err)
		}
		d.Cut()
		left := t.TempDir()
		if err := d.CopyTo("events", filepath.Join(left, "events")); err != nil {
			t.Fatal(err)
		}
		after := openEventsOf(t, openNode(t, store.Config{Dir: left}), Config{})
		after.mustHave("after the cut", all)
		if done && (!finished(after.Log) || cut < 10) {
			t.Errorf("the work ended after %d steps, and was not durable", cut)
		}
		after.mustCompact()
		after.mustHave("compacted after the cut", all)
		_ = after.Close()
	}
}

func syncAll(dir string) error {
	return filepath.WalkDir(dir, func(name string, _ os.DirEntry, err error) error {
		if err != nil {
			return err
		}
		f, err := os.Open(name)
		if err != nil {
			return err
		}
		return errors.Join(f.Sync(), f.Close())
	})
}

// TestDamagedRowsAreNotCompacted: compaction must not give a wrong row a right checksum, or make a
// missing one go unnoticed.
func TestDamagedRowsAreNotCompacted(t *testing.T) {
	for damage, reported := range map[string]int{"UPDATE events SET message = 'other' WHERE number = 60": 1, "DELETE FROM events WHERE number = 60": 0} {
		l, all := mixed(t, 40)
		if err := l.Close(); err != nil {
			t.Fatal(err)
		}
		execIn(t, l.file(2), damage)
		l = l.reopen()
		if err := l.Maintain(t.Context()); err != nil || !slices.Equal(l.Damaged(), []string{"events/00000002.db"}) {
			t.Errorf("%s: %v are damaged: %v", damage, l.Damaged(), err)
		}
		if err := l.Compact(t.Context()); model.KindOf(err) != model.KindCorrupt || l.segments[2].blocks.Load() == nil {
			t.Errorf("%s: %v", damage, err)
		}
		if page, err := l.Read(t.Context(), Query{}); err != nil || len(page.Events) != len(all)-1 || len(page.Damaged) != reported {
			t.Errorf("%s: %d events, %d damaged: %v", damage, len(page.Events), len(page.Damaged), err)
		}
	}
}

// TestFlippedBitsInCompactedSegment flips bits in the blocks of a file. Each event is then returned as
// it was written or reported as damaged, and whoever copies gets past the damage.
func TestFlippedBitsInCompactedSegment(t *testing.T) {
	needs.Time(t)
	l, all := mixed(t, 100)
	var parts []string
	rows, err := l.segments[0].db.QueryContext(t.Context(), "SELECT data FROM parts WHERE id BETWEEN 32 AND 47 OR id = 0") //nolint:rowserrcheck // ScanAll does
	if err == nil {
		err = sqlite.ScanAll(rows, func(rows *sql.Rows) error {
			parts = append(parts, "")
			return rows.Scan(&parts[len(parts)-1])
		})
	}
	whole, reading := os.ReadFile(l.file(1))
	if err := errors.Join(err, reading); err != nil {
		t.Fatal(err)
	}
	random, withLoss := seedtest.Rand(t), 0
	for i, part := range parts {
		changed, bit := []byte(part), random.IntN(8*len(part))
		changed[bit/8] ^= 1 << (bit % 8)
		flipped := bytes.ReplaceAll(whole, []byte(part), changed) // a page that was split keeps a stale copy
		if err := errors.Join(l.Close(), os.WriteFile(l.file(1), flipped, 0o600)); err != nil {
			t.Fatal(err)
		}
		l = l.reopen()
		page, err := l.Read(t.Context(), Query{})
		want := slices.DeleteFunc(slices.Clone(all), func(e model.KeptEvent) bool { return slices.Contains(page.Damaged, e.Key) })
		if err != nil || !slices.EqualFunc(page.Events, want, sameEvent) || len(page.Damaged) > l.cfg.BlockRows {
			t.Fatalf("bit %d of part %d: %d events, %d damaged: %v", bit, i, len(page.Events), len(page.Damaged), err)
		}
		if len(page.Damaged) == 0 {
			continue
		}
		withLoss++
		counted, damaged := 0, 0
		err = l.Scan(t.Context(), Scan{Numbers: allNumbers, Damaged: func(model.EventKey) { damaged++ }}, func(*model.KeptEvent, uint64) { counted++ })
		found, searching := l.Search(t.Context(), Search{})
		if err := errors.Join(err, searching); err != nil || counted != len(want) || damaged != len(page.Damaged) || found.Damaged != damaged || len(l.Damaged()) != 1 {
			t.Errorf("part %d: %d counted, %d and %d damaged, in %v: %v", i, counted, damaged, found.Damaged, l.Damaged(), err)
		}
		if withLoss == 1 {
			above := openEventsOf(t, openNode(t, store.Config{Dir: t.TempDir(), Node: model.NodeID{9}}), Config{})
			l.cfg.BlockRows = 0
			fetch(t, random, l, above, model.SeverityDebug, 100_000)
			l.cfg.BlockRows = l.Log.cfg.BlockRows
			if copied := len(above.all(Query{})); copied != len(want) || above.Lost(nil) != uint64(damaged) {
				t.Errorf("%d events were copied, and %d lost", copied, above.Lost(nil))
			}
		}
	}
	if withLoss != 8 { // all parts of a block but its two identities and its filter
		t.Errorf("%d damaged parts were reported", withLoss)
	}
}

// TestSegmentDroppedDuringCompaction: compaction does not bring back what retention has removed.
func TestSegmentDroppedDuringCompaction(t *testing.T) {
	l, _ := mixed(t, 40)
	l.Log.cfg.Fault = func(step string) error {
		if step == "events compact replace" {
			return l.Tend(t.Context(), arrival*2, Retention{Age: 1})
		}
		return nil
	}
	err := l.Maintain(t.Context())
	if left, _ := filepath.Glob(filepath.Join(l.dir, "*.[dt][bm]*")); err != nil || slices.ContainsFunc(left, func(name string) bool { return !strings.HasPrefix(name, l.file(3)) }) {
		t.Errorf("%v are left: %v", left, err)
	}
}

// TestRetentionOverCompactedSegments: the limit holds for compacted files and for the one that is being
// made, and the newest events stay without a gap.
func TestRetentionOverCompactedSegments(t *testing.T) {
	needs.Time(t)
	l, random := openEvents(t, Config{}), rand.NewChaCha8([32]byte{})
	l.Log.cfg.Fault = func(string) error {
		if size := l.Bytes(); size > minEventBytes {
			t.Errorf("the log takes %d bytes", size)
		}
		return nil
	}
	const batches, each = 30, 100
	for range batches {
		events := sampleEvents(each, 0, l.node.NewID())
		for i := range events {
			events[i].Raw = make([]byte, 4000)
			_, _ = random.Read(events[i].Raw)
		}
		l.mustWrite(events...)
		if err := errors.Join(l.Tend(t.Context(), arrival, Retention{Bytes: minEventBytes}), l.Maintain(t.Context())); err != nil {
			t.Fatal(err)
		}
	}
	stats, err := l.Stats(t.Context())
	left := l.all(Query{})
	if dropped := stats.Dropped.Sum(); err != nil || dropped == 0 || stats.Compacted == 0 || left[0].Position.Number != dropped+1 || int(dropped)+len(left) != batches*each {
		t.Errorf("%d events are left: %+v, %v", len(left), stats, err)
	}
}
