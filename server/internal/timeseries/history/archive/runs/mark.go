package runs

import (
	"slices"
	"sort"

	"banyan/server/internal/timeseries/history/archive/rollup"
)

// Mark applies a hole to the buckets of a range that begins at from: it ends the value that held when
// the hole began. Only the first bucket may precede the range. On entry, Area and Held of the others
// assume that the value held through the hole.
func (hole Hole) Mark(buckets []rollup.Bucket, periods rollup.Periods, from, now int64) []rollup.Bucket {
	first := periods.Start(from)
	start := periods.Start(hole.From)
	next := sort.Search(len(buckets), func(i int) bool { return buckets[i].Begin >= hole.From })
	switch {
	case next == 0:
	case buckets[next-1].LastTime >= hole.From: // the hole begins inside a bucket, so the value that held then is unknown
		if b := &buckets[next-1]; b.Held > 0 {
			removeHeld(b, b.Mean(), min(hole.Until, b.LastTime)-hole.From)
			b.Estimated = true
		}
	case !buckets[next-1].Holds:
	case next < len(buckets) && buckets[next].Time == start:
		removeHeld(&buckets[next], buckets[next-1].Last, buckets[next].Begin-hole.From)
	default:
		value := buckets[next-1].Last
		if next < len(buckets) {
			removeHeld(&buckets[next], value, buckets[next].Begin-buckets[next].Time)
		}
		if start >= first && buckets[next-1].Time < start {
			b := rollup.Bucket{Time: start, Begin: hole.From, Held: min(periods.End(start), now) - start}
			b.Area = float64(value * float64(b.Held))
			buckets, next = slices.Insert(buckets, next, b), next+1
		}
		b := &buckets[next-1]
		b.Gap = true
		b.Holds = false
		b.LastTime = hole.From
		if start >= first {
			removeHeld(b, value, min(periods.End(start), now)-hole.From)
		}
	}

	// If another member may have the data, mark all periods of the hole as having a gap.
	if from = max(from, hole.From); !hole.Lacking || from >= hole.Until {
		return buckets
	}
	i := sort.Search(len(buckets), func(i int) bool { return buckets[i].Time >= periods.Start(from) })
	if i == len(buckets) || buckets[i].Time > from {
		buckets = slices.Insert(buckets, i, rollup.Bucket{Time: periods.Start(from), Begin: from, LastTime: from})
	}
	for ; i < len(buckets) && buckets[i].Time < hole.Until; i++ {
		buckets[i].Gap = true
	}
	return buckets
}

// removeHeld subtracts from a bucket a time during which a value did not hold after all.
func removeHeld(b *rollup.Bucket, value float64, millis int64) {
	if millis <= 0 {
		return
	}
	b.Area = b.Area - float64(value*float64(millis))
	b.Held = b.Held - millis
	b.Gap = true
	if b.Held <= 0 {
		b.Area, b.Held = 0, 0
	}
}
