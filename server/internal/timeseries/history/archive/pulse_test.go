package archive

import (
	"math"
	"slices"
	"testing"
)

// TestRarelyReadValuesRepeatToo has a variable that is read at each poll, and two that are read at
// every tenth. The last of them also changes its interval.
func TestRarelyReadValuesRepeatToo(t *testing.T) {
	r, schema := newRig(t), ports(3, "")
	keys, want := r.put(2, "/devices/p", schema), make([][]Point, 3)
	poll := func(every ...int) {
		for n := range 400 {
			values := []float64{math.NaN(), math.NaN(), math.NaN()}
			for i := range values {
				if n%every[i] == 0 {
					values[i] = 7
					want[i] = append(want[i], number(r.now()+10_000, 7))
				}
			}
			r.poll(10_000, keys[0].Path, values...)
			if n%100 == 0 {
				r.must(r.flush(t.Context(), false))
			}
		}
	}

	poll(1, 10, 10)
	if len(r.pulses) != 2 || r.buffered > 60*len(keys) {
		t.Errorf("%d pulses, and %d bytes for each constant series", len(r.pulses), r.buffered/len(keys))
	}

	r.must(r.withDisk(t.Context(), true, func() error { return r.storeBuffers(t.Context(), keys[2]) }))
	poll(1, 10, 1)
	if r.buffered > 60*len(keys) {
		t.Errorf("%d bytes for each constant series after a change of interval", r.buffered/len(keys))
	}

	stopped := r.now()
	r.restart()
	for i, key := range keys {
		gap := Point{Time: max(stopped, want[i][len(want[i])-1].Time+1), Code: GapStopped}
		if got := r.result(key, always).Points; !slices.Equal(got, append(want[i], gap)) {
			t.Errorf("series %d: got %d points that differ from the %d published", i, len(got), len(want[i]))
		}
	}
}
