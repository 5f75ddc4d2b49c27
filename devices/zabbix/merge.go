package zabbix

import (
	"slices"
	"strings"

	"banyan/devices/profiles"
	"banyan/internal/text/lazyregexp"
	"banyan/model"
)

// mergedProfile combines all profiles of a device.
type mergedProfile struct {
	profiles.Profile
	parts  [][]profiles.Point // the points by profile, because compute refers to positions
	system *profiles.Profile  // the default profile among them, or nil
	shape  *model.Schema
}

// merge combines profiles. Templates are written independently, so two can both have a point "version" or a
// check "service-is-down" with different meanings. The later one then gets its profile's name as a prefix.
func merge(list []*profiles.Profile) *mergedProfile {
	all, taken := &mergedProfile{}, map[string]bool{}
	var titles []string
	for _, p := range list {
		values, checks := renamings(p, taken)
		points := slices.Clone(p.Points)
		for i := range points {
			points[i].Name = values.lookup(points[i].Name)
		}
		all.Points = append(all.Points, points...)
		all.parts = append(all.parts, points)

		for _, t := range p.Tables {
			t.Name = values.lookup(t.Name)
			all.Tables = append(all.Tables, t)
		}
		for _, c := range p.Checks {
			all.Checks = append(all.Checks, renamedCheck(c, values, checks))
		}
		all.Layout.Add(renamedLayout(p.Layout, values))
		if p.Title != "" {
			titles = append(titles, p.Title)
		}
	}
	all.Title = strings.Join(titles, ", ")
	all.shape = all.Schema(schema)
	return all
}

// renaming maps names to the names that they have in the merged profile.
type renaming map[string]string

func (r renaming) lookup(name string) string {
	if other, renamed := r[name]; renamed {
		return other
	}
	return name
}

var notInName = lazyregexp.New(`[^a-z0-9]+`)

// renamings finds free names for the points, tables and checks of a profile, and takes them. Checks
// with a standard name keep it, since it means the same everywhere.
func renamings(p *profiles.Profile, taken map[string]bool) (values, checks renaming) {
	var valueNames, checkNames []string
	for _, point := range p.Points {
		valueNames = append(valueNames, point.Name)
	}
	for _, t := range p.Tables {
		valueNames = append(valueNames, t.Name)
	}
	standard := profiles.StandardChecks()
	for _, c := range p.Checks {
		if !slices.ContainsFunc(standard, func(s profiles.DeviceCheck) bool { return s.Name == c.Name }) {
			checkNames = append(checkNames, c.Name)
		}
	}

	take := func(sort, separator string, names []string) renaming {
		prefix := notInName.ReplaceAllString(strings.ToLower(strings.TrimPrefix(p.Name, "zabbix-")), separator) + separator
		if prefix[0] < 'a' { // a name begins with a letter
			prefix = "p" + prefix
		}
		changed := renaming{}
		for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
			free := name
			for taken[sort+free] || free != name && slices.Contains(names, free) {
				free = prefix + free
			}
			changed[name], taken[sort+free] = free, true
		}
		return changed
	}
	return take("value ", "_", valueNames), take("check ", "-", checkNames)
}

var variableUse = lazyregexp.New(`\b(vars(?:\.|\[\s*["']))(\w+)`)

func renamedCheck(c profiles.DeviceCheck, values, checks renaming) profiles.DeviceCheck {
	parents := strings.Split(c.DependsOn, ",")
	for i := range parents {
		parents[i] = checks.lookup(parents[i])
	}
	c.Name = checks.lookup(c.Name)
	c.DependsOn = strings.Join(parents, ",")
	if c.Table != "" {
		c.Table = values.lookup(c.Table)
		return c
	}

	c.Variable = values.lookup(c.Variable)
	for _, text := range []*string{
		&c.Where, &c.Unless, &c.Transient, &c.Measure, &c.Learn, &c.ClearWhen, &c.Message,
		&c.Warning.When, &c.Warning.Limit, &c.Critical.When, &c.Critical.Limit,
	} {
		*text = variableUse.ReplaceAllStringFunc(*text, func(use string) string {
			parts := variableUse.FindStringSubmatch(use)
			return parts[1] + values.lookup(parts[2])
		})
	}
	return c
}

func renamedLayout(l profiles.Layout, values renaming) profiles.Layout {
	each := func(names []string) (renamed []string) {
		for _, name := range names {
			renamed = append(renamed, values.lookup(name))
		}
		return renamed
	}
	out := profiles.Layout{Tiles: each(l.Tiles), Titles: map[string]string{}}
	for _, group := range l.Groups {
		out.Groups = append(out.Groups, profiles.Section{Name: group.Name, Values: each(group.Values)})
	}
	for _, table := range l.Tables {
		out.Tables = append(out.Tables, profiles.Section{Name: values.lookup(table.Name), Values: table.Values})
	}
	for name, title := range l.Titles {
		owner, _, _ := strings.Cut(name, ".")
		out.Titles[values.lookup(owner)+name[len(owner):]] = title
	}
	return out
}
