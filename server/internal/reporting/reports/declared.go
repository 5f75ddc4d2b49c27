package reports

import (
	"slices"

	"banyan/internal/units"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/reporting/meterscope"
	"banyan/server/internal/reporting/reports/document"
	"banyan/server/internal/reporting/reports/tally"
	"banyan/tree"
)

// metering is how the consumption of one series is computed.
type metering struct {
	tally.Declaration
	scale  float64      // from a reading of power to an amount per hour; otherwise 1
	doubts tally.Doubts // for every step
}

// declaration is a context of the kind meter-type.
type declaration struct {
	tally.Declaration
	context   tree.Context
	patterns  []model.Pattern
	variables []string
	unknown   bool // this release cannot parse it
}

// declarations returns the meter-type declarations of all tiers. Like meter changes, they apply
// whether or not the user may see them.
func (r *run) declarations() (all []declaration) {
	r.cfg.Tree.Walk(model.Root, nil, func(c *tree.Context) bool {
		if c.Schema.Kind == meterscope.Kind {
			all = append(all, declaration{context: *c})
		}
		return true
	})

	for i := range all {
		d := &all[i]
		d.patterns = meterscope.Patterns(&d.context)
		d.variables = controller.SplitList(d.context.SettingNamed(settingVariables).Text())
		parsed, err := parseDeclaration(d.context.SettingNamed)
		if d.unknown = err != nil; !d.unknown {
			d.Declaration = parsed
		}
	}
	return all
}

// specificity is 0 if a declaration does not select a series. Otherwise it is higher for a longer
// path before the first wildcard, and then for a variable that is named in full.
func (d *declaration) specificity(s *series) (rank int) {
	if !meterscope.Reaches(&d.context, &s.Context) || !slices.ContainsFunc(d.variables, func(v string) bool { return matches(v, s.Name) }) {
		return 0
	}

	for _, pattern := range d.patterns {
		if pattern.Matches(s.Path) {
			rank = max(rank, 2*len(pattern.Prefix().String()))
		}
	}
	if rank > 0 && slices.Contains(d.variables, s.Name) {
		rank++
	}
	return rank
}

func sameDeclaration(a, b tally.Declaration) bool {
	sameZone := a.Zone.String() == b.Zone.String()
	a.Zone = b.Zone
	return sameZone && a == b
}

// declarationOf returns the most specific declaration of a series, or else the report's own.
func (r *run) declarationOf(s *series, all []declaration) (chosen tally.Declaration, unclear bool) {
	chosen = r.declared
	best := 0
	for i := range all {
		switch rank := all[i].specificity(s); {
		case rank > best:
			best = rank
			chosen, unclear = all[i].Declaration, all[i].unknown
		case rank == best && rank > 0 && !sameDeclaration(chosen, all[i].Declaration):
			unclear = true
		}
	}
	return chosen, unclear
}

// meterings decides how each series is counted, and notes that in the document. It changes the unit
// of a power series to the unit of its consumption.
func (r *run) meterings(all []*series) []metering {
	declarations := r.declarations()
	meterings := make([]metering, len(all))
	byType := map[tally.Type][]string{}
	var disputed []string

	for i, s := range all {
		chosen, unclear := r.declarationOf(s, declarations)
		m := metering{Declaration: chosen, scale: 1}
		unit, perHour, isRate := units.Integral(s.Unit)
		if m.Type == tally.Power {
			s.Variable = &model.Variable{Name: s.Name, Type: s.Type, Unit: unit}
			m.scale = perHour
		}
		if unclear || m.Type == tally.Auto && isRate {
			m.doubts = tally.Undeclared
		}
		if unclear {
			disputed = append(disputed, s.address().String())
		}
		meterings[i] = m
		byType[m.Type] = append(byType[m.Type], s.address().String())
	}

	if len(disputed) > 0 {
		r.doc.Warn("Contexts of the kind meter-type disagree, or need a newer release, for: %s.", document.Some(disputed))
	}
	for _, t := range tally.Types {
		if names := byType[t]; len(names) > 0 {
			r.doc.Notes = append(r.doc.Notes, "Meter type "+string(t)+": "+document.Some(names)+".")
		}
	}
	return meterings
}
