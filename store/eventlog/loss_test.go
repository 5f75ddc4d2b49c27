package eventlog

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/store"
	"banyan/store/internal/extent"
)

// threeFiles has two sealed segments and an active one, with 10, 20 and 30 events. Each was
// written in an epoch of its own, an hour after the one before.
func threeFiles(t *testing.T, compacted bool) *eventLog {
	l := openEvents(t, Config{})
	for i := range 3 {
		events := slices.Repeat([]model.Event{{Name: "message", Severity: model.SeverityInfo}}, 10*(i+1))
		_, err := l.Write([]*Recording{{Arrived: arrival + model.Time(i)*model.Time(time.Hour), Events: events}})
		switch {
		case i == 2:
		case compacted:
			err = errors.Join(err, l.Compact(t.Context()))
		default:
			err = errors.Join(err, l.LinkTo(t.Context(), t.TempDir()))
		}
		if err != nil {
			t.Fatal(err)
		}
		l = l.reopen()
	}
	return l
}

// hasLost checks every report of lost files, and how many events can be read.
func (l *eventLog) hasLost(lost uint64, left int) {
	t := l.node.t
	t.Helper()
	var inFiles, inGaps uint64
	for _, loss := range l.Losses() {
		inFiles += loss.Severities.Sum()
	}
	gaps, err := l.Gaps(t.Context())
	for i := range gaps {
		inGaps += gaps[i].Last - gaps[i].First + 1
	}
	if err != nil || inFiles != lost || inGaps != lost || l.Incomplete(&Search{}) != (lost > 0) {
		t.Errorf("want %d lost: %d in files, %d in gaps: %v", lost, inFiles, inGaps, err)
	}
	for _, newest := range []bool{false, true} {
		found, passed := 0, uint64(0)
		for q, more := (Query{Newest: newest, Limit: 10}), true; more; {
			page, err := l.Read(t.Context(), q)
			if err != nil {
				t.Fatal(err)
			}
			found, passed, more = found+len(page.Events), passed+l.LostIn(&q, page), page.Full
			q.advancePast(page.Reached)
		}
		if found != left || passed != lost {
			t.Errorf("newest first %v: read %d events and passed %d, want %d and %d", newest, found, passed, left, lost)
		}
	}
}

func (l *eventLog) moveFiles(from, to string, ordinals []uint64) {
	l.node.t.Helper()
	for _, ordinal := range ordinals {
		name := filepath.Base(l.file(ordinal))
		if err := os.Rename(filepath.Join(from, name), filepath.Join(to, name)); err != nil {
			l.node.t.Fatal(err)
		}
	}
}

func TestLostFileIsAGapUntilItIsBack(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for i, files := range [][]uint64{{1}, {2}, {3}, {3}, {2, 3}, {1, 3}, {1, 2, 3}} {
		l, aside, lost := threeFiles(t, i%2 == 0), t.TempDir(), uint64(0)
		for _, ordinal := range files {
			lost += 10 * ordinal
		}
		last := l.Last()
		if err := l.Close(); err != nil {
			t.Fatal(err)
		}
		l.moveFiles(l.dir, aside, files)
		l = l.reopen()
		l.hasLost(lost, 60-int(lost))
		if at := l.mustWrite(model.Event{Name: "message", Severity: model.SeverityInfo}); at.Number != 61 || l.Last() <= last {
			t.Errorf("without %v, the next event is %v with the key %d after %d", files, at, l.Last(), last)
		}
		if err := l.LinkTo(t.Context(), t.TempDir()); err != nil {
			t.Errorf("a backup without %v: %v", files, err)
		}
		l = l.reopen()
		l.hasLost(lost, 61-int(lost))
		l.moveFiles(aside, l.dir, files)
		l.reopen().hasLost(0, 61)
	}
}

func TestDamagedNewestFileIsAGap(t *testing.T) {
	t.Parallel()
	for _, offset := range []int64{0, 100} { // the header and the schema
		l := threeFiles(t, true)
		file := l.file(3)
		if err := l.Close(); err != nil {
			t.Fatal(err)
		}
		if err := overwrite(file, offset); err != nil {
			t.Fatal(err)
		}

		l = l.reopen()
		l.hasLost(30, 30)
		if at := l.mustWrite(model.Event{Name: "message", Severity: model.SeverityInfo}); at.Number != 61 {
			t.Errorf("the next event is %v", at)
		}
		l.reopen().hasLost(30, 31)
		if isGone(file + ".damaged") {
			t.Error("the damaged file was not kept")
		}
	}
}

