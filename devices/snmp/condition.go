package snmp

import (
	"maps"
	"regexp"
	"slices"

	"banyan/devices/profiles"
	"banyan/model"
)

// ref names a column of a table, or a point of the device.
type ref struct {
	column int
	point  *profiles.Point // nil for a column
}

// getter returns the current value of a column or point.
type getter func(ref) (model.Value, model.Quality)

// scope resolves the names in a profile: first as a column of the table, then as a point.
type scope struct {
	table   *profiles.Table   // may be nil
	profile *profiles.Profile // nil if the condition cannot refer to points
}

func (sc scope) resolve(s *profiles.Source, key, name string) (ref, *profiles.Point) {
	if sc.table != nil {
		if at := slices.IndexFunc(sc.table.Columns, func(c profiles.Point) bool { return c.Name == name }); at >= 0 {
			return ref{column: at}, &sc.table.Columns[at]
		}
	}
	remedy := "name a column of the table"
	if sc.profile != nil {
		if p, found := sc.profile.Point(name); found {
			return ref{point: p}, p
		}
		remedy = "name a point of this profile, or a column of the table"
	}
	s.Fault(key, remedy, "there is no %.80q", name)
	return ref{}, nil
}

// pattern compiles a regular expression that must match a whole value, ignoring case.
func pattern(s *profiles.Source, key, text string) *regexp.Regexp {
	if _, err := regexp.Compile(text); err != nil {
		s.Fault(key, "write a regular expression, like fan|powerSupply", "%v", err)
		return nil
	}
	whole, err := regexp.Compile("(?is)^(?:" + text + ")$")
	if err != nil {
		s.Fault(key, "simplify the expression", "%v", err)
	}
	return whole
}

// condition holds when each named value matches its pattern. A missing value is the empty text.
type condition []clause

type clause struct {
	ref
	pattern *regexp.Regexp
	text    string // the pattern as the profile has it
}

func (sc scope) condition(s *profiles.Source, key string, patterns map[string]string) condition {
	var c condition
	for _, name := range slices.Sorted(maps.Keys(patterns)) {
		r, _ := sc.resolve(s, key, name)
		c = append(c, clause{r, pattern(s, key, patterns[name]), patterns[name]})
	}
	return c
}

// holds is false for an empty condition. known is false if the result depends on a value that could
// not be read.
func (c condition) holds(get getter) (holds, known bool) {
	known = true
	for _, one := range c {
		v, q := get(one.ref)
		text := ""
		if !v.IsNone() {
			text = v.String()
		}
		if q == qualityFailed {
			known = false
		} else if !one.pattern.MatchString(text) {
			return false, true
		}
	}
	return known && len(c) > 0, known
}

// guard holds the conditions where and unless of a table, a column or a health source.
type guard struct {
	where, unless condition
	filter        *profiles.Expression // of a table only
}

func (sc scope) guard(s *profiles.Source, where, unless map[string]string) guard {
	return guard{where: sc.condition(s, "where", where), unless: sc.condition(s, "unless", unless)}
}

func (g *guard) empty() bool { return len(g.where)+len(g.unless) == 0 && g.filter == nil }

// admits reports whether a row passes the guard. known is false if the result depends on a value
// that could not be read.
func (g *guard) admits(get getter) (admits, known bool) {
	if g.filter != nil {
		if holds, known := g.filter.Holds(func(i int) (model.Value, model.Quality) { return get(ref{column: i}) }); !holds {
			return false, known
		}
	}
	wanted, wantedKnown := g.where.holds(get)
	excluded, excludedKnown := g.unless.holds(get)
	unwanted := len(g.where) > 0 && wantedKnown && !wanted
	if unwanted || excluded {
		return false, true
	}
	known = wantedKnown && excludedKnown
	return known, known
}
