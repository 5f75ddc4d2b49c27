package profiles

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"banyan/internal/text/yamlfile"
	"banyan/model"

	"go.yaml.in/yaml/v4"
)

// Limits of one layout.
const (
	MaxTiles    = 8
	maxTitleLen = 80 // characters
)

// Layout defines what the console shows first on a device's page. It is stored as JSON in the
// device's schema, so every tier has it, even while the owner is unreachable.
type Layout struct {
	Tiles  []string          `json:"tiles,omitempty"`  // variables, shown after the health variables
	Groups []Section         `json:"groups,omitempty"` // named by their titles
	Tables []Section         `json:"tables,omitempty"` // without values, the console chooses the columns
	Titles map[string]string `json:"titles,omitempty"` // by variable, or by TABLE.COLUMN
}

// Section is a group of a device's variables, or some columns of one of its tables.
type Section struct {
	Name   string   `json:"name"`
	Values []string `json:"values,omitempty"`
}

// Add appends what another layout has and l lacks. Groups with the same title become one.
func (l *Layout) Add(other Layout) {
	l.Tiles = union(l.Tiles, other.Tiles)
	for _, group := range other.Groups {
		if at := indexOf(l.Groups, group.Name); at >= 0 {
			l.Groups[at].Values = union(l.Groups[at].Values, group.Values)
		} else {
			l.Groups = append(l.Groups, group)
		}
	}
	for _, table := range other.Tables {
		if indexOf(l.Tables, table.Name) < 0 {
			l.Tables = append(l.Tables, table)
		}
	}
	titles := map[string]string{}
	maps.Copy(titles, other.Titles)
	maps.Copy(titles, l.Titles)
	l.Titles = titles
}

func indexOf(sections []Section, name string) int {
	return slices.IndexFunc(sections, func(s Section) bool { return s.Name == name })
}

// union returns a followed by the new names in b. It never writes to the backing array of a, which
// may belong to a profile.
func union(a, b []string) []string {
	a = slices.Clip(a)
	for _, name := range b {
		if !slices.Contains(a, name) {
			a = append(a, name)
		}
	}
	return a
}

// Encoded returns the layout for a schema. An empty one leaves the schema and its hash unchanged.
func (l *Layout) Encoded() string {
	if len(l.Tiles)+len(l.Groups)+len(l.Tables)+len(l.Titles) == 0 {
		return ""
	}
	text, _ := json.Marshal(l) // it holds only strings
	return string(text)
}

// layout reads the layout section, once the driver has added its variables.
func (p *parser) layout(n *yaml.Node) {
	if n == nil || !p.Good() {
		return
	}
	l := &p.profile.Layout
	own := namesOf(append(variables(p.profile.Points), p.profile.Derived...))
	p.Fields(n, "the layout", []string{"tiles", "groups", "tables", "titles"}, func(e yamlfile.Entry) {
		if e.Name == "tiles" {
			if l.Tiles = p.nameList(e.Value, "tiles", "point", own); len(l.Tiles) > MaxTiles {
				p.Add(yamlfile.MarkOf(e.Value), "move some to a group", "the layout has %d tiles, at most %d are allowed", len(l.Tiles), MaxTiles)
			}
			return
		}
		entries, _ := p.Mapping(e.Value, e.Name+" of the layout")
		for _, entry := range entries {
			switch e.Name {
			case "groups":
				p.layoutGroup(entry, own)
			case "tables":
				if columns, found := p.columnsOf(entry.Key, entry.Name); found {
					l.Tables = append(l.Tables, Section{entry.Name, p.nameList(entry.Value, "the table "+entry.Name, "column", columns)})
				}
			case "titles":
				p.layoutTitle(entry, own)
			}
		}
	})
}

func (p *parser) layoutGroup(e yamlfile.Entry, own []string) {
	p.checkTitle(e.Key, e.Name)
	group := Section{e.Name, p.nameList(e.Value, "the group "+e.Name, "point", own)}
	if len(group.Values) == 0 && p.Good() {
		p.Add(yamlfile.MarkOf(e.Key), "list its points, like [voltage, current]", "the group %.80s of the layout is empty", e.Name)
	}
	p.profile.Layout.Groups = append(p.profile.Layout.Groups, group)
}

func (p *parser) layoutTitle(e yamlfile.Entry, own []string) {
	if table, column, dotted := strings.Cut(e.Name, "."); !dotted {
		p.checkDeclared(e.Key, e.Name, "point", own)
	} else if columns, found := p.columnsOf(e.Key, table); found {
		p.checkDeclared(e.Key, column, "column", columns)
	}
	if title, ok := p.Text(e.Value, "the title of "+e.Name); ok {
		p.checkTitle(e.Value, title)
		p.profile.Layout.Add(Layout{Titles: map[string]string{e.Name: title}})
	}
}

func (p *parser) checkTitle(n *yaml.Node, title string) {
	if strings.TrimSpace(title) == "" || len([]rune(title)) > maxTitleLen {
		p.Add(yamlfile.MarkOf(n), "write a few words", "a title in the layout has 1 to %d characters", maxTitleLen)
	}
}

// nameList reads a list of points or columns.
func (p *parser) nameList(n *yaml.Node, what, itemKind string, known []string) (names []string) {
	nodes, _ := p.List(n, what+" of the layout")
	for _, item := range nodes {
		name, ok := p.Text(item, "an item of "+what)
		switch {
		case !ok || !p.checkDeclared(item, name, itemKind, known):
		case slices.Contains(names, name):
			p.Add(yamlfile.MarkOf(item), "remove one of them", "the layout lists %s twice in %.80s", name, what)
		default:
			names = append(names, name)
		}
	}
	return names
}

func (p *parser) columnsOf(n *yaml.Node, table string) (columns []string, found bool) {
	var tables []string
	for _, t := range p.profile.Tables {
		tables = append(tables, t.Name)
		if t.Name == table {
			return namesOf(variables(t.Columns)), true
		}
	}
	return nil, p.checkDeclared(n, table, "table", tables)
}

// checkDeclared reports whether name is known, and records a problem if it is not.
func (p *parser) checkDeclared(n *yaml.Node, name, itemKind string, known []string) bool {
	found := slices.Contains(known, name)
	if !found {
		hint := cmp.Or(yamlfile.DidYouMean(name, known), "name a "+itemKind+" of this profile")
		p.Add(yamlfile.MarkOf(n), hint, "the layout names the %s %.80q, which does not exist", itemKind, name)
	}
	return found
}

func namesOf(list []model.Variable) []string {
	names := make([]string, len(list))
	for i := range list {
		names[i] = list[i].Name
	}
	return names
}
