package eventlog

import (
	"cmp"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/model"
)

// TestRunsArePacked checks that packed runs read back correctly from any key, and stay small even if
// each event is its own run.
func TestRunsArePacked(t *testing.T) {
	needs.Time(t)
	random := seedtest.Rand(t)
	for _, total := range []int{0, 1, runsInBlock, runsInBlock + 1, 5000} {
		list := runList{scratch: filepath.Join(t.TempDir(), "runs")}
		var plain []run
		key, numbers := model.EventKeyAt(1_800_000_000_000_000_000), map[model.NodeID]uint64{}
		for range total {
			key += 1 + model.EventKey(random.IntN(100_000_000))
			r := run{from: key, to: key, origin: model.NodeID{byte(random.IntN(200))}, epoch: model.Epoch{Ordinal: 1, Random: random.Uint64()>>63 + 1}}
			r.first = numbers[r.origin] + 1 + uint64(random.IntN(2))*1_000_000
			r.last = r.first
			list.put(r)
			if random.IntN(10) == 0 { // it grows
				r.to, r.last = r.to+model.EventKey(random.IntN(1000)), r.last+uint64(random.IntN(1000))
				list.put(r)
			}
			key, numbers[r.origin] = r.to, r.last
			plain = append(plain, r)
		}
		if total == 5000 && len(list.packed) > 15*total {
			t.Errorf("%d runs take %d bytes", total, len(list.packed))
		}
		checkRuns(t, &list, plain, random)
		unwritable := list
		unwritable.scratch = filepath.Join(list.scratch, "no", "such", "folder")
		unwritable.seal()
		checkRuns(t, &unwritable, plain, random)
		list.seal()
		list.seal() // a segment that is sealed late is ended twice
		if mapped := list.mapped != nil; mapped != (total == 5000) {
			t.Errorf("%d runs: mapped is %v", total, mapped)
		}
		if files, _ := filepath.Glob(list.scratch + "*"); len(files) > 0 {
			t.Errorf("files are left behind: %v", files)
		}
		checkRuns(t, &list, plain, random)
	}
}

func checkRuns(t *testing.T, list *runList, plain []run, random *rand.Rand) {
	t.Helper()
	if got := slices.Collect(list.all()); !slices.Equal(got, plain) {
		t.Fatalf("%d runs were put, and %d others are there", len(plain), len(got))
	}
	if len(plain) == 0 {
		if _, known := list.containing(1); known {
			t.Error("a key belongs to a run where there is none")
		}
		return
	}
	least := map[model.EventSource]uint64{}
	for source, first := range list.beginnings() {
		least[source] = min(first, cmp.Or(least[source], first))
	}
	for _, r := range plain {
		if from, there := least[r.source()]; !there || from > r.first {
			t.Fatalf("a source begins at %d (%v), and has number %d", from, there, r.first)
		}
	}
	some := plain[random.IntN(len(plain))]
	meant := func(of model.EventSource) (m span) {
		if of == some.source() {
			m = span{some.first, some.last}
		}
		return m
	}
	touching := slices.DeleteFunc(slices.Clone(plain), func(r run) bool { return r.source() != some.source() || r.first > some.last || r.last < some.first })
	if got := slices.Collect(list.within(meant)); !slices.Equal(got, touching) {
		t.Fatalf("%d runs have numbers of %v, want %d", len(got), some, len(touching))
	}
	if got := slices.Collect(list.within(func(model.EventSource) span { return span{} })); len(got) > 0 {
		t.Fatalf("%d runs where none is meant", len(got))
	}
	if first, last := list.bounds(); first != plain[0].from || last != plain[len(plain)-1].to {
		t.Errorf("they reach from %d to %d, want %d to %d", first, last, plain[0].from, plain[len(plain)-1].to)
	}
	for range 300 {
		r := plain[random.IntN(len(plain))]
		key := r.from + model.EventKey(random.IntN(5)) - 2
		behind := slices.IndexFunc(plain, func(r run) bool { return r.to >= key })
		if behind < 0 {
			behind = len(plain)
		}
		if got := slices.Collect(list.since(key)); !slices.Equal(got, plain[behind:]) {
			t.Fatalf("%d runs since key %d, want %d", len(got), key, len(plain)-behind)
		}
		got, known := list.containing(key)
		if want := behind < len(plain) && plain[behind].from <= key; known != want || known && got != plain[behind] {
			t.Fatalf("key %d belongs to %v (%v), want %v", key, got, known, want)
		}
	}
}
