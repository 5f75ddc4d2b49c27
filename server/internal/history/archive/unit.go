package archive

import (
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/history/archive/codec"
	"banyan/server/internal/history/archive/disk"
	"banyan/server/internal/history/archive/fill"
)

// setUnit makes the next value of a series note its unit, if that is new. mu is held.
func (s *series) setUnit(unit string) {
	if !s.hasUnit || s.unit != unit {
		s.unit, s.hasUnit, s.unitDue = unit, true, true
	}
}

func (s *Settings) declared(key Key) []Declaration {
	if s.UnitsOf == nil || key.IsCopy() { // a copy gets converted values from the owner
		return nil
	}
	return s.UnitsOf(key)
}

func (a *Archive) conversionOf(v *disk.View, present string) disk.Conversion {
	return disk.NewConversion(v.Typ, v.Spans, a.settings.Load().declared(v.Asked), present)
}

// inUnitOfTheirTime converts readings, which have the variable's present unit, to the one that the
// series had at their times. If that is impossible, it refuses imported ones.
func (a *Archive) inUnitOfTheirTime(v *disk.View, readings []fill.Reading, imported bool) ([]fill.Reading, error) {
	variable := disk.VariableOf(a.cfg.Tree, v.Asked)
	if variable == nil {
		return readings, nil
	}

	c := a.conversionOf(v, variable.Unit)
	readings = slices.Clone(readings)
	for i, r := range readings {
		var ok bool
		if readings[i].Point, ok = c.Stored(r.Point); !ok && imported {
			return nil, model.Errorf(model.KindInvalid, "at %s, %s had the unit %q, to which its values in %q cannot be converted; if that unit was wrong, add a history-unit",
				time.UnixMilli(r.Time).UTC().Format(time.RFC3339), v.Asked.Name, c.UnitAt(r.Time), variable.Unit)
		}
	}
	return readings, nil
}

// newUnit returns the mark for a change of unit that only late readings have followed so far, and adds
// it to the view. stored is what lies around the ordered times of the readings.
func (a *Archive) newUnit(v *disk.View, stored, times []Point) (mark []Point) {
	variable, n := disk.VariableOf(a.cfg.Tree, v.Asked), len(v.Spans)
	if variable == nil || n == 0 || v.Spans[n-1].Unit == variable.Unit {
		return nil
	}

	last := v.Spans[n-1].Time
	for _, p := range stored {
		if p.HasValue() && !p.Silent() {
			last = max(last, p.Time)
		}
	}
	if times[len(times)-1].Time <= last {
		return nil
	}
	v.Spans = append(v.Spans, UnitSince{Time: last + 1, Unit: variable.Unit})
	return []Point{{Time: last + 1, Code: codec.MarkUnit, Text: variable.Unit}}
}
