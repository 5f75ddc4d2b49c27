package archive

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"banyan/devices"
	"banyan/model"
	"banyan/tree"
)

func TestScrapedSeriesSharePulses(t *testing.T) {
	const count, scrapes = 20, 400
	r, rng, schema := newRig(t), rand.New(rand.NewPCG(1, 1)), ports(1, "")
	schema.Kind = devices.KindScraped
	keys, want := make([]Key, count), make([][]Point, count)
	create := func() {
		for i := range keys {
			keys[i] = r.put(uint64(2+i), fmt.Sprintf("/devices/host/metric_%d/value", i), schema)[0]
		}
	}
	// The first series has timestamps of its own. From the third on they may change or be absent.
	scrape := func(unsteady bool) {
		var batch tree.Batch
		now := r.clock.Add(15_000)
		for i, key := range keys {
			at, value := now, 1.0
			if i == 0 {
				at -= 7000
			}
			if odds := rng.IntN(100); unsteady && i > 1 && odds < i {
				continue
			} else if unsteady && i > 1 && odds < 2*i {
				value = 2
			}
			c, _ := r.cfg.Tree.Lookup(key.Path)
			batch.Add(c.Slots.First, model.Sample{Value: model.Float64(value), Source: model.Time(at * 1e6)})
			want[i] = append(want[i], number(at, value))
		}
		r.cfg.Tree.Publish(&batch)
		r.recorder.drain()
	}

	create()
	r.must(r.flush(t.Context(), false))
	scrape(false)
	r.must(r.flush(t.Context(), false))
	for range scrapes {
		scrape(false)
	}
	if len(r.pulses) != 2 || r.buffered > 60*count {
		t.Errorf("%d pulses, and %d bytes for each constant series", len(r.pulses), r.buffered/count)
	}

	for n := range scrapes {
		scrape(true)
		switch n % 50 {
		case 10:
			r.must(r.withDisk(t.Context(), true, func() error { return r.storeBuffers(t.Context(), keys[rng.IntN(count)]) }))
		case 20:
			r.checkpointDue = true
			r.must(r.flush(t.Context(), false))
		case 30:
			scrape(false)
			for i, points := range want {
				want[i] = append(points, Point{Time: max(r.now(), points[len(points)-1].Time+1), Code: GapStopped})
			}
			r.restart()
			create()
		}
	}
	for i, key := range keys {
		if got := r.result(key, always).Points; !slices.Equal(got, want[i]) {
			t.Errorf("series %d: got %d points that differ from the %d published", i, len(got), len(want[i]))
		}
	}
}
