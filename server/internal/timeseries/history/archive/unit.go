package archive

import (
	"context"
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

// declared is Settings.declared, but also has the declarations for the part of a copy that its owner cannot send again.
func (a *Archive) declared(key Key) []Declaration {
	settings := a.settings.Load()
	if !key.IsCopy() || a.cfg.Remarks == nil {
		return settings.declared(key)
	}
	var own []Declaration
	if settings.UnitsOf != nil {
		own = settings.UnitsOf(key)
	}
	return a.cfg.Remarks.Units(key, own)
}

func (a *Archive) conversionOf(v *disk.View, present string) disk.Conversion {
	return disk.NewConversion(v.Typ, v.Spans, a.declared(v.Asked), present)
}

// describeUnits adds to a revision of declared units what those now change in its series. The disk lock is held.
func (a *Archive) describeUnits(ctx context.Context, r *Revision) error {
	v, err := a.view(ctx, r.Key)
	if err != nil {
		return err
	}
	var described Result
	a.describe(&v, Range{}, &described)
	r.Units = v.Conversion.Differences(disk.NewConversion(v.Typ, v.Spans, nil, described.Unit), described.Unit)
	const earlier = "SELECT count(*) > 0 FROM revisions WHERE key = ? AND first = 1 AND corrected AND number < ?"
	return a.db.SQL.QueryRowContext(ctx, earlier, r.Key.Text(), r.Number).Scan(&r.Redeclared)
}

// relabeler returns the Relabeler for late values of a series. stored holds the points around them.
func (a *Archive) relabeler(v *disk.View, stored []Point) *disk.Relabeler {
	r := &disk.Relabeler{View: v, Declared: a.declared(v.Asked), Stored: stored}
	if variable := disk.VariableOf(a.cfg.Tree, v.Asked); variable != nil {
		r.Present = variable.Unit
	} else if n := len(v.Spans); n > 0 {
		r.Present = v.Spans[n-1].Unit
	}
	return r
}
