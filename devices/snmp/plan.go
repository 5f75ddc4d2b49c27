package snmp

import (
	"slices"

	"banyan/devices/profiles"
	"banyan/model"
)

// plan is what a poll reads from a device: the built-in profile merged with the device's own.
type plan struct {
	chosen   []*profiles.Profile // the best fit first; empty where the device has none
	parts    []*profiles.Profile // the chosen profiles and those that they include
	problems []string            // why a chosen profile is left out
	schema   *model.Schema
	objects  []oid // OIDs to read, without duplicates
	points   []point
	pointAt  map[*profiles.Point]int
	tables   []*tablePlan

	nameplate    []platePlan
	plateObjects []oid // like objects, for the points that are onNameplate

	sources       []*source
	health        []int // the healthVariables in the schema
	firstHealth   int   // index of the first of them in the schema
	hasHealthNote bool  // the schema has healthNote after them
	candidates    []candidate
}

// point is a variable and where its value comes from.
type point struct {
	*object
	declared *profiles.Point
	variable int   // -1 for a point that only feeds health variables
	from     []int // indexes in the plan's objects or the table's columns; the first present is used
	lookup   int   // index in the table's lookups; -1 for none

	onNameplate bool // it is one of the sources of a nameplate variable, and not published by itself
}

// tablePlan is a table of a plan.
type tablePlan struct {
	*table
	declared     *profiles.Table
	columns      []oid // without duplicates
	points       []point
	lookups      []oid // columns of other tables, without duplicates
	rates        bool  // at least one column is a rate
	isInterfaces bool  // the table has the derived columns of the interface table
	rowsFrom     []int // indexes in columns of the OIDs that define which rows exist
}

// The objects that every poll begins with.
const (
	objectUptime = iota
	objectEngineTime
	objectEngineBoots
	fixedObjects
)

const (
	oidUptime oid = ".1.3.6.1.2.1.1.3" // without .0, because GETNEXT and GETBULK return the next object
	oidDescr  oid = ".1.3.6.1.2.1.1.1.0"
	oidObject oid = ".1.3.6.1.2.1.1.2.0"
)

// maxWith limits the number of profiles that one profile combines, itself included.
const maxWith = 16

// newPlan makes a plan for a device with these profiles, the best fit first. byName looks up the
// profiles that they include.
func newPlan(chosen []*profiles.Profile, byName func(name string) (*profiles.Profile, error)) (*plan, error) {
	made := &plan{chosen: chosen, schema: driverSchema(), objects: []oid{
		objectUptime: oidUptime + ".0", objectEngineTime: ".1.3.6.1.6.3.10.2.1.3.0", objectEngineBoots: ".1.3.6.1.6.3.10.2.1.2.0",
	}}
	made.points = made.newPoints(builtin().Points, ownVariables)
	if !slices.ContainsFunc(chosen, func(p *profiles.Profile) bool { return !p.Driver.(*profileData).interfaces }) {
		made.tables = append(made.tables, newTablePlan(&builtin().Tables[0], true))
	}
	for i, p := range chosen {
		parts, err := withIncluded(p, byName, nil)
		if err != nil && i == 0 {
			return nil, err
		}
		if err != nil {
			made.problems = append(made.problems, err.Error())
		}
		for _, part := range parts {
			if !slices.Contains(made.parts, part) {
				made.parts = append(made.parts, part)
			}
		}
	}
	if len(chosen) > 0 {
		made.merge()
	}
	return made, nil
}

// outdated reports whether the file of one of the plan's profiles has changed since the plan was made.
func (pl *plan) outdated(byName func(name string) (*profiles.Profile, error)) bool {
	return slices.ContainsFunc(pl.parts, func(part *profiles.Profile) bool {
		now, err := byName(part.Name)
		return err == nil && now != part
	})
}

// withIncluded appends a profile and all that it includes to have, without duplicates.
func withIncluded(p *profiles.Profile, byName func(name string) (*profiles.Profile, error), have []*profiles.Profile) ([]*profiles.Profile, error) {
	if slices.Contains(have, p) {
		return have, nil
	}
	have = append(have, p)
	if len(have) > maxWith {
		return nil, model.Errorf(model.KindInvalid, "the profile %s includes more than %d profiles", have[0].Name, maxWith)
	}
	for _, name := range p.Driver.(*profileData).with {
		part, err := byName(name)
		if err != nil {
			return nil, model.Errorf(model.KindInvalid, "the profile %s includes %s: %w", p.Name, name, err)
		}
		if have, err = withIncluded(part, byName, have); err != nil {
			return nil, err
		}
	}
	return have, nil
}

// newPoints makes the points of a device, whose variables begin at first.
func (pl *plan) newPoints(declared []profiles.Point, first int) []point {
	points := make([]point, len(declared))
	for i := range declared {
		points[i] = newPoint(&declared[i], first+i, &pl.objects, nil)
	}
	return points
}

func newTablePlan(declared *profiles.Table, isInterfaces bool) *tablePlan {
	t := &tablePlan{table: declared.Driver.(*table), declared: declared, isInterfaces: isInterfaces}
	for i := range declared.Columns {
		t.points = append(t.points, newPoint(&declared.Columns[i], i, &t.columns, &t.lookups))
		t.rates = t.rates || declared.Columns[i].Rate
	}
	if t.rows >= 0 {
		t.rowsFrom = t.points[t.rows].from
	}
	return t
}

func newPoint(declared *profiles.Point, variable int, objects, lookups *[]oid) point {
	p := point{object: declared.Driver.(*object), declared: declared, variable: variable, lookup: -1}
	if p.by >= 0 || p.suffix != "" {
		p.lookup = indexOrAppend(p.oids[0], lookups)
		return p
	}
	for _, o := range p.oids {
		p.from = append(p.from, indexOrAppend(o, objects))
	}
	return p
}

// indexOrAppend returns the index of an OID in a list, and appends it if it is missing.
func indexOrAppend(o oid, list *[]oid) int {
	if at := slices.Index(*list, o); at >= 0 {
		return at
	}
	*list = append(*list, o)
	return len(*list) - 1
}
