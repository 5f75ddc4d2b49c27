package reports

import (
	"cmp"
	"context"
	"slices"

	"banyan/internal/units"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/references"
	"banyan/server/internal/reporting/meterscope"
	"banyan/server/internal/reporting/reports/document"
	"banyan/server/internal/reporting/reports/tally"
	"banyan/tree"
)

// metering is how the consumption of one series is computed, for the time in which one declaration holds.
type metering struct {
	tally.Declaration
	from, until model.Time   // zero for no bound
	scale       float64      // from a reading of power to an amount per hour; otherwise 1
	doubts      tally.Doubts // for every step

	unclear    bool // declarations disagree, or this release cannot parse one
	superseded bool // it is an earlier version of a declaration
}

// cut returns the part of a period for which the metering holds. Its length may be negative.
func (m *metering) cut(p tally.Period) tally.Period { return cut(p, m.from, m.until) }

// cut returns the part of a period between two times, of which zero is no bound.
func cut(p tally.Period, from, until model.Time) tally.Period {
	if from != 0 && from.Std().After(p.From) {
		p.From = from.Std().In(p.From.Location())
	}
	if until != 0 && until.Std().Before(p.Until) {
		p.Until = until.Std().In(p.Until.Location())
	}
	return p
}

// declaration is one version of a context of the kind meter-type.
type declaration struct {
	metering
	context   tree.Context
	patterns  []model.Pattern
	variables []string
	made      model.Time // its paths are those of that time, or of a later one
}

// declarations returns the meter-type declarations of all tiers. Like meter changes, they apply
// whether or not the user may see them.
func (r *run) declarations() (all []declaration) {
	var found []tree.Context
	r.cfg.Tree.Walk(model.Root, nil, func(c *tree.Context) bool {
		if c.Schema.Kind == meterscope.Kind {
			found = append(found, *c)
		}
		return true
	})

	for _, c := range found {
		d := declaration{context: c, patterns: meterscope.Patterns(&c), variables: controller.SplitList(c.SettingNamed(settingVariables).Text())}
		d.made, d.from = c.SettingNamed(settingMade).Time(), c.SettingNamed(settingEnded).Time()
		for _, get := range slices.Backward(append(earlierVersions(c.SettingNamed), c.SettingNamed)) {
			d.metering = metering{from: get(settingFrom).Time(), until: d.from, superseded: d.from != 0}
			if ended := c.SettingNamed(settingEnded).Time(); ended != 0 {
				d.until = min(d.until, ended)
			}
			parsed, err := parseDeclaration(get)
			if d.unclear = err != nil; !d.unclear {
				d.Declaration = parsed
			}
			all = append(all, d)
		}
	}
	return all
}

// specificity is 0 if a declaration does not select a series at a time. Otherwise it is higher for a longer
// path before the first wildcard, and then for a variable that is named in full.
func (d *declaration) specificity(s *series, at model.Time) (rank int) {
	if !meterscope.Reaches(&d.context, &s.Context) || !slices.ContainsFunc(d.variables, func(v string) bool { return matches(v, s.Name) }) {
		return 0
	}

	stay := s.stays.At(max(at, d.made))
	for _, pattern := range d.patterns {
		if then, matches := stay.Match(pattern, func(p model.Pattern) bool { return p.Matches(stay.Path) }); matches {
			rank = max(rank, 2*len(then.Prefix().String()))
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

// declaredAt returns the most specific of a series' declarations that holds at a time, and of those the
// one that began last. Without any, it returns the report's own.
func (r *run) declaredAt(s *series, all []declaration, at model.Time) metering {
	chosen, best := metering{Declaration: r.declared}, 0
	for i := range all {
		d := &all[i]
		rank := d.specificity(s, at)
		if holds := d.from <= at && (d.until == 0 || at < d.until); !holds || rank == 0 {
			continue
		}
		switch order := cmp.Or(cmp.Compare(rank, best), cmp.Compare(d.from, chosen.from)); {
		case order > 0:
			chosen, best = d.metering, rank
		case order == 0 && !sameDeclaration(chosen.Declaration, d.Declaration):
			chosen.unclear = true
		}
	}
	return chosen
}

// erasOf returns the meterings of a series that hold during the period, in order.
func (r *run) erasOf(s *series, all []declaration) (eras []metering) {
	var own []declaration
	starts := []model.Time{0}
	for _, stay := range s.stays {
		starts = append(starts, stay.From)
	}
	for i := range all {
		if slices.ContainsFunc(s.stays, func(stay references.Stay) bool { return all[i].specificity(s, stay.From) > 0 }) {
			own = append(own, all[i])
			starts = append(starts, all[i].from, all[i].until)
		}
	}

	slices.Sort(starts)
	for _, start := range slices.Compact(starts) {
		next := r.declaredAt(s, own, start)
		next.from, next.until = start, 0
		if n := len(eras); n > 0 {
			last := &eras[n-1]
			if sameDeclaration(last.Declaration, next.Declaration) && last.unclear == next.unclear {
				continue
			}
			last.until = start
		}
		eras = append(eras, next)
	}
	return slices.DeleteFunc(eras, func(m metering) bool { return m.cut(r.period).Length() <= 0 })
}

// meterings decides how each series is counted, and notes that in the document. It changes the unit
// of a power series to the unit of its consumption.
func (r *run) meterings(ctx context.Context, all []*series) ([][]metering, error) {
	declarations := r.declarations()
	if len(declarations) > 0 {
		if err := r.locate(ctx, all); err != nil {
			return nil, err
		}
	}
	meterings := make([][]metering, len(all))
	byType := map[tally.Type][]string{}
	var disputed, superseded []string

	for i, s := range all {
		eras, name := r.erasOf(s, declarations), s.address().String()
		unit, perHour, isRate := units.Integral(s.Unit)
		isPower := eras[len(eras)-1].Type == tally.Power
		if isPower {
			s.Variable = &model.Variable{Name: s.Name, Type: s.Type, Unit: unit}
		}
		for j := range eras {
			m := &eras[j]
			m.scale = 1
			if m.Type == tally.Power {
				m.scale = perHour
			}
			otherUnit := isPower != (m.Type == tally.Power)
			if m.unclear || otherUnit || m.Type == tally.Auto && isRate {
				m.doubts = tally.Undeclared
			}
			if m.unclear {
				disputed = append(disputed, name)
			}
			if m.superseded {
				superseded = append(superseded, name)
			}
			byType[m.Type] = append(byType[m.Type], name)
		}
		meterings[i] = eras
	}

	if len(disputed) > 0 {
		r.doc.Warn("Contexts of the kind meter-type disagree, or need a newer release, for: %s.", document.Some(slices.Compact(disputed)))
	}
	for _, t := range tally.Types {
		if names := byType[t]; len(names) > 0 {
			r.doc.Notes = append(r.doc.Notes, "Meter type "+string(t)+": "+document.Some(slices.Compact(names))+".")
		}
	}
	if len(superseded) > 0 {
		r.doc.Notes = append(r.doc.Notes, "Counted as their meter-type was before it changed or was removed; to correct the past, set its from, or remove its record: "+document.Some(slices.Compact(superseded))+".")
	}
	return meterings, nil
}
