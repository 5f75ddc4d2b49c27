package runs

import (
	"slices"
	"sort"

	"banyan/server/internal/timeseries/history/archive/rollup"
)

// Mark ends the value that held when the hole began, in the buckets of a range from a time. Only the
// first may precede the range. Area and Held of the others include the hole so far.
func (hole Hole) Mark(buckets []rollup.Bucket, periods rollup.Periods, from, now int64) []rollup.Bucket {
	first, start := periods.Start(from), periods.Start(hole.From)
	next := sort.Search(len(buckets), func(i int) bool { return buckets[i].Begin >= hole.From })
	switch {
	case next == 0:
	case buckets[next-1].LastTime >= hole.From: // which value held is not known any more
		if b := &buckets[next-1]; b.Held > 0 {
			release(b, b.Mean(), min(hole.Until, b.LastTime)-hole.From)
			b.Estimated = true
		}
	case !buckets[next-1].Holds:
	case next < len(buckets) && buckets[next].Time == start:
		release(&buckets[next], buckets[next-1].Last, buckets[next].Begin-hole.From)
	default:
		value := buckets[next-1].Last
		if next < len(buckets) {
			release(&buckets[next], value, buckets[next].Begin-buckets[next].Time)
		}
		if start >= first && buckets[next-1].Time < start {
			b := rollup.Bucket{Time: start, Begin: hole.From, Held: min(periods.End(start), now) - start}
			b.Area = float64(value * float64(b.Held))
			buckets, next = slices.Insert(buckets, next, b), next+1
		}
		b := &buckets[next-1]
		if b.Gap, b.Holds, b.LastTime = true, false, hole.From; start >= first {
			release(b, value, min(periods.End(start), now)-hole.From)
		}
	}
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

// release takes out a time during which a value did not hold after all.
func release(b *rollup.Bucket, value float64, millis int64) {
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
