package rollup

import "time"

const day = 24 * 3_600_000

// EndOfTime is in the year 9999. Later ends of ranges are cut to it, so that rounding cannot overflow.
const EndOfTime = 253_400_000_000_000

// Periods divides time into steps that are aligned to 1970 in UTC. With a zone, steps of whole days
// begin at its midnights, so a day can have 23 or 25 hours.
type Periods struct {
	Step int64
	Zone *time.Location
}

// Start returns the beginning of the period that contains a time.
func (p Periods) Start(at int64) int64 { return p.boundary(at, 0) }

// End returns the beginning of the next period.
func (p Periods) End(at int64) int64 { return p.boundary(at, 1) }

// boundary returns the beginning of the period that comes later periods after the one containing at.
func (p Periods) boundary(at, later int64) int64 {
	at = min(at, EndOfTime)
	if p.Zone == nil || p.Step%day != 0 {
		return at - at%p.Step + later*p.Step
	}
	_, offset := time.UnixMilli(at).In(p.Zone).Zone()
	local := max(0, at+int64(offset)*1000)
	start := p.midnight(local - local%p.Step + later*p.Step)
	if later > 0 && start <= at { // the clock was set back across midnight
		start = p.midnight(local - local%p.Step + 2*p.Step)
	}
	return start
}

// midnight returns the first moment of a date in the zone. date is the start of that date in UTC.
func (p Periods) midnight(date int64) int64 {
	year, month, number := time.UnixMilli(date).UTC().Date()
	t := time.Date(year, month, number, 0, 0, 0, 0, p.Zone)
	if t.Day() != number { // a change of the clock skips midnight
		_, t = t.ZoneBounds()
	} else if before := t.Add(-time.Hour); before.Day() == number { // or repeats it
		t = before
	}
	return t.UnixMilli()
}

// spread extends Area and Held of stored buckets to their whole periods, though not beyond now.
func (p Periods) spread(previous Bucket, buckets []Bucket, now int64) {
	for i := range buckets {
		b := &buckets[i]
		if previous.Holds {
			b.hold(previous.Last, b.Begin-b.Time)
		}
		if b.Holds {
			b.hold(b.Last, min(p.End(b.Time), now)-b.LastTime)
		}
		previous.Holds, previous.Last = b.Holds, b.Last
	}
}

// Fill returns a bucket for each period that overlaps [from, until). until should not be in the
// future. buckets is the result of a Collector.
//
// A period without points has Count 0 and no times but Time. If a value held throughout, it has
// that as Min, Max, First and Last, with Holds, Area and Held. If none did, it has Gap.
func Fill(buckets []Bucket, periods Periods, from, until int64) (all []Bucket) {
	var previous Bucket
	until = min(until, EndOfTime)
	for start := periods.Start(from); start < until; start = periods.End(start) {
		for ; len(buckets) > 0 && buckets[0].Time < start; buckets = buckets[1:] {
			previous = buckets[0]
		}
		b := Bucket{Time: start, Gap: true}
		if len(buckets) > 0 && buckets[0].Time == start {
			b = buckets[0]
		} else if v := previous.Last; previous.Holds {
			b = Bucket{Time: start, Min: v, Max: v, First: v, Last: v, Holds: true}
			b.hold(v, min(periods.End(start), until)-start)
		}
		all = append(all, b)
	}
	return all
}
