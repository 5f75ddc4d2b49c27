package eventlog

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/model"
	"banyan/store"

	"github.com/google/go-cmp/cmp"
)

// backedUpHourly is a log of so many compacted files, each with a dictionary of its own.
func backedUpHourly(t *testing.T, files int) (*eventLog, []model.KeptEvent) {
	l, random := openEvents(t, Config{BlockRows: 25}), rand.New(rand.NewPCG(1, 2))
	for i := range files {
		of := l.node.NewID()
		events := append(logLines(random, 30, of), oneOfEach(of)...)
		random.Shuffle(len(events), func(a, b int) { events[a], events[b] = events[b], events[a] })
		if _, err := l.Write([]*Recording{{Arrived: arrival + model.Time(i)*model.Time(time.Hour), Events: events, MarkOf: of, Mark: []byte("read")}}); err != nil {
			t.Fatal(err)
		}
		l.mustSeal()
	}
	all := l.all(Query{})
	l.mustCompact()
	return l, all
}

// mustMerge merges, and expects the files with the given ordinals afterwards.
func (l *eventLog) mustMerge(keep Retention, want ...uint64) {
	l.node.t.Helper()
	err := l.Merge(context.Background(), keep)
	if got, _ := l.files(); err != nil || !slices.Equal(got, want) {
		l.node.t.Fatalf("the files are %v, want %v: %v", got, want, err)
	}
}

func TestMergedEventsComeBack(t *testing.T) {
	random := seedtest.Rand(t)
	l, all := backedUpHourly(t, mergedAtOnce)
	l.mustMerge(Retention{}, 8, 9)
	l.mustHave("merged", all)
	for range 30 {
		compareWithOracle(t, random, l, all)
	}

	saved := filepath.Join(t.TempDir(), "events")
	if err := errors.Join(l.LinkTo(t.Context(), saved), l.Close(), os.RemoveAll(l.dir), os.Rename(saved, l.dir)); err != nil {
		t.Fatal(err)
	}
	l = l.reopen()
	l.mustHave("after a restore", all)
	stats, err := l.Stats(t.Context())
	if err != nil || stats.Dropped.Sum() != 0 || stats.Compacted != int64(len(all)) {
		t.Errorf("%+v: %v", stats, err)
	}
	if next := l.mustWrite(all[0].Event); next.Number != uint64(len(all)+1) || string(l.Mark(all[0].Context)) != "read" {
		t.Errorf("the next event is %v, and the mark %q", next, l.Mark(all[0].Context))
	}
}

func TestMergeRespectsRetention(t *testing.T) {
	l, all := backedUpHourly(t, 7)
	l.mustMerge(Retention{}, 1, 2, 3, 4, 5, 6, 7, 8) // more may come
	l.mustMerge(Retention{Age: 9 * time.Hour}, 1, 2, 3, 4, 5, 6, 7, 8)
	l.mustMerge(Retention{Age: 25 * time.Hour}, 3, 6, 7, 8)
	l.mustMerge(Retention{Age: 55 * time.Hour}, 6, 7, 8)
	l.reopen().mustHave("merged twice", all)

	l, _ = backedUpHourly(t, mergedAtOnce)
	l.Log.cfg.SegmentBytes = 4 * 3 * sizeOf(l.file(1)) / 2
	l.mustMerge(Retention{}, 1, 2, 3, 4, 5, 6, 7, 8, 9) // none is small
}

func TestLossBesideAMergedFile(t *testing.T) {
	l, all := backedUpHourly(t, 7)
	l.mustMerge(Retention{Age: 25 * time.Hour}, 3, 6, 7, 8)
	if err := errors.Join(l.Close(), os.Remove(l.file(3))); err != nil {
		t.Fatal(err)
	}
	losses := l.reopen().Losses()
	if len(losses) != 1 || losses[0].File != "events/00000003.db" || losses[0].Severities.Sum() != uint64(3*len(all)/7) {
		t.Errorf("lost: %+v", losses)
	}
}

