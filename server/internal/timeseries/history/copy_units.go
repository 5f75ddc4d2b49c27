package history

import (
	"slices"

	"banyan/proto/linkv1"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/server/internal/timeseries/history/transfer"
)

// When the declared units of a series change, a copy reads again what the owner still has. For its
// older part it gets the declarations instead, and applies them when it is read. That is right only
// for values that the owner had not converted. The others get unknownUnit, which makes them a gap.

const unknownUnit = "?"

// copyUnits is what a copy knows of the units that its owner has declared.
type copyUnits struct {
	Revision int64 `json:"revision"` // the last one that was applied
	// No value before Plain was copied under a declaration, and all from Reread on were copied under the present ones.
	Plain    int64                 `json:"plain"`
	Reread   int64                 `json:"reread"`
	Declared []archive.Declaration `json:"declared,omitempty"`
	Earlier  []archive.Declaration `json:"earlier,omitempty"` // those that Declared has replaced
}

// noteUnits applies a revision that has changed the declared units of a copied series.
func (r *remarks) noteUnits(key archive.Key, revision *transfer.Revision) {
	r.update(key, func(now *remark) bool {
		next := copyUnits{Revision: revision.Number, Plain: revision.From, Reread: revision.From, Declared: revision.Units}
		switch was := now.Units; {
		case was != nil && was.Revision >= revision.Number:
			return false
		case was != nil:
			next.Plain, next.Earlier = min(was.Plain, next.Plain), slices.Concat(was.Declared, was.Earlier)
		case revision.Redeclared: // the copy began under an earlier declaration
			next.Plain = 0
		}
		if len(next.Earlier) > maxRemarkSpans {
			next.Earlier = []archive.Declaration{{Until: maxTime}}
		}
		now.Units = &next
		return true
	})
}

// Units implements archive.Remarks.
func (r *remarks) Units(key archive.Key, own []archive.Declaration) (all []archive.Declaration) {
	u := r.of(key).Units
	if u == nil {
		return nil
	}
	add := func(d archive.Declaration, from, until int64, recordedAs, unit string) {
		if from, until = max(from, d.From), min(until, d.Until); from < until {
			all = append(all, archive.Declaration{From: from, Until: until, RecordedAs: recordedAs, Unit: unit})
		}
	}

	for _, d := range own {
		add(d, 0, u.Reread, d.RecordedAs, d.Unit)
	}
	for _, d := range u.Declared {
		add(d, 0, u.Plain, d.RecordedAs, d.Unit)
		add(d, 0, u.Plain, "", d.Unit)
		add(d, 0, u.Reread, disk.AnyUnit, unknownUnit)
	}
	for _, d := range u.Earlier {
		add(d, u.Plain, u.Reread, disk.AnyUnit, unknownUnit)
	}
	return all
}

func encodeUnits(c *archive.UnitChange) *linkv1.DeclaredUnits {
	if !c.Declares {
		return nil
	}
	wire := &linkv1.DeclaredUnits{Redeclared: c.Redeclared}
	for _, d := range c.Units[:min(len(c.Units), maxRemarkSpans+1)] {
		wire.Spans = append(wire.Spans, &linkv1.DeclaredUnit{From: d.From, Until: d.Until, RecordedAs: d.RecordedAs, Unit: d.Unit})
	}
	return wire
}

// decodeUnits makes the unit of everything unknown if there are too many declarations to store.
func decodeUnits(wire *linkv1.DeclaredUnits) archive.UnitChange {
	c := archive.UnitChange{Declares: wire != nil, Redeclared: wire.GetRedeclared()}
	for i, d := range wire.GetSpans() {
		if i == maxRemarkSpans || len(d.GetRecordedAs())+len(d.GetUnit()) > maxUnitBytes {
			c.Units = []archive.Declaration{{Until: maxTime, Unit: unknownUnit}}
			break
		}
		c.Units = append(c.Units, archive.Declaration{From: d.GetFrom(), Until: d.GetUntil(), RecordedAs: d.GetRecordedAs(), Unit: d.GetUnit()})
	}
	return c
}
