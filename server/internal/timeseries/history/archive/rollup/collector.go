package rollup

import "slices"

// Collector folds points and stored rollups, which come in order, into the periods of a range.
type Collector struct {
	Periods
	From, Until int64  // boundaries of periods
	end         int64  // of the period of the last bucket
	previous    Bucket // the last before the range
	buckets     []Bucket
}

// Collect returns a collector for the periods that overlap [from, until).
func (p Periods) Collect(from, until int64) *Collector {
	return &Collector{Periods: p, From: p.Start(from), Until: p.End(max(until, 1) - 1)}
}

// Straddles reports whether a stored rollup has points in more than one period.
func (c *Collector) Straddles(b *Bucket) bool {
	if b.LastTime < max(c.From, c.end) && b.Begin >= c.From || b.LastTime < c.From {
		return false
	}
	return b.LastTime >= c.End(b.Begin)
}

// Add includes a point or a stored rollup. One that straddles periods is split.
func (c *Collector) Add(b *Bucket) {
	switch {
	case b.LastTime < c.From:
		if b.LastTime >= c.previous.LastTime {
			c.previous = *b
		}
	case b.Begin >= c.Until:
	case b.LastTime < c.end:
		c.buckets[len(c.buckets)-1].Add(b)
	case c.Straddles(b):
		early, late := b.split(max(c.From, c.End(b.Begin)))
		c.Add(&early)
		c.Add(&late)
	default:
		c.buckets = append(c.buckets, *b)
		c.end = c.End(b.Begin)
		c.buckets[len(c.buckets)-1].Time = c.Start(b.Begin)
	}
}

// Finish returns the buckets, preceded by the last bucket before the range if there is one.
func (c *Collector) Finish(now int64) []Bucket {
	c.spread(c.previous, c.buckets, now)
	if c.previous.LastTime != 0 {
		return slices.Insert(c.buckets, 0, c.previous)
	}
	return c.buckets
}
