package snmp

import (
	"fmt"
	"strconv"

	"banyan/devices/profiles"
)

// partChecks names the check that is made for each sensor, fan or power supply of a health source.
// The other health variables describe the whole device, and are checked directly.
var partChecks = map[int]string{healthTemperature: "temperature", healthFans: "fan", healthPowerSupplies: "power-supply"}

// deriveCheck builds the check of a health source. Conditions that depend on the device's points are
// added later, by withConditions.
func (src *source) deriveCheck(p *profiles.Profile, s *profiles.Source, keys *sourceKeys) {
	name, checked := partChecks[src.variable]
	switch {
	case !checked && (len(keys.Check) > 0 || keys.Fallback):
		s.Fault("", "leave check and fallback out", "only temperatures, fans and power supplies have a check for each source")
		return
	case len(keys.Check) > 1:
		s.Fault("check", "give one, and put others in the checks section", "a source has one check")
		return
	}
	_, declared := scope{src.table, p}.resolve(&profiles.Source{}, "", keys.Value)
	pointInTable := src.table != nil && src.value != nil && src.value.point != nil
	if !checked || declared == nil || pointInTable {
		return
	}
	c := profiles.Standard(name, keys.Table, keys.Value)
	c.Fallback = keys.Fallback
	if keys.Ignore != "" {
		c.Where = "!" + declared.Matches("value", keys.Ignore)
	}
	if src.variable != healthTemperature {
		stateLevels(&c, declared, keys)
	}
	if len(keys.Check) > 0 {
		c = p.ReadCheck(&keys.Check[0], c)
	}
	src.check = &c
}

// stateLevels sets the levels of a check on a state. A state that the profile does not map is a warning.
func stateLevels(c *profiles.DeviceCheck, declared *profiles.Point, keys *sourceKeys) {
	var earlier, known []string
	for i, text := range []string{keys.OK, keys.Warning, keys.Failed} {
		if text == "" {
			continue
		}
		is := declared.Matches("value", text)
		if level := []*profiles.Level{nil, &c.Warning, &c.Critical}[i]; level != nil {
			level.When = profiles.All(append(earlier, is)...) // the first pattern that matches counts
		}
		earlier = append(earlier, "!"+is)
		known = append(known, is)
	}
	c.OKWhen(profiles.Any(known...))
}

// expression returns a condition as a CEL expression for a row. Such an expression cannot read the
// device's points, so clauses on points are evaluated here.
func (c condition) expression(t *profiles.Table, points getter) string {
	var all []string
	for _, one := range c {
		if one.point == nil {
			column := &t.Columns[one.column]
			all = append(all, column.Matches("vars["+strconv.Quote(column.Name)+"]", one.text))
		} else if holds, _ := (condition{one}).holds(points); !holds {
			return "false"
		}
	}
	if len(all) == 0 && len(c) > 0 {
		return "true"
	}
	return profiles.All(all...)
}

// pointClauses appends the current result of each clause that refers to a point.
func (src *source) pointClauses(outcomes []bool, points getter) []bool {
	for _, c := range []condition{src.guard.where, src.guard.unless, src.fahrenheit} {
		for i := range c {
			if c[i].point != nil {
				holds, _ := c[i : i+1].holds(points)
				outcomes = append(outcomes, holds)
			}
		}
	}
	return outcomes
}

// withConditions adds the conditions of a source to its check.
func (src *source) withConditions(c profiles.DeviceCheck, points getter) profiles.DeviceCheck {
	c.Where = profiles.All(src.guard.where.expression(src.table, points), c.Where)
	if unless := src.guard.unless.expression(src.table, points); unless != "" {
		c.Where = profiles.All("!("+unless+")", c.Where)
	}
	if src.variable != healthTemperature {
		return c
	}
	degrees := "value"
	if fahrenheit := src.fahrenheit.expression(src.table, points); fahrenheit != "" && fahrenheit != "false" {
		degrees = "(" + fahrenheit + " ? (double(value) - 32.0) / 1.8 : double(value))"
		c.Measure = degrees
	}
	h := &healthVariables[healthTemperature]
	c.Where = profiles.All(c.Where, fmt.Sprintf("%[1]s >= %[2]g && %[1]s <= %[3]g", degrees, h.low, h.high))
	return c
}
