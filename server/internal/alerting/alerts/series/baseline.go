package series

import (
	"math"
	"slices"
	"time"
)

// The shape of a seasonal baseline.
const (
	seasons     = 14 // how many past seasons it remembers
	minSeasons  = 3  // how many of them must have data
	phaseRadius = 4  // slots before and after the same phase that count as the same time
	minSlots    = 96 // of a season
	maxSlot     = 15 * time.Minute
	// spreadOfNormal is the distance between the 5th and 95th percentiles, in standard deviations.
	spreadOfNormal = 3.29
)

// grid divides a season into slots, of which a baseline stores one value each.
type grid struct {
	slot  time.Duration
	slots int64
}

func gridOf(season time.Duration) grid {
	slots := max(minSlots, int64(season/maxSlot))
	return grid{(season / time.Duration(slots)).Truncate(time.Millisecond), slots}
}

func (g grid) index(t time.Time) int64 { return t.UnixMilli() / g.slot.Milliseconds() }

func (g grid) length() int64 { return seasons*g.slots + phaseRadius + 1 }

// baseline holds the usual value of one series at each phase of a season. It uses the median and
// percentiles, so that an earlier anomaly does not become normal.
type baseline struct {
	grid
	ring   []float64 // NaN where nothing is known
	newest int64     // the index of the latest slot
}

func newBaseline(g grid) *baseline {
	return &baseline{grid: g, ring: slices.Repeat([]float64{math.NaN()}, int(g.length()))}
}

// add stores the first value of each slot.
func (b *baseline) add(t time.Time, v float64) {
	i, n := b.index(t), b.length()
	for skipped := max(b.newest+1, i-n+1, 0); skipped <= i; skipped++ {
		b.ring[skipped%n] = math.NaN()
	}
	b.newest = max(b.newest, i)

	inRing := i > b.newest-n && i >= 0
	if inRing && math.IsNaN(b.ring[i%n]) && !math.IsInf(v, 0) {
		b.ring[i%n] = v
	}
}

// compare returns the usual value at a time, and how many standard deviations v is away from it.
func (b *baseline) compare(t time.Time, v float64) (expected, deviation float64, known bool) {
	usual := make([]float64, 0, seasons*(2*phaseRadius+1))
	n := b.length()
	have := 0
	for season := int64(1); season <= seasons; season++ {
		before, centre := len(usual), b.index(t)-season*b.slots
		for i := max(centre-phaseRadius, b.newest-n+1, 0); i <= min(centre+phaseRadius, b.newest); i++ {
			if !math.IsNaN(b.ring[i%n]) {
				usual = append(usual, b.ring[i%n])
			}
		}
		have += min(len(usual)-before, 1)
	}
	if have < minSeasons {
		return 0, 0, false
	}
	slices.Sort(usual)
	tail := len(usual) / 20
	expected = usual[len(usual)/2]
	// The floor keeps rounding noise in a constant series from counting as an anomaly.
	spread := max((usual[len(usual)-1-tail]-usual[tail])/spreadOfNormal, math.Abs(expected)/1000, 1e-9)
	return expected, (v - expected) / spread, true
}