func TestDamageIsNotMerged(t *testing.T) {
	l, _ := backedUpHourly(t, mergedAtOnce)
	execIn(t, l.file(4), "UPDATE parts SET data = zeroblob(9) WHERE id = 21")
	l = l.reopen()
	if err := l.Merge(t.Context(), Retention{}); model.KindOf(err) != model.KindCorrupt {
		t.Fatal(err)
	}
	l.mustMerge(Retention{}, 1, 2, 3, 4, 5, 6, 7, 8, 9)
	if damaged := l.Damaged(); !slices.Equal(damaged, []string{"events/00000004.db"}) {
		t.Errorf("damaged: %v", damaged)
	}
}

func TestReadersMissNothingDuringAMerge(t *testing.T) {
	l, all := backedUpHourly(t, 3)
	var tried bool
	merging := func(*model.KeptEvent) bool {
		if !tried {
			tried = true
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			l.Log.cfg.Fault = func(step string) error {
				if step == "events merge replace" {
					cancel() // so that it tries only once
				}
				return nil
			}
			if err := l.merge(ctx, l.segmentList()[:3], nil); !errors.Is(err, errMergeLater) {
				t.Errorf("merging beside a reader: %v", err)
			}
		}
		return true
	}

	read := l.all(Query{Wanted: merging})
	tried = false
	found, err := l.Search(t.Context(), Search{Wanted: merging})
	tried = false
	counted := 0
	err = errors.Join(err, l.Scan(t.Context(), Scan{Search: Search{Wanted: merging}, Numbers: allNumbers}, func(*model.KeptEvent, uint64) { counted++ }))
	if got := [...]int{len(read), len(found.Events), counted}; err != nil || got != [...]int{len(all), len(all), len(all)} {
		t.Errorf("%v of %d events: %v", got, len(all), err)
	}
}

// TestMergedCopiesAreServedAndDropped compares a node that merges its copies with one that does not.
func TestMergedCopiesAreServedAndDropped(t *testing.T) {
	_, probe, site, top := tiers(t, 60)
	plain := openEventsOf(t, openNode(t, store.Config{Dir: t.TempDir(), Node: model.NodeID{2}}), Config{})
	for round := range uint64(3) {
		probe.mustWrite(oneOfEach(probe.node.NewID())...)
		for _, l := range []*eventLog{site, plain} {
			fetch(t, rand.New(rand.NewPCG(round, 0)), probe, l, model.SeverityDebug, 2000)
			l.mustCompact()
		}
		probe = probe.reopen()
	}
	if err := site.merge(t.Context(), site.segmentList()[:len(site.segments)-1], nil); err != nil {
		t.Fatal(err)
	}
	fetch(t, seedtest.Rand(t), site, top, model.SeverityDebug, 2000)
	if got, want := len(top.all(Query{})), len(probe.all(Query{})); got != want {
		t.Errorf("%d of %d events were copied", got, want)
	}

	var offers [2][]model.CountedRange
	for i, l := range []*eventLog{site, plain} {
		l.dropAllButNewest()
		offers[i], _, _ = l.reopen().Offers(t.Context(), 0, 0)
		slices.SortFunc(offers[i], func(a, b model.CountedRange) int { return int(a.First) - int(b.First) })
	}
	if diff := cmp.Diff(offers[1], offers[0]); diff != "" || len(offers[0]) == 0 {
		t.Errorf("%d offers: %s", len(offers[0]), diff)
	}
}

func TestMergeStepsCanFail(t *testing.T) {
	needs.Time(t)
	for step, files := range map[string]int{"events compact sync": 4, "events merge replace": 4, "events merge finish": 2} {
		l, all := backedUpHourly(t, 3)
		l.Log.cfg.Fault = func(at string) error {
			if at == step {
				return syscall.ENOSPC
			}
			return nil
		}
		if err := l.merge(t.Context(), l.segmentList()[:3], nil); !store.IsFull(err) {
			t.Fatalf("%s: %v", step, err)
		}
		l.mustHave(step, all)
		l = l.reopen()
		l.mustHave(step+", after a restart", all)
		if left, _ := l.files(); len(left) != files || len(l.Losses()) > 0 {
			t.Errorf("%s: files %v, losses %v", step, left, l.Losses())
		}
	}
}

func TestHeavyPowerCutDuringAMerge(t *testing.T) {
	needs.Time(t)
	made, all := backedUpHourly(t, 3)
	cutPowerDuring(t, made, all, []uint64{1, 2, 3},
		func(l *Log) error { return l.merge(t.Context(), l.segmentList(), nil) },
		func(l *Log) bool { return len(l.segments) == 2 })
}
