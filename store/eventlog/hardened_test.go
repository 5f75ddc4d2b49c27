package eventlog

import (
	"context"
	"database/sql"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/store"
)

// TestReadersWhileWordsCome checks that there is no deadlock when many readers use the newest segment
// while each write adds a word that they do not know yet.
func TestReadersWhileWordsCome(t *testing.T) {
	needs.Time(t)
	l := openEvents(t, Config{})
	of := l.node.NewID()
	// A deadlock stops all progress. The total time depends on the machine, so it is not limited.
	const stall = 30 * time.Second
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	watchdog := time.AfterFunc(stall, cancel)
	defer watchdog.Stop()
	reading, stop := context.WithCancel(ctx)
	var readers sync.WaitGroup
	for range 12 {
		readers.Go(func() {
			for reading.Err() == nil {
				if _, err := l.Read(ctx, Query{Newest: true, Limit: 200}); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	for i := range 200 {
		l.mustWrite(model.Event{Context: of, Name: "message", Severity: model.SeverityInfo, Source: fmt.Sprint("host ", i), Message: "x"})
		watchdog.Reset(stall)
	}
	stop()
	readers.Wait()
	if ctx.Err() != nil {
		t.Error("they waited until the time was over")
	}
}

// TestStartWithADamagedSeverity checks that an event with a corrupted severity is reported to
// readers, and does not prevent opening the log or writing to it.
func TestStartWithADamagedSeverity(t *testing.T) {
	l := openEvents(t, Config{})
	l.mustWrite(sampleEvents(20, 0, l.node.NewID())...)
	file := l.active.file
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	db, err := sql.Open("sqlite3", "file:"+file)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := db.ExecContext(t.Context(), "UPDATE events SET severity = 18 WHERE number = 7"); err != nil {
		t.Fatal(err)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	l = l.reopen()
	l.mustWrite(sampleEvents(5, 20, l.node.NewID())...)
	page, err := l.Read(t.Context(), Query{})
	if err != nil || len(page.Events) != 24 || len(page.Damaged) != 1 {
		t.Errorf("%d events, %d damaged: %v", len(page.Events), len(page.Damaged), err)
	}
}

// tiers are logs of three nodes, of which the first has events of all severities.
func tiers(t *testing.T, events int) (random *rand.Rand, probe, site, top *eventLog) {
	t.Helper()
	var logs [3]*eventLog
	for i := range logs {
		logs[i] = openEventsOf(t, openNode(t, store.Config{Dir: t.TempDir(), Node: model.NodeID{byte(i + 1)}}), Config{SegmentBytes: 64 << 10})
	}
	all := sampleEvents(events, 0, logs[0].node.NewID())
	for i := range all {
		all[i].Severity = model.Severity(1 + i%6)
	}
	logs[0].mustWrite(all...)
	return rand.New(rand.NewPCG(1, 0)), logs[0], logs[1], logs[2]
}

// TestDroppedBelowIsNotLost has a middle node copy some events and later drop them by retention. A
// node that already has those events has lost nothing.
func TestDroppedBelowIsNotLost(t *testing.T) {
	needs.Time(t)
	for _, wish := range []Wish{{Least: model.SeverityError}, {Where: "even"}} {
		random, probe, site, top := tiers(t, 2000)
		fetchWished(t, random, probe, site, wish, 20_000)
		fetch(t, random, site, top, model.SeverityDebug, 20_000)
		site.writing.Lock()
		if err := site.startSegment(t.Context()); err != nil {
			t.Fatal(err)
		}
		for len(site.segments) > 1 {
			if err := site.drop(site.segments[0]); err != nil {
				t.Fatal(err)
			}
		}
		site.writing.Unlock()
		offers, _, err := site.Offers(t.Context(), 0, 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range top.Missing(offers, Wish{}, nil) {
			if m.Lost && m.Origin == probe.Log.node {
				t.Errorf("%v: %d to %d count as lost", wish, m.First, m.Last)
			}
		}
	}
}

// TestManyChoices checks that few distinct filters are tracked however often the filter changes, and
// that every event arrives once in the end.
func TestManyChoices(t *testing.T) {
	random, probe, site, _ := tiers(t, 60)
	for i := range 2 * maxChoices {
		fetchWished(t, random, probe, site, Wish{Where: fmt.Sprint("none of them ", i)}, 20_000)
	}
	if n := len(site.covered[model.EventSource{Origin: probe.Log.node, Epoch: probe.Log.epoch}].chosen); n > maxChoices+1 {
		t.Errorf("%d choices are kept apart", n)
	}
	site = reopenAs(site)
	fetch(t, random, probe, site, model.SeverityDebug, 20_000)
	if n := len(site.all(Query{})); n != 60 {
		t.Errorf("there are %d events of 60", n)
	}
}

// TestFewNumbersAreCounted checks that many pieces of one event each leave no more state than one
// long piece.
func TestFewNumbersAreCounted(t *testing.T) {
	needs.Time(t)
	site := openEvents(t, Config{})
	of := model.EventSource{Origin: model.NodeID{9}, Epoch: model.Epoch{Ordinal: 1, Random: 1}}
	for number := uint64(2 * CountedEvery); number > 0; number -= 2 { // every other one first, so that none follows the one before
		for _, n := range []uint64{number - 1, number} {
			piece := Piece{CountedRange: model.CountedRange{EventRange: model.EventRange{EventSource: of, First: n, Last: n}}}
			piece.Before[model.SeverityInfo], piece.Through[model.SeverityInfo] = n-1, n
			if _, err := site.Write([]*Recording{{Arrived: arrival, Pieces: []Piece{piece}}}); err != nil {
				t.Fatal(err)
			}
		}
	}
	if n := len(site.counted[of].stored); n > 4 {
		t.Errorf("%d numbers are kept that were counted", n)
	}
}

// TestSeverityThatIsNone checks that a peer may request any number as a severity, even an undefined
// one.
func TestSeverityThatIsNone(t *testing.T) {
	random, probe, site, _ := tiers(t, 60)
	fetch(t, random, probe, site, model.SeverityDebug, 20_000)
	offers, _, err := site.Offers(t.Context(), 255, 0)
	if err != nil || len(offers) == 0 {
		t.Fatal(offers, err)
	}
	for _, o := range offers {
		o.Least = 255
		if piece, err := site.Range(t.Context(), o.EventRange, 1<<20); err != nil || piece == nil || len(piece.Events) != 10 {
			t.Errorf("%v: %v, %v", o, piece, err)
		}
		site.Missing([]model.CountedRange{o}, Wish{Least: 255}, nil)
	}
}
