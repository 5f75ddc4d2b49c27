package disk

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"banyan/internal/units"
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
)

// Declaration is a user's statement of the unit that a series had in [From, Until).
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

// effectiveSpans returns a copy of spans without those that a later one with the same time overrides.
func effectiveSpans(spans []UnitSince) (left []UnitSince) {
	for i, s := range spans {
		if i == 0 {
			left = append(left, UnitSince{Unit: s.Unit}) // the first span also applies to all earlier times
		} else if i+1 == len(spans) || spans[i+1].Time != s.Time {
			left = append(left, s)
		}
	}
	return left
}

// withDeclared applies declarations to the recorded spans. The first matching declaration wins.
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
		marks[i].Unit = was
		if n >= 0 && declared[n].Unit != was {
			marks[i].Unit = declared[n].Unit
			changed = true
		}
	}
	if !changed {
		return recorded
	}
	return withUnits("", marks)
}

// Conversion converts between the units that a series has had and its current unit. The zero value
// changes nothing.
type Conversion struct {
	typ     model.Type
	spans   []UnitSince
	present string
}

// NewConversion returns the conversion of a series to the unit present. Values without a unit are
// assumed to be in the next unit that the variable was given.
func NewConversion(t model.Type, recorded []UnitSince, declared []Declaration, present string) Conversion {
	if len(recorded) == 0 && len(declared) > 0 {
		recorded = []UnitSince{{Unit: present}}
	}
	spans := withDeclared(recorded, declared)
	if !slices.ContainsFunc(spans, func(s UnitSince) bool { return s.Unit != present && s.Unit != "" }) {
		return Conversion{}
	}

	spans = effectiveSpans(spans)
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

// Differences returns the declarations that turn another conversion to the unit present into this one.
func (c *Conversion) Differences(other Conversion, present string) (found []Declaration) {
	edges := slices.Compact(slices.Sorted(slices.Values(slices.Concat([]int64{0, math.MaxInt64}, c.Changes(), other.Changes()))))
	for i, at := range edges[:len(edges)-1] {
		if was, is := cmp.Or(other.UnitAt(at), present), cmp.Or(c.UnitAt(at), present); was != is {
			found = append(found, Declaration{From: at, Until: edges[i+1], RecordedAs: was, Unit: is})
		}
	}
	return found
}

// UnitAt returns the unit of the values stored for a time.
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

// Stored converts a point from the current unit to the unit of its time. If that is impossible, it
// returns the point unchanged and false.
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

// Bucket converts a rollup to the current unit, or turns it into a gap. If the rollup mixes units,
// only its first and last sample can be converted, and the rest is estimated from them.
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

// convertTotals converts the aggregates of a rollup. Units such as °C and °F differ by an offset,
// which counts once for each sample in Sum and for each millisecond in Area.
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

// Convert converts a result, all of whose values are in the unit from, to another unit.
func (r *Result) Convert(t model.Type, from, to string) {
	c := NewConversion(t, []UnitSince{{Unit: from}}, nil, to)
	c.Points(r.Points)
	for i := range r.Buckets {
		c.Bucket(&r.Buckets[i])
	}
	r.Unit = to
}
