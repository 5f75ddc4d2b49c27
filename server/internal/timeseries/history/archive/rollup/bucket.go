// Package rollup is the arithmetic of summaries of periods. It does not store or read them: package
// archive does. All times are Unix milliseconds.
package rollup

import "math"

// Bucket summarises a period. Only good, finite samples count.
//
// In a stored bucket, Area and Held cover the time from Begin to LastTime, so that it depends on
// no other. Read adds the time before and after that.
type Bucket struct {
	Time          int64 // of the period's beginning
	Count         int64
	Min, Max, Sum float64 // of the samples, without the value that held when the period began

	First, Last         float64 // samples; Last is the value at the period's end if Holds
	FirstTime, ReadTime int64   // of First and Last
	Begin, LastTime     int64   // of the period's first and last point, good or not

	Area     float64 // the sum of each value times the milliseconds for which it held
	Held     int64   // those milliseconds
	Increase float64 // the sum of Rise from First to Last

	Holds bool // the last point is a good sample
	Gap   bool // the period has a point that is not a good sample
	// Estimated is set if an older release made the rollup, if it was changed after its samples were
	// deleted, if it was cut out of a longer one, or if it has incomplete results of a recording rule.
	Estimated bool
	// BeforeRepeat is set if the last point marks the next one as a resent reading. It is not stored.
	BeforeRepeat bool
}

// At returns Time.
func (b Bucket) At() int64 { return b.Time }

// Mean returns the mean weighted by time. If no value held for any time it is the mean of the
// samples, and NaN if there are none.
func (b Bucket) Mean() float64 {
	if b.Held > 0 {
		return b.Area / float64(b.Held)
	}
	return b.Sum / float64(b.Count)
}

// Rise returns by how much a counter rose between two readings. One that fell was reset to 0.
func Rise(before, after float64) float64 {
	if after >= before {
		return after - before
	}
	return max(after, 0)
}

// hold adds a time during which a value held to Area and Held.
func (b *Bucket) hold(value float64, millis int64) {
	if millis > 0 {
		// The conversion forbids a fused multiply-add, so that all CPUs compute the same.
		b.Area, b.Held = b.Area+float64(value*float64(millis)), b.Held+millis
	}
}

// Add extends b with next, whose points follow those of b. b may be empty.
func (b *Bucket) Add(next *Bucket) {
	if b.BeforeRepeat && next.Count == 1 && next.Begin == next.LastTime { // its value holds, but is no sample
		next = &Bucket{Begin: next.Begin, LastTime: next.LastTime, Last: next.Last, Holds: true}
	}
	b.BeforeRepeat = next.BeforeRepeat

	if b.LastTime == 0 {
		b.Begin = next.Begin
	} else if b.Holds {
		b.hold(b.Last, next.Begin-b.LastTime)
	}
	b.addSamples(next)
	if next.Holds {
		b.Last = next.Last // after a deletion, a value can hold without its sample
	}
	b.Area = b.Area + next.Area
	b.Held = b.Held + next.Held
	b.LastTime = next.LastTime
	b.Holds = next.Holds
	b.Gap = b.Gap || next.Gap
	b.Estimated = b.Estimated || next.Estimated
	if b.Min == b.Max && b.Count > 0 && !b.Estimated { // for a constant, exact products need not be stored
		b.Sum = b.Last * float64(b.Count)
		if area := b.First * float64(b.Held); math.Abs(area-b.Area) <= 1e-9*math.Abs(area) { // a repeat may have held another value
			b.Area = area
		}
	}
}

func (b *Bucket) addSamples(next *Bucket) {
	increase := b.Increase + next.Increase
	switch {
	case next.Count == 0:
		return
	case b.Count == 0:
		b.Min = next.Min
		b.Max = next.Max
		b.First = next.First
		b.FirstTime = next.FirstTime
	default:
		b.Min, b.Max = min(b.Min, next.Min), max(b.Max, next.Max)
		increase += Rise(b.Last, next.First)
		if b.Increase == b.Last-b.First && next.First >= b.Last && next.Increase == next.Last-next.First {
			increase = next.Last - b.First // the same, without rounding errors
		}
	}
	b.Count = b.Count + next.Count
	b.Sum = b.Sum + next.Sum
	b.Increase = increase
	b.Last, b.ReadTime = next.Last, next.ReadTime
}

// Fold adds b to the period of length step that contains it. b must follow everything in buckets.
func Fold(buckets []Bucket, b Bucket, step int64) []Bucket {
	b.Time -= b.Time % step
	if n := len(buckets); n > 0 && buckets[n-1].Time == b.Time {
		buckets[n-1].Add(&b)
		return buckets
	}
	return append(buckets, b)
}

