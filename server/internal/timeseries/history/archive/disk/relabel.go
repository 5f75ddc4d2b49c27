package disk

import (
	"context"
	"slices"

	"banyan/server/internal/timeseries/history/archive/codec"
)

// maxSpans bounds the unit spans that late readings add to a series. Beyond it, readings are converted.
const maxSpans = 1000

// Relabeler prepares late values to be stored in the current unit of their variable. If they were
// stored in the unit that applied at their time, they would become unreadable or wrong whenever that
// unit cannot be converted, or is later declared to have been wrong.
type Relabeler struct {
	View     *View
	Declared []Declaration
	Present  string
	Stored   []Point // the stored points around the late ones
}

// Comparable returns the stored points in the current unit. A point that cannot be converted is
// altered so that it equals no reading.
func (r *Relabeler) Comparable() []Point {
	c := NewConversion(r.View.Typ, r.View.Spans, r.Declared, r.Present)
	points := slices.Clone(r.Stored)
	for i, p := range points {
		var ok bool
		if points[i], ok = c.convert(p, c.UnitAt(p.Time), r.Present); !ok {
			points[i].Text += c.UnitAt(p.Time)
		}
	}
	return points
}

// Store converts ordered points, in place, from the current unit to what is to be stored. It returns
// the time ranges that must then be labeled with the current unit.
func (r *Relabeler) Store(points []Point, corrections []codec.Correction) (ranges []codec.UnitRange) {
	spans := r.View.Spans
	if len(r.Declared) == 0 && !slices.ContainsFunc(spans, func(s UnitSince) bool { return s.Unit != r.Present }) {
		return nil
	}
	asRecorded := NewConversion(r.View.Typ, spans, r.Declared, r.Present)
	asRelabeled := NewConversion(r.View.Typ, nil, r.Declared, r.Present)
	staying := slices.DeleteFunc(slices.Clone(r.Stored), func(p Point) bool {
		return p.Silent() || len(between(corrections, p.Time, p.Time+1)) > 0
	})

	for i, p := range points {
		n := codec.FirstFrom(staying, p.Time)
		relabels := len(spans) > 0 && spans[unitAt(spans, p.Time)].Unit != r.Present
		switch {
		case !p.HasValue():
		case n < len(staying) && staying[n].Time == p.Time: // a repeat
			points[i] = staying[n]
		case len(ranges) > 0 && ranges[len(ranges)-1].Contains(p.Time):
			points[i], _ = asRelabeled.Stored(p)
		case relabels && p.Time > r.View.Expired && len(spans)+2*len(ranges) < maxSpans:
			points[i], _ = asRelabeled.Stored(p)
			ranges = append(ranges, r.rangeAround(p.Time, staying[:n], staying[n:]))
		default:
			points[i], _ = asRecorded.Stored(p) // if it cannot be converted, reads show a gap
		}
	}
	return ranges
}

// rangeAround returns the widest range around a time that includes no stored neighbor, so that a
// whole backlog needs only one range.
func (r *Relabeler) rangeAround(at int64, before, after []Point) codec.UnitRange {
	spans := r.View.Spans
	u := codec.UnitRange{From: r.View.Expired + 1, Unit: r.Present}
	i := unitAt(spans, at)
	if i > 0 {
		u.From = max(u.From, spans[i].Time)
	}
	if len(before) > 0 {
		u.From = max(u.From, before[len(before)-1].Time+1)
	} else {
		u.From = at // the earlier points were not read
	}

	if i+1 < len(spans) {
		u.Until = spans[i+1].Time
	}
	if len(after) > 0 && u.Contains(after[0].Time) {
		u.Until = after[0].Time
	}
	return u
}

// Relabel changes the unit of some time ranges of a series. It only adds to the list of spans,
// because cluster members treat the longer list as the newer. Among equal times the last span wins.
func (tx *Tx) Relabel(ctx context.Context, key Key, ranges []codec.UnitRange) error {
	if len(ranges) == 0 {
		return nil
	}
	s, err := tx.DB.FindSeries(ctx, tx, key)
	spans := withUnits(s.units, nil)
	if err != nil || len(spans) == 0 {
		return err
	}

	for _, u := range ranges {
		marks := []UnitSince{{u.From, u.Unit}}
		for _, inner := range spans {
			if inner.Time > u.From && inner.Time < u.Until {
				marks = append(marks, UnitSince{inner.Time, u.Unit})
			}
		}
		if u.Until != 0 {
			marks = append(marks, UnitSince{u.Until, spans[unitAt(spans, u.Until)].Unit})
		}

		spans[0].Time = min(spans[0].Time, u.From)
		for _, m := range marks {
			if i := unitAt(spans, m.Time); spans[i].Unit != m.Unit {
				spans = slices.Insert(spans, i+1, m)
			}
		}
	}
	return tx.putUnits(ctx, s, spans)
}
