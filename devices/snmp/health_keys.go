package snmp

import (
	"regexp"
	"slices"

	"banyan/devices/profiles"
	"banyan/model"
)

// healthKeys are the keys of a profile's health section, in the order of healthVariables.
type healthKeys struct {
	CPU            []profiles.Source `profile:"cpu_percent"`
	Memory         []profiles.Source `profile:"memory_used_percent"`
	Temperature    []profiles.Source `profile:"temperature"`
	Fans           []profiles.Source `profile:"fan_status"`
	PowerSupplies  []profiles.Source `profile:"power_supply_status"`
	BatteryCharge  []profiles.Source `profile:"battery_charge"`
	BatteryRuntime []profiles.Source `profile:"battery_runtime"`
	BatteryHealth  []profiles.Source `profile:"battery_health"`
	OnBattery      []profiles.Source `profile:"on_battery"`
}

// sourceKeys are the keys of one source of a health variable.
type sourceKeys struct {
	Table  string            `profile:"table"`
	Value  string            `profile:"value"`
	Where  map[string]string `profile:"where"`
	Unless map[string]string `profile:"unless"`

	Average      bool              `profile:"average"`
	FahrenheitIf map[string]string `profile:"fahrenheit_if"`

	Used        string            `profile:"used"`
	Total       string            `profile:"total"`
	Free        []string          `profile:"free"`
	Reclaimable map[string]string `profile:"reclaimable"`

	OK      string `profile:"ok"`
	Warning string `profile:"warning"`
	Failed  string `profile:"failed"`
	Ignore  string `profile:"ignore"`
	Yes     string `profile:"true"`
	No      string `profile:"false"`

	Check    []profiles.Source `profile:"check"`
	Fallback bool              `profile:"fallback"`
	Separate bool              `profile:"separate"`
}

// source defines how one health variable is computed from points, or from the rows of a table.
type source struct {
	profile  *profiles.Profile
	variable int             // index in healthVariables
	table    *profiles.Table // nil for points
	guard    guard

	value, used, total *ref
	free               []ref
	reclaimable        condition // rows whose used memory is cache, and is also counted in another row
	fahrenheit         condition
	average            bool
	separate           bool // no other source covers its components, so it never replaces a fallback

	ignore *regexp.Regexp
	levels []*regexp.Regexp // ok, warning, failed; or false, true. Nil for one that cannot occur.

	check *profiles.DeviceCheck // applied to each component; nil if only the health variable is checked
}

func checkHealth(p *profiles.Profile) []*source {
	var k healthKeys
	p.Health.Decode(&k)
	var sources []*source
	for variable, list := range [len(healthVariables)][]profiles.Source{
		k.CPU, k.Memory, k.Temperature, k.Fans, k.PowerSupplies, k.BatteryCharge, k.BatteryRuntime, k.BatteryHealth, k.OnBattery,
	} {
		for i := range list {
			sources = append(sources, checkSource(p, variable, &list[i]))
		}
		if len(list) > 0 {
			p.Derived = append(p.Derived, healthVariables[variable].Variable)
		}
	}
	return sources
}

func checkSource(p *profiles.Profile, variable int, s *profiles.Source) *source {
	var keys sourceKeys
	s.Decode(&keys)
	made := &source{profile: p, variable: variable, average: keys.Average, separate: keys.Separate}
	if keys.Table != "" {
		at := slices.IndexFunc(p.Tables, func(t profiles.Table) bool { return t.Name == keys.Table })
		if at < 0 {
			s.Fault("table", "name a table of this profile", "there is no table %.80q", keys.Table)
			return made
		}
		made.table = &p.Tables[at]
	}
	sc, want := scope{made.table, p}, healthVariables[variable].Type
	operand := func(key, name string) *ref {
		if name == "" {
			return nil
		}
		r, declared := sc.resolve(s, key, name)
		if declared != nil && !suits(declared.Type, want) {
			s.Fault(key, "give it the type "+want.String(), "%s is a %s", name, declared.Type)
		}
		return &r
	}
	made.value = operand("value", keys.Value)
	made.used = operand("used", keys.Used)
	made.total = operand("total", keys.Total)
	for _, name := range keys.Free {
		if r := operand("free", name); r != nil {
			made.free = append(made.free, *r)
		}
	}
	made.guard = sc.guard(s, keys.Where, keys.Unless)
	made.reclaimable = sc.condition(s, "reclaimable", keys.Reclaimable)
	made.fahrenheit = sc.condition(s, "fahrenheit_if", keys.FahrenheitIf)
	made.checkOperands(s)
	made.checkLevels(s, &keys, want)
	made.deriveCheck(p, s, &keys)
	return made
}

// suits reports whether a point of one type can feed a health variable of another.
func suits(have, want model.Type) bool {
	switch want {
	case model.TypeFloat64:
		return have == model.TypeFloat64 || have == model.TypeInt64
	case model.TypeDuration:
		return have == model.TypeDuration
	}
	return true // a state is matched as text
}

func (src *source) checkOperands(s *profiles.Source) {
	amounts := 0
	for _, given := range []bool{src.used != nil, src.total != nil, len(src.free) > 0} {
		if given {
			amounts++
		}
	}
	valueOnly := src.value != nil && amounts == 0
	twoAmounts := src.value == nil && amounts == 2
	switch {
	case src.variable != healthMemory && !valueOnly:
		s.Fault("", "give value, and leave used, total and free out", "it does not name one value")
	case !valueOnly && !twoAmounts:
		s.Fault("", "give value, or two of used, total and free", "the share of memory in use does not follow from it")
	case len(src.reclaimable) > 0 && (src.used == nil || src.total == nil):
		s.Fault("reclaimable", "give used and total", "there is nothing to subtract the reclaimable rows from")
	case len(src.fahrenheit) > 0 && src.variable != healthTemperature:
		s.Fault("fahrenheit_if", "leave it out", "it is not a temperature")
	case src.average && src.variable != healthCPU:
		s.Fault("average", "leave it out", "only cpu_percent can be averaged")
	}
}

func (src *source) checkLevels(s *profiles.Source, keys *sourceKeys, want model.Type) {
	optional := func(key, text string) *regexp.Regexp {
		if text == "" {
			return nil
		}
		return pattern(s, key, text)
	}
	status := keys.OK+keys.Warning+keys.Failed != ""
	truth := keys.Yes+keys.No != ""
	src.ignore = optional("ignore", keys.Ignore)
	switch {
	case want == model.TypeString && status && !truth:
		src.levels = []*regexp.Regexp{optional("ok", keys.OK), optional("warning", keys.Warning), optional("failed", keys.Failed)}
	case want == model.TypeBool && truth && !status:
		src.levels = []*regexp.Regexp{optional("false", keys.No), optional("true", keys.Yes)}
	case want == model.TypeString:
		s.Fault("", "add ok, warning or failed, each with the values that mean it", "the device's states are not mapped")
	case want == model.TypeBool:
		s.Fault("", "add true and false, each with the values that mean it", "the device's states are not mapped")
	case status || truth:
		s.Fault("", "leave ok, warning, failed, true and false out", "a number has no states")
	}
}
