package archive

import (
	"unique"

	"banyan/server/internal/timeseries/history/archive/disk"
)

// setUnit sets the unit of a series. If it is new, the next value gets a unit mark. mu is held.
func (s *series) setUnit(unit string) {
	if s.unit == (unique.Handle[string]{}) || s.unit.Value() != unit {
		s.unit, s.unitDue = unique.Make(unit), true
	}
}

func (s *series) unitText() string {
	if s.unit == (unique.Handle[string]{}) {
		return ""
	}
	return s.unit.Value()
}

// declared returns what users have declared about the past units of a series.
func (s *Settings) declared(key Key) []Declaration {
	if s.UnitsOf == nil || key.IsCopy() { // a copy gets converted values from the owner
		return nil
	}
	return s.UnitsOf(key)
}

func (a *Archive) conversionOf(v *disk.View, present string) disk.Conversion {
	return disk.NewConversion(v.Typ, v.Spans, a.settings.Load().declared(v.Asked), present)
}

// relabeler returns the Relabeler for late values of a series. stored holds the points around them.
func (a *Archive) relabeler(v *disk.View, stored []Point) *disk.Relabeler {
	r := &disk.Relabeler{View: v, Declared: a.settings.Load().declared(v.Asked), Stored: stored}
	if variable := disk.VariableOf(a.cfg.Tree, v.Asked); variable != nil {
		r.Present = variable.Unit
	} else if n := len(v.Spans); n > 0 {
		r.Present = v.Spans[n-1].Unit
	}
	return r
}
