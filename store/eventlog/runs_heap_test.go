package eventlog

import (
	"runtime"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
)

const simulatedProviders = 1000

func simulatedProvider(i int) model.EventSource {
	return model.EventSource{Origin: model.NodeID{0xAA, byte(i >> 8), byte(i)}, Epoch: model.Epoch{Ordinal: 1, Random: 7}}
}

// copyByTurns stores the events first to last of each provider. The providers take turns, so each
// event is a run. They are written as the rows of one piece for each provider would be, without the
// bookkeeping of a million pieces, which takes minutes.
func copyByTurns(t *testing.T, l *eventLog, first, last uint64) {
	t.Helper()
	event := model.Event{Context: model.ContextID{Node: model.NodeID{0xAA}}, Severity: model.SeverityInfo, Name: "line", Message: "up"}
	l.writing.Lock()
	defer l.writing.Unlock()
	err := l.transaction(func(w *segmentWriter) error {
		w.rows, w.arena = w.rows[:0], w.arena[:0]
		for number := first; number <= last; number++ {
			committed := arrival + model.Time(number)*1e9
			for i := range simulatedProviders {
				if err := w.encode(&event, number, committed, &committed); err != nil {
					return err
				}
				w.extend(simulatedProvider(i), number, number)
			}
		}
		for i := range simulatedProviders {
			if err := w.cover(simulatedProvider(i), int64(model.SeverityDebug), first, last); err != nil {
				return err
			}
		}
		for i := range w.changed {
			if err := w.putRun(&w.changed[i]); err != nil {
				return err
			}
		}
		if err := w.insert(); err != nil {
			return err
		}
		return w.putCounters(1)
	})
	if err != nil {
		t.Fatal(err)
	}
}

func liveHeapBytes() int64 {
	runtime.GC()
	runtime.GC() // the first one only moves pooled objects aside
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

// TestHeavyRunsKeepHeapBounded copies a million runs from 1,000 providers. On the heap they would take
// about 8 bytes each; what may grow is the list of providers in each segment.
func TestHeavyRunsKeepHeapBounded(t *testing.T) {
	needs.Time(t)
	const each, inSegment, inWrite, allowed = 1000, 100, 20, 2 << 20
	l := openEvents(t, Config{})
	var base int64
	checkHeap := func(when string) {
		t.Helper()
		grown := liveHeapBytes() - base
		t.Logf("%s: the live heap has grown by %d KiB", when, grown>>10)
		if grown > allowed {
			t.Errorf("%s: that is more than %d KiB", when, allowed>>10)
		}
	}
	for last := uint64(inWrite); last <= each; last += inWrite {
		copyByTurns(t, l, last-inWrite+1, last)
		if last%inSegment != 0 {
			continue
		}
		l.writing.Lock()
		err := l.startSegment(t.Context())
		l.writing.Unlock()
		if err == nil {
			err = l.Tend(t.Context(), arrival, Retention{})
		}
		if err != nil {
			t.Fatal(err)
		}
		if base == 0 {
			base = liveHeapBytes()
		}
	}
	checkHeap("after copying")
	l = l.reopen()
	checkHeap("after a restart")

	runs := 0
	l.eachRunWithin(func(model.EventSource) span { return span{1, each} }, func(segmentRun) { runs++ })
	if runs != each*simulatedProviders {
		t.Errorf("there are %d runs", runs)
	}
	for _, i := range []int{0, 567, simulatedProviders - 1} {
		of := simulatedProvider(i)
		piece, err := l.Range(t.Context(), model.EventRange{EventSource: of, First: 1, Last: each}, 1<<30)
		if err != nil || piece == nil || len(piece.Events) != each {
			t.Fatalf("the events of provider %d are not all there: %v", i, err)
		}
		for n := range piece.Events {
			if e := &piece.Events[n]; e.Origin != of.Origin || e.Position.Number != uint64(n+1) {
				t.Fatalf("event %d of provider %d is %v of %v", n+1, i, e.Position, e.Origin)
			}
		}
		newest := l.Newest(t.Context(), map[model.NodeID]bool{of.Origin: true}, nil)
		if want := piece.Events[each-1].Committed; newest[of.Origin] != want {
			t.Errorf("the newest event of provider %d is of %v, want %v", i, newest[of.Origin], want)
		}
	}
	checkHeap("after reading")
}