func TestFileLostWhileTheLogIsOpen(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for ordinal, lost := range []uint64{60, 10, 20, 30} {
		l := threeFiles(t, true)
		gone := l.file(uint64(ordinal))
		if ordinal == 0 {
			gone = l.dir
		}
		if err := errors.Join(os.RemoveAll(gone), l.Tend(t.Context(), arrival, Retention{})); err != nil {
			t.Fatal(err)
		}
		l.mustWrite(model.Event{Name: "message", Severity: model.SeverityInfo})
		l.hasLost(lost, 61-int(lost))
		l = l.reopen()
		l.hasLost(lost, 61-int(lost))
		l.dropAllButNewest()
		l.reopen().hasLost(0, 0)
	}
}

func TestLossAffectsOnlySearchesOfItsTime(t *testing.T) {
	t.Parallel()
	l := threeFiles(t, true)
	if err := os.Remove(l.file(2)); err != nil {
		t.Fatal(err)
	}
	l = l.reopen()
	const hour = model.Time(time.Hour)
	for i, q := range []Search{{From: arrival + hour - 1e6, Until: arrival + 2*hour}, {From: arrival + hour + 1e6}, {Until: arrival - 1e6}, {Least: model.SeverityNotice}} {
		if l.Incomplete(&q) != (i == 0) {
			t.Errorf("search %d is incomplete: %v", i, i != 0)
		}
	}
	if gaps, err := l.Gaps(t.Context()); err != nil || len(gaps) != 1 || gaps[0].First != 11 || gaps[0].Severities[model.SeverityInfo] != 20 || gaps[0].Before-gaps[0].After != 2*hour {
		t.Errorf("%+v: %v", gaps, err)
	}
}

// A start that fails before it opens the log must not be taken for a run of an older version.
func TestLossOutlivesAFailedStart(t *testing.T) {
	t.Parallel()
	l := threeFiles(t, true)
	if err := errors.Join(l.Close(), os.Remove(l.file(1))); err != nil {
		t.Fatal(err)
	}
	openEventsOf(t, l.node.reopen().reopen().reopen(), l.cfg).hasLost(10, 50)
}

func TestLossIsNoticedWithoutTheExtent(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		files           []uint64
		lost, discarded uint64
	}{{[]uint64{1}, 10, 10}, {[]uint64{3}, 30, 0}, {[]uint64{1, 2, 3}, 60, 60}} {
		l := threeFiles(t, true)
		l.mustWrite(model.Event{Name: "message", Severity: model.SeverityInfo}) // only Close copies this end
		if err := errors.Join(l.Close(), os.Remove(l.extentName())); err != nil {
			t.Fatal(err)
		}
		newest := uint64(0)
		if slices.Contains(c.files, 3) {
			newest = 1
		}
		l.moveFiles(l.dir, t.TempDir(), c.files)
		l = l.reopen()
		left := 61 - int(c.lost+newest)
		l.hasLost(c.lost+newest, left)

		if err := l.DropMissing(); err != nil {
			t.Fatal(err)
		}
		if c.discarded > 0 {
			l.reopen().hasLost(0, left)
		}
	}
}

// After a power cut, the extent may end before the newest file did.
func TestLossOfTheNewestFileLastsUntilTheStart(t *testing.T) {
	t.Parallel()
	l := threeFiles(t, true)
	after := Search{From: l.Last().Time() + model.Time(20*time.Second)}
	if err := errors.Join(l.Close(), os.Remove(l.file(3))); err != nil {
		t.Fatal(err)
	}
	l = l.reopen().reopen()
	if !l.Incomplete(&after) || l.Incomplete(&Search{From: model.TimeOf(time.Now()) + 1}) {
		t.Errorf("the loss is %+v", l.Losses())
	}
}

func (l *eventLog) markRestored() error {
	return store.MarkRestored(l.node.t.Context(), filepath.Join(l.store.Directory(), "node.db"), store.Restore{After: l.epoch})
}

func TestNothingElseLooksLikeALostFile(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for name, c := range map[string]struct {
		left int
		do   func(l *eventLog) error
	}{
		"retention": {50, func(l *eventLog) error { return l.drop(l.segments[0]) }},
		"a crash before retention removes the file": {60, func(l *eventLog) error {
			l.Log.cfg.Fault = func(step string) error { return map[string]error{"events drop": os.ErrClosed}[step] }
			if err := l.drop(l.segments[0]); !errors.Is(err, os.ErrClosed) {
				return errors.Join(err, errors.New("no crash"))
			}
			return nil
		}},
		"retention that cannot write the extent": {50, func(l *eventLog) error { return errors.Join(l.extent.Close(), l.drop(l.segments[0])) }},
		"a torn extent": {50, func(l *eventLog) error {
			err := l.drop(l.segments[0])
			_, torn := l.extent.WriteAt([]byte{1}, int64(extent.FixedBytes)-1)
			return errors.Join(err, torn)
		}},
		"the directory of an older version": {50, func(l *eventLog) error { return errors.Join(l.removeExtent(), l.drop(l.segments[0])) }},
		"retention during a downgrade": {50, func(l *eventLog) error {
			stored, err := os.ReadFile(l.extentName())
			err = errors.Join(err, l.Close())
			l.node = l.node.reopen()
			return errors.Join(err, os.Remove(l.file(1)), os.WriteFile(l.extentName(), stored, 0o600))
		}},
		"a restore with events": {20, func(l *eventLog) error {
			return errors.Join(l.removeExtent(), l.Close(), os.Remove(l.file(1)), os.Remove(l.file(3)), l.markRestored())
		}},
		"a restore without events": {0, func(l *eventLog) error {
			return errors.Join(l.removeExtent(), l.Close(), os.RemoveAll(l.dir), l.markRestored())
		}},
		"the extent of another node": {0, func(l *eventLog) error {
			other := openEvents(t, Config{})
			err := errors.Join(other.Close(), os.Rename(l.extentName(), other.extentName()))
			*l = *other
			return err
		}},
	} {
		l := threeFiles(t, true)
		if err := c.do(l); err != nil {
			t.Fatal(name, err)
		}
		t.Log(name)
		for range 2 {
			l = l.reopen()
			l.hasLost(0, c.left)
		}
	}
}