// Absorb adds late points to a bucket whose own points were deleted. A late point within the bucket's
// range may be a repetition, so it only widens Min and Max. replaced is the time of the last gap that
// the late points replace.
func (b *Bucket) Absorb(late []Bucket, replaced int64) {
	early, extended := Bucket{Time: b.Time}, false
	for _, point := range late {
		isEndMark := point.Count == 0 && !point.Gap
		switch {
		case point.Time < b.Begin:
			early.Add(&point)
		case isEndMark && !extended && b.Holds: // ignore the end of a reading that later ones follow
		case point.Time > b.LastTime || point.Time == b.LastTime && point.Time == replaced:
			b.Add(&point)
			extended = true
		case point.Count > 0 && (b.Count == 0 || point.Time > b.ReadTime):
			last := b.Last
			b.addSamples(&point)
			if b.Holds {
				b.Last = last
			}
		case point.Count > 0:
			b.Min, b.Max = min(b.Min, point.Min), max(b.Max, point.Max)
		}
	}
	if early.LastTime != 0 {
		early.Add(b)
		*b = early
	}
	b.Estimated = true
}

// split estimates the parts of a stored bucket before a time and from it on, as if the value had
// changed evenly. The time is after Begin, and not after LastTime.
func (b Bucket) split(at int64) (early, late Bucket) {
	early = Bucket{Time: b.Time, Begin: b.Begin, LastTime: at - 1, Gap: b.Gap, Estimated: true}
	late = Bucket{Time: at, Begin: at, LastTime: b.LastTime, Gap: b.Gap, Last: b.Last, Holds: b.Holds, Estimated: true}
	switch {
	case b.Count == 0:
		return early, late
	case b.ReadTime < at:
		early.addSamples(&b)
	case b.FirstTime >= at || b.Count == 1:
		late.addSamples(&b)
	default:
		share := float64(at-b.FirstTime) / float64(b.ReadTime-b.FirstTime)
		early.addSamples(&b)
		late.addSamples(&b)
		early.Count = min(max(1, int64(share*float64(b.Count))), b.Count-1)
		early.Sum = b.Sum * float64(early.Count) / float64(b.Count)
		early.Increase = b.Increase * share
		late.Count = b.Count - early.Count
		late.Sum = b.Sum - early.Sum
		late.Increase = b.Increase - early.Increase
		early.Last = b.First + (b.Last-b.First)*share
		early.ReadTime = at - 1
		early.Holds = true
		late.First, late.FirstTime = early.Last, at
	}
	held := float64(b.Held) / float64(b.LastTime-b.Begin)
	early.hold(b.Mean(), int64(held*float64(early.LastTime-early.Begin)))
	late.hold(b.Mean(), int64(held*float64(late.LastTime-late.Begin)))
	return early, late
}

// Erase applies the deletion of [from, until) to a rollup whose samples have expired, and that has
// points outside that range. If it also has points inside, they cannot be separated from the others,
// so only the value at its end is kept.
func (b *Bucket) Erase(from, until int64) {
	if b.Begin >= until {
		b.Begin, b.Gap = from, true
		return
	}
	left := Bucket{Time: b.Time, Begin: b.Begin, LastTime: max(from, b.Begin), Gap: true, Estimated: true}
	if from >= b.Time {
		left.Begin = min(b.Begin, from)
	}
	if b.LastTime >= until {
		left.LastTime = b.LastTime
		if b.Holds {
			left.Last, left.Holds = b.Last, true
		}
	}
	*b = left
}

// Union merges the stored buckets that two nodes have of one series. Two buckets of the same period
// are added if they cover different times, and otherwise the one with more samples is kept. taken is
// the time of the last point that was taken from theirs, or 0.
func Union(own, theirs []Bucket) (all []Bucket, taken int64) {
	for _, b := range theirs {
		for ; len(own) > 0 && own[0].Time < b.Time; own = own[1:] {
			all = append(all, own[0])
		}
		last := b.LastTime
		if len(own) > 0 && own[0].Time == b.Time {
			mine := own[0]
			switch own = own[1:]; {
			case b.LastTime < mine.Begin:
				b.Add(&mine)
			case mine.LastTime < b.Begin:
				mine.Add(&b)
				b = mine
			case b.Count <= mine.Count:
				b, last = mine, taken
			case mine.Begin < b.Begin || mine.LastTime > b.LastTime: // each has points that the other lacks
				b.Estimated = true
			}
		}
		all = append(all, b)
		taken = last
	}
	return append(all, own...), taken
}
