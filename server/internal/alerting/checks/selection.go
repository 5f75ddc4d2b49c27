package checks

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/core/controller"
)

const (
	maxPatternBytes = 2000
	// attributesEvery is how soon overrides pick up a changed alias or neighbour.
	attributesEvery = 5 * time.Second
	// forgetNeighbourAfter is how long a port must be up without a neighbour before its last one is
	// forgotten.
	forgetNeighbourAfter = 10 * time.Minute
)

// selectors are the settings of an override that select rows by patterns.
var selectors = []string{settingName, settingAlias, settingNeighbour}

// patterns selects texts by a list such as "Gi*,Te*,!*.4094". The zero value selects everything.
type patterns struct {
	text          string
	with, without *regexp.Regexp
}

var wildcards = strings.NewReplacer(`\*`, ".*", `\?`, ".")

func parsePatterns(setting, text string) (p patterns, err error) {
	if len(text) > maxPatternBytes {
		return p, invalid.Setting(setting, "use * to shorten it", "the patterns have more than %d bytes", maxPatternBytes)
	}
	var with, without []string
	terms := controller.SplitList(text)
	for _, term := range terms {
		pattern, excludes := strings.CutPrefix(term, "!")
		switch expression := wildcards.Replace(regexp.QuoteMeta(pattern)); {
		case pattern == "":
			return p, invalid.Setting(setting, "write a pattern after it, like !*uplink*", "a ! stands alone")
		case excludes:
			without = append(without, expression)
		default:
			with = append(with, expression)
		}
	}

	compile := func(expressions []string) (compiled *regexp.Regexp) {
		if len(expressions) > 0 && err == nil {
			compiled, err = regexp.Compile("(?is)^(?:" + strings.Join(expressions, "|") + ")$")
		}
		return compiled
	}
	p = patterns{text: strings.Join(slices.Sorted(slices.Values(terms)), ","), with: compile(with), without: compile(without)}
	if err != nil {
		return p, invalid.Setting(setting, "write UTF-8 text with * and ?", "%v", err)
	}
	return p, nil
}

// selects reports whether one of a row's texts is included, and none excluded. Empty ones match nothing.
func (p *patterns) selects(texts ...string) bool {
	matches := func(e *regexp.Regexp) bool {
		return slices.ContainsFunc(texts, func(text string) bool { return text != "" && e.MatchString(text) })
	}
	included := p.with == nil || matches(p.with)
	return included && (p.without == nil || !matches(p.without))
}

// rowAttributes is what patterns are matched against. A port keeps its alias and neighbours while
// it or its device is down, which is when they matter.
type rowAttributes struct {
	name, segment, alias, neighbours string
}

// usesPatterns reports whether the override selects rows by patterns.
func (o *override) usesPatterns() bool { return o.name.text+o.alias.text+o.neighbour.text != "" }

func (o *override) matchesAttributes(f rowAttributes) bool {
	return o.name.selects(f.name, f.segment) && o.alias.selects(f.alias) && o.neighbour.selects(strings.Split(f.neighbours, "\n")...)
}

// knownRow is a row whose attributes an override has needed.
type knownRow struct {
	rowAttributes
	noNeighbourSince time.Time // since when it has been up without a neighbour
}

// attributesOf returns the attributes of a row, and tracks them from now on. The caller holds the
// lock.
func (s *Service) attributesOf(d *device, path model.Path) rowAttributes {
	if d.rows[path] == nil {
		if d.rows == nil {
			d.rows = map[model.Path]*knownRow{}
		}
		d.rows[path] = &knownRow{}
		s.readAttributes(d, path)
	}
	return d.rows[path].rowAttributes
}

// readAttributes updates the attributes of a row, and reports whether the row exists.
func (s *Service) readAttributes(d *device, path model.Path) bool {
	k := d.rows[path]
	c, there := s.cfg.Tree.Lookup(path)
	k.name = c.Label
	k.segment = path.Base()
	if alias, _ := s.cfg.Tree.Read(model.Address{Path: path, Name: settingAlias}); !alias.Sample.Value.IsNone() {
		k.alias = alias.Sample.Value.Text()
	}

	row, _ := d.path.Below(path)
	part := Part{Device: d.id, Row: row, Check: settingNeighbour}
	seen := strings.Join(s.cfg.Neighbours(d.path, path), "\n")
	link, _ := s.cfg.Tree.Read(model.Address{Path: path, Name: "oper_status"})
	if up := link.Sample.Quality.Level == model.Good && link.Sample.Value.Text() == "up"; seen != "" || !up {
		k.noNeighbourSince = time.Time{}
	} else if k.noNeighbourSince.IsZero() {
		k.noNeighbourSince = time.Now()
	}
	k.neighbours = s.Learned.Change(part, func(m *Memo) {
		if seen != "" || !k.noNeighbourSince.IsZero() && time.Since(k.noNeighbourSince) >= forgetNeighbourAfter {
			m.Neighbours = seen
		}
	}).Neighbours
	return there
}

// refreshAttributes marks the devices in which the attributes of a row have changed. The caller
// holds the lock.
func (s *Service) refreshAttributes() {
	if time.Since(s.attributesReadAt) < attributesEvery {
		return
	}
	s.attributesReadAt = time.Now()
	for _, d := range s.devices {
		if !s.anyPatterns {
			d.rows = nil
		}
		for path, k := range d.rows {
			before := k.rowAttributes
			if !s.readAttributes(d, path) {
				delete(d.rows, path)
			} else if k.rowAttributes != before {
				s.affected[d.path] = true
			}
		}
	}
}

// selects reports whether an override applies to a device or a row. The caller holds the lock.
func (s *Service) selects(o *override, d *device, path model.Path, tagsOf func() model.Tags) bool {
	if !o.reaches(s.cfg.Tree, path) || o.tagsText != "" && !o.tags.Matches(tagsOf()) {
		return false
	}
	return !o.usesPatterns() || path != d.path && o.matchesAttributes(s.attributesOf(d, path))
}