// The node above learns of lost copies too, and gets them once the file is back.
func TestLostFileIsReportedAbove(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for _, back := range []bool{true, false} {
		random, probe, site, top := tiers(t, 3000)
		fillSegments(t, probe, site)
		aside := t.TempDir()
		if err := site.Close(); err != nil {
			t.Fatal(err)
		}
		site.moveFiles(site.dir, aside, []uint64{1})
		site = reopenAs(site)
		site.hasLost(700, 2800)
		if !back { // retention drops the placeholder
			if err := site.drop(site.segments[0]); err != nil {
				t.Fatal(err)
			}
			site = reopenAs(site)
			site.hasLost(0, 2800)
		}
		fetch(t, random, site, top, model.SeverityDebug, 20_000)
		top.hasLostAbove(700, 2800)
		if back {
			site.moveFiles(aside, site.dir, []uint64{1})
			fetch(t, random, reopenAs(site), top, model.SeverityDebug, 20_000)
			top.hasLostAbove(0, 3500)
		}
	}
}

// Which copies retention had dropped was recorded in the active segment alone.
func TestDroppedCopiesAreReportedAfterTheActiveFileIsLost(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	random, probe, site, top := tiers(t, 3000)
	fillSegments(t, probe, site)
	if err := errors.Join(site.drop(site.segments[0]), site.Close(), os.Remove(site.file(6))); err != nil {
		t.Fatal(err)
	}
	fetch(t, random, reopenAs(site), top, model.SeverityDebug, 20_000)
	top.hasLostAbove(700, 2800)
}

func (l *eventLog) hasLostAbove(lost uint64, left int) {
	l.node.t.Helper()
	if n := len(l.all(Query{})); n != left || l.Lost(nil) != lost {
		l.node.t.Errorf("the node above has %d events and has lost %d, want %d and %d", n, l.Lost(nil), left, lost)
	}
}

// A member that leads without a file reports its events like a single node.
func TestMemberReportsLostFiles(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for ordinal := range uint64(3) {
		l := replicatedLog(t)
		if err := os.Remove(l.file(ordinal + 1)); err != nil {
			t.Fatal(err)
		}
		l.reopen().hasLost(1, 2)
	}
}

func TestFileThatIsPutBackDoublesNoCopies(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	random, probe, site, _ := tiers(t, 300)
	site.cfg.SegmentBytes, site.Log.cfg.SegmentBytes = 1<<30, 1<<30
	site.mustWrite(sampleEvents(10, 0, site.node.NewID())...)
	fetch(t, random, probe, site, model.SeverityDebug, 20_000)
	aside, newest := t.TempDir(), []uint64{site.active.ordinal}
	if err := site.Close(); err != nil {
		t.Fatal(err)
	}
	site.moveFiles(site.dir, aside, newest)
	site = reopenAs(site)
	fetch(t, random, probe, site, model.SeverityWarning, 20_000) // the others are only in the lost file
	if err := site.Close(); err != nil {
		t.Fatal(err)
	}
	site.moveFiles(aside, site.dir, newest)

	for _, form := range []string{"rows", "compacted"} {
		site = reopenAs(site)
		if stored := site.total.Load(); stored <= 310 {
			t.Fatalf("only %d events are stored, so none was fetched again", stored)
		}
		var counted uint64
		err := site.Scan(t.Context(), Scan{Numbers: allNumbers, Alike: true}, func(_ *model.KeptEvent, n uint64) { counted += n })
		found, searching := site.Search(t.Context(), Search{})
		if err := errors.Join(err, searching, site.Compact(t.Context())); err != nil {
			t.Fatal(err)
		}
		if read := len(site.all(Query{})); read != 310 || counted != 310 || len(found.Events) != 310 {
			t.Errorf("%s: %d events are read, %d counted and %d found", form, read, counted, len(found.Events))
		}
	}
}
