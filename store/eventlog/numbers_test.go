package eventlog

import (
	"runtime"
	"testing"

	"banyan/model"

	"pgregory.net/rapid"
)

// TestNumbers compares sets of spans with sets of single numbers.
func TestNumbers(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		draw := func(name string) (numberSet, map[uint64]bool) {
			var n numberSet
			single := map[uint64]bool{}
			for range rapid.IntRange(0, 8).Draw(t, name) {
				first := rapid.Uint64Range(1, 40).Draw(t, "first")
				last := first + rapid.Uint64Range(0, 6).Draw(t, "more")
				var whole span
				n, whole = n.add(first, last)
				for i := first; i <= last; i++ {
					single[i] = true
				}
				if whole.first > first || whole.last < last {
					t.Fatalf("%d to %d became part of %v", first, last, whole)
				}
			}
			return n, single
		}
		a, singleA := draw("a")
		b, singleB := draw("b")
		without, with := a.without(b), a.with(b)
		for i := range uint64(60) {
			if a.has(i) != singleA[i] || without.has(i) != (singleA[i] && !singleB[i]) || with.has(i) != (singleA[i] || singleB[i]) {
				t.Fatalf("%d: %v, %v: without %v, with %v", i, a, b, without, with)
			}
		}
		if a.count() != uint64(len(singleA)) {
			t.Fatalf("%v has %d numbers, not %d", a, a.count(), len(singleA))
		}
		for i := 1; i < len(with); i++ {
			if with[i].first <= with[i-1].last+1 {
				t.Fatalf("%v is not apart", with)
			}
		}
	})
}

// A provider may report thousands of gaps. Recording them must not copy all earlier ones for each.
func TestManyGapsLeaveLittleGarbage(t *testing.T) {
	l := openEvents(t, Config{})
	source := model.EventSource{Origin: model.NodeID{9}, Epoch: model.Epoch{Ordinal: 1, Random: 1}}
	record := func(from, count uint64) (allocated uint64) {
		pieces := make([]Piece, count)
		for i := range pieces {
			number := 2*(from+uint64(i)) + 1
			pieces[i].EventRange = model.EventRange{EventSource: source, First: number, Last: number, Lost: true}
		}

		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		if _, err := l.Write([]*Recording{{Arrived: arrival, Pieces: pieces}}); err != nil {
			t.Fatal(err)
		}
		runtime.ReadMemStats(&after)
		return after.TotalAlloc - before.TotalAlloc
	}

	record(1000, 3000)
	published := l.covered[source].known[numbersLost]
	first := published[0]
	if allocated := record(0, 1000); allocated > 8<<20 {
		t.Errorf("1,000 gaps before 3,000 others allocated %d MiB", allocated>>20)
	}
	if lost := l.Lost(nil); lost != 4000 || published[0] != first {
		t.Errorf("%d events are lost, and the set that readers held begins with %v, not %v", lost, published[0], first)
	}
}
