package disk

import (
	"context"
	"slices"

	"banyan/server/internal/timeseries/history/archive/codec"
)

// maxSpans bounds what late readings add to the units of a series. Further ones are converted.
const maxSpans = 1000

// Relabeler stores late values with the unit that their variable has now. In that of their time they
// would share its fate, if it cannot be converted or is declared to have been wrong.
type Relabeler struct {
	View     *View
	Declared []Declaration
	Present  string
	Stored   []Point // around the late ones
}

// Comparable returns the stored points in the present unit. One that cannot be converted equals no
// reading.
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

// Store changes ordered points of the present unit into what is to be stored, and returns the times
// that then have that unit.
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
			points[i], _ = asRecorded.Stored(p) // otherwise reads show a gap
		}
	}
	return ranges
}

// rangeAround is as wide as the neighbours allow, so that a backlog needs only one.
func (r *Relabeler) rangeAround(at int64, before, after []Point) codec.UnitRange {
	spans := r.View.Spans
	u, i := codec.UnitRange{From: r.View.Expired + 1, Unit: r.Present}, unitAt(spans, at)
	if i > 0 {
		u.From = max(u.From, spans[i].Time)
	}
	if len(before) > 0 {
		u.From = max(u.From, before[len(before)-1].Time+1)
	} else {
		u.From = at // what lies before was not read
	}

	if i+1 < len(spans) {
		u.Until = spans[i+1].Time
	}
	if len(after) > 0 && u.Contains(after[0].Time) {
		u.Until = after[0].Time
	}
	return u
}

// Relabel gives some times of a series other units. It only adds to the list, because members of a
// cluster take the longer one for the newer. Of entries with one time, the last counts.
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
