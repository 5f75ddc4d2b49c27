package eventlog

import (
	"fmt"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/model"
	"banyan/store/eventlog/columnar"
)

// TestSumsAreAsCounted checks that a segment's summaries give the same count as its events for every
// query, whichever ranges of each source are included.
func TestSumsAreAsCounted(t *testing.T) {
	needs.Time(t)
	random := seedtest.Rand(t)
	l := openEvents(t, Config{SegmentBytes: 400 << 10})
	all := scattered(t, random, l, 2*summedAtOnce)
	summed := uint64(0)
	for _, s := range l.segments {
		parts, err := s.sumsBetween(t.Context(), 0, l.Last())
		if err != nil {
			t.Fatal(err)
		}
		for _, part := range parts {
			for i := range part.groups {
				summed += part.groups[i].count
			}
		}
	}
	if summed == 0 || summed+summedAtOnce < uint64(len(all)) || len(l.segments) < 2 {
		t.Errorf("%d of %d events in %d segments are summed up", summed, len(all), len(l.segments))
	}
	for range 60 {
		below := map[model.EventSource]uint64{}
		q := Scan{Period: []time.Duration{0, time.Minute, time.Hour, 90 * time.Minute, 24 * time.Hour}[random.IntN(5)], Numbers: func(of model.EventSource) uint64 {
			if _, known := below[of]; !known {
				below[of] = []uint64{0, random.Uint64N(uint64(len(all))), AllNumbers, AllNumbers}[random.IntN(4)]
			}
			return below[of]
		}}
		if random.IntN(2) == 0 {
			q.From = all[random.IntN(len(all))].Committed
		}
		if random.IntN(2) == 0 {
			q.Until = all[random.IntN(len(all))].Committed
		}
		q.Least = model.Severity(random.IntN(7))
		var counts [2]map[string]uint64
		for alike := range counts {
			counts[alike] = map[string]uint64{}
			q.Alike = alike == 1
			err := l.Scan(t.Context(), q, func(e *model.KeptEvent, count uint64) {
				period := model.Time(max(q.Period, 1))
				at := e.Committed / period * period
				if q.Period == 0 {
					at = 0
				}
				counts[alike][fmt.Sprint(e.Context, e.Source, e.Name, e.Severity, e.Origin.Short(), at)] += count
			})
			if err != nil {
				t.Fatal(err)
			}
		}
		if fmt.Sprint(counts[0]) != fmt.Sprint(counts[1]) {
			t.Fatalf("%+v, below %v:\n%v\nand not\n%v", q, below, counts[1], counts[0])
		}
	}
}

// FuzzSums: damaged sums are refused, and others come back as they were.
func FuzzSums(f *testing.F) {
	s := sums{}
	for i := range 9 {
		s.add(&columnar.Row{Key: int64(i+1) << 11, Number: int64(i), Severity: int64(i % 3), Context: 1, Source: int64(i % 2), Name: 3}, model.EventSource{Epoch: model.Epoch{Ordinal: uint64(i / 5)}})
	}
	f.Add(s.encode())
	f.Fuzz(func(t *testing.T, raw []byte) {
		one, err := decodeSums(raw)
		if err != nil {
			if model.KindOf(err) != model.KindCorrupt {
				t.Fatal(err)
			}
			return
		}
		again, err := decodeSums(one.encode())
		if err != nil || fmt.Sprint(again) != fmt.Sprint(one) {
			t.Errorf("%v came back as %v, %v", one, again, err)
		}
	})
}
