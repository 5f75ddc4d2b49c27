package disk

import (
	"cmp"
	"slices"
	"sort"

	"banyan/internal/units"
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
)

// Declaration is a user's word on the unit that a series had from one time until just before another.
type Declaration struct {
	From, Until int64
	RecordedAs  string // it applies to values that were recorded with this unit, or with any if AnyUnit
	Unit        string
}

// AnyUnit matches all units in Declaration.RecordedAs.
const AnyUnit = "*"

// unitAt returns the index of the span that contains a time.
func unitAt(spans []UnitSince, at int64) int {
	return max(0, sort.Search(len(spans), func(i int) bool { return spans[i].Time > at })-1)
}

// lasting returns a copy without the spans that another of the same time overrides.
func lasting(spans []UnitSince) (left []UnitSince) {
	for i, s := range spans {
		if i == 0 {
			left = append(left, UnitSince{Unit: s.Unit}) // it applies to all before it
		} else if i+1 == len(spans) || spans[i+1].Time != s.Time {
			left = append(left, s)
		}
	}
	return left
}

// withDeclared returns the spans that result from declarations, of which the first that fits applies.
func withDeclared(recorded []UnitSince, declared []Declaration) []UnitSince {
	if len(declared) == 0 || len(recorded) == 0 {
		return recorded
	}

	marks := append([]UnitSince{{}}, recorded[1:]...)
	for _, d := range declared {
		marks = append(marks, UnitSince{Time: d.From}, UnitSince{Time: d.Until})
	}
	changed := false
	for i, m := range SortUnits(marks) {
		was := recorded[unitAt(recorded, m.Time)].Unit
		n := slices.IndexFunc(declared, func(d Declaration) bool {
			fits := d.RecordedAs == AnyUnit || d.RecordedAs == was
			return fits && d.From <= m.Time && m.Time < d.Until
		})
		if marks[i].Unit = was; n >= 0 && declared[n].Unit != was {
			marks[i].Unit = declared[n].Unit
			changed = true
		}
	}
	if !changed {
		return recorded
	}
	return withUnits("", marks)
}

// Conversion is between the units that a series has had and its present one. The zero value changes
// nothing.
type Conversion struct {
	typ     model.Type
	spans   []UnitSince
	present string
}

// NewConversion takes values that have no unit to be in the next one that the variable was given.
func NewConversion(t model.Type, recorded []UnitSince, declared []Declaration, present string) Conversion {
	if len(recorded) == 0 && len(declared) > 0 {
		recorded = []UnitSince{{Unit: present}}
	}
	spans := withDeclared(recorded, declared)
	if !slices.ContainsFunc(spans, func(s UnitSince) bool { return s.Unit != present && s.Unit != "" }) {
		return Conversion{}
	}

	spans = lasting(spans)
	next := present
	for i, s := range slices.Backward(spans) {
		next = cmp.Or(s.Unit, next)
		spans[i].Unit = next
	}
	return Conversion{typ: t, spans: withUnits("", spans), present: present}
}

// Changes returns the times at which the unit of the stored values changes.
func (c *Conversion) Changes() (times []int64) {
	for _, span := range c.spans {
		times = append(times, span.Time)
	}
	return times
}

// UnitAt returns the unit of the stored values of a time.
func (c *Conversion) UnitAt(at int64) string {
	if c.spans == nil {
		return c.present
	}
	return c.spans[unitAt(c.spans, at)].Unit
}

func (c *Conversion) convert(p Point, from, to string) (_ Point, ok bool) {
	if from == to || !p.HasValue() {
		return p, true
	}
	v, ok := units.Convert(p.Number(c.typ), from, to)
	if !ok || codec.OtherType(c.typ) == model.TypeNone {
		return p, false
	}
	return p.WithNumber(c.typ, v), true
}

// Stored returns a point in the unit of its time, or as it is if that is impossible.
func (c *Conversion) Stored(p Point) (_ Point, ok bool) {
	return c.convert(p, c.present, c.UnitAt(p.Time))
}

// Point returns a stored point in the present unit, or a gap if that is impossible.
func (c *Conversion) Point(p Point) Point {
	if c.spans == nil {
		return p
	}
	if converted, ok := c.convert(p, c.UnitAt(p.Time), c.present); ok {
		return converted
	}
	return Point{Time: p.Time, Code: codec.GapOtherUnit}
}

// Points is Point for a list, in place.
func (c *Conversion) Points(points []Point) {
	for i := 0; i < len(points) && c.spans != nil; i++ {
		points[i] = c.Point(points[i])
	}
}

// mixes reports whether the samples of a rollup have different units.
func (c *Conversion) mixes(b *Bucket) bool {
	return unitAt(c.spans, b.FirstTime) != unitAt(c.spans, b.ReadTime)
}

// Bucket puts a rollup into the present unit, or makes it a gap. Of one that mixes units, only the
// first and the last sample can be converted, and the rest is estimated from them.
func (c *Conversion) Bucket(b *Bucket) {
	if c.spans == nil || b.Count == 0 && !b.Holds {
		return
	}
	early := c.UnitAt(cmp.Or(b.FirstTime, b.LastTime))
	late := c.UnitAt(cmp.Or(b.ReadTime, b.LastTime))
	if late == c.present && !c.mixes(b) {
		return
	}

	first, ok := units.Convert(b.First, early, c.present)
	last, alsoOK := units.Convert(b.Last, late, c.present)
	b.First, b.Last = first, last
	switch {
	case !ok || !alsoOK || codec.OtherType(c.typ) == model.TypeNone:
		*b = Bucket{Time: b.Time, Begin: b.Begin, LastTime: b.LastTime, Gap: true}
	case c.mixes(b):
		b.Min, b.Max = min(first, last), max(first, last)
		b.Sum = (first + last) / 2 * float64(b.Count)
		b.Area = (first + last) / 2 * float64(b.Held)
		b.Increase = max(0, last-first)
		b.Estimated = true
	default:
		convertTotals(b, late, c.present)
	}
}

func convertTotals(b *Bucket, from, to string) {
	zero, _ := units.Convert(0, from, to)
	scaled := func(v float64) float64 {
		v, _ = units.Convert(v, from, to)
		return v - zero
	}
	b.Sum = scaled(b.Sum) + zero*float64(b.Count)
	b.Area = scaled(b.Area) + zero*float64(b.Held)
	b.Increase = scaled(b.Increase)
	b.Min, _ = units.Convert(b.Min, from, to)
	b.Max, _ = units.Convert(b.Max, from, to)
}

// Convert puts a result whose values all have one unit into another.
func (r *Result) Convert(t model.Type, from, to string) {
	c := NewConversion(t, []UnitSince{{Unit: from}}, nil, to)
	c.Points(r.Points)
	for i := range r.Buckets {
		c.Bucket(&r.Buckets[i])
	}
	r.Unit = to
}
