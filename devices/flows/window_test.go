package flows

import (
	"slices"
	"testing"
)

// The sizes have ties, and span several orders of magnitude.
func TestShrinkKeepsTheLargestGroupsAndFindsThemAgain(t *testing.T) {
	const groups = 200
	for keep := 1; keep <= groups; keep++ {
		w := newWindow(partInput, keep)
		var want, got []uint64
		for i := range uint32(groups) {
			size := uint64(i * i % 97)
			want = append(want, size)
			w.add(&flow{key: key{input: i}, bytes: size, rate: 1})
		}

		w.shrink(keep)
		for _, g := range slices.Clone(w.groups) {
			got = append(got, g.bytes)
			w.add(&flow{key: g.key, rate: 1})
		}

		slices.Sort(want)
		slices.Sort(got)
		if !slices.Equal(got, want[groups-keep:]) || len(w.groups) != keep {
			t.Fatalf("keeping %d gives %v, and then %d groups", keep, got, len(w.groups))
		}
	}
}
