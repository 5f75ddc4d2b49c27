package zabbix

import (
	"slices"
	"strings"

	"banyan/internal/lazyregexp"
	"banyan/model"
	"banyan/profiles"
)

// inUse is the profiles of a device as one.
type inUse struct {
	profiles.Profile
	parts  [][]profiles.Point // the points by profile, because compute refers to positions
	system *profiles.Profile  // the default profile among them, or nil
	shape  *model.Schema
}

// merge combines profiles. Templates are written apart, so two can have a point "version" or a check
// "service-is-down" that mean different things. The later one then gets its profile's name in front.
func merge(list []*profiles.Profile) *inUse {
	all, taken := &inUse{}, map[string]bool{}
	var titles []string
	for _, p := range list {
		values, checks := renamings(p, taken)
		points := slices.Clone(p.Points)
		for i := range points {
			points[i].Name = values.of(points[i].Name)
		}
		all.Points, all.parts = append(all.Points, points...), append(all.parts, points)

		for _, t := range p.Tables {
			t.Name = values.of(t.Name)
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

// renaming has the new names of what cannot keep its own.
type renaming map[string]string

func (r renaming) of(name string) string {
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
		parents[i] = checks.of(parents[i])
	}
	c.Name, c.DependsOn = checks.of(c.Name), strings.Join(parents, ",")
	if c.Table != "" {
		c.Table = values.of(c.Table)
		return c
	}

	c.Variable = values.of(c.Variable)
	for _, text := range []*string{
		&c.Where, &c.Unless, &c.Transient, &c.Measure, &c.Learn, &c.ClearWhen, &c.Message,
		&c.Warning.When, &c.Warning.Limit, &c.Critical.When, &c.Critical.Limit,
	} {
		*text = variableUse.ReplaceAllStringFunc(*text, func(use string) string {
			parts := variableUse.FindStringSubmatch(use)
			return parts[1] + values.of(parts[2])
		})
	}
	return c
}

func renamedLayout(l profiles.Layout, values renaming) profiles.Layout {
	each := func(names []string) (renamed []string) {
		for _, name := range names {
			renamed = append(renamed, values.of(name))
		}
		return renamed
	}
	out := profiles.Layout{Tiles: each(l.Tiles), Titles: map[string]string{}}
	for _, group := range l.Groups {
		out.Groups = append(out.Groups, profiles.Section{Name: group.Name, Values: each(group.Values)})
	}
	for _, table := range l.Tables {
		out.Tables = append(out.Tables, profiles.Section{Name: values.of(table.Name), Values: table.Values})
	}
	for name, title := range l.Titles {
		owner, _, _ := strings.Cut(name, ".")
		out.Titles[values.of(owner)+name[len(owner):]] = title
	}
	return out
}
