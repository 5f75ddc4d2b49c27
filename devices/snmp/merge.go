package snmp

import (
	"slices"

	"banyan/devices/profiles"
)

// merge adds the points, tables and health sources of all profiles in the plan. If two points or
// tables have the same name, the one from the earlier profile is published.
func (pl *plan) merge() {
	merged := &profiles.Profile{Title: pl.chosen[0].Title}
	pl.pointAt = map[*profiles.Point]int{}
	for _, part := range pl.parts {
		sources := part.Driver.(*profileData).health
		computes := slices.ContainsFunc(part.Points, func(p profiles.Point) bool { return p.Driver.(*object).compute != nil })
		for i := range part.Points {
			declared, variable := &part.Points[i], -1
			_, taken := merged.Point(declared.Name)
			// A point with the name of a health variable that its profile maps is only an input to
			// it.
			feeds := slices.ContainsFunc(sources, func(s *source) bool { return healthVariables[s.variable].Name == declared.Name })
			if !taken && !feeds {
				variable = len(driverSchema().Variables) + len(merged.Points)
				merged.Points = append(merged.Points, *declared)
			} else if len(sources) == 0 && !computes && nameplateField(declared) < 0 {
				continue
			}
			pl.pointAt[declared] = len(pl.points)
			pl.addPoint(declared, variable)
		}
		for i := range part.Tables {
			if !slices.ContainsFunc(pl.tables, func(t *tablePlan) bool { return t.declared.Name == part.Tables[i].Name }) {
				pl.tables = append(pl.tables, newTablePlan(&part.Tables[i], false))
			}
		}
		pl.sources = append(pl.sources, sources...)
	}
	pl.sources = slices.DeleteFunc(pl.sources, func(s *source) bool {
		return s.table != nil && !slices.ContainsFunc(pl.tables, func(t *tablePlan) bool { return t.declared == s.table })
	})

	pl.schema = merged.Schema(driverSchema())
	pl.addNameplate(merged)
	pl.firstHealth = len(pl.schema.Variables)
	for variable := range healthVariables {
		h := healthVariables[variable].Variable
		_, taken := merged.Point(h.Name) // a profile may have a point of this name and no health mapping
		if !taken && slices.ContainsFunc(pl.sources, func(s *source) bool { return s.variable == variable }) {
			pl.health = append(pl.health, variable)
			pl.schema.Variables = append(pl.schema.Variables, h)
		}
	}
	if _, taken := merged.Point(healthNote.Name); !taken {
		pl.hasHealthNote = true
		pl.schema.Variables = append(pl.schema.Variables, healthNote)
	}

	pl.gatherChecks()
	pl.schema.Layout = pl.layout().Encoded()
}

func (pl *plan) addPoint(declared *profiles.Point, variable int) {
	objects := &pl.objects
	onNameplate := nameplateField(declared) >= 0
	if onNameplate {
		objects = &pl.plateObjects
	}
	p := newPoint(declared, variable, objects, nil)
	p.onNameplate = onNameplate
	pl.points = append(pl.points, p)
}

// layout combines the layouts of the plan's profiles. For a profile whose layout lists no tables, it
// shows the tables that have checks.
func (pl *plan) layout() *profiles.Layout {
	all := &profiles.Layout{}
	for _, part := range pl.parts {
		all.Add(part.Layout)
		for i := range part.Tables {
			if len(part.Layout.Tables) == 0 && slices.ContainsFunc(pl.candidates, func(c candidate) bool { return c.table == &part.Tables[i] }) {
				all.Add(profiles.Layout{Tables: []profiles.Section{{Name: part.Tables[i].Name}}})
			}
		}
	}
	return all
}

func names(list []*profiles.Profile) []string {
	all := make([]string, len(list))
	for i, p := range list {
		all[i] = p.Name
	}
	return all
}
