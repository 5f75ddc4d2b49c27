package links

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
)

// kindTable lists each kind's visible entries, and its hidden ones with reasons.
func (p *preview) kindTable() *model.Table {
	keys := slices.SortedFunc(maps.Keys(p.kinds), func(a, b previewedKind) int {
		return cmp.Or(strings.Compare(a.kind, b.kind), slices.Compare(a.full[:], b.full[:]))
	})
	table := textTable("kind", "settings", "variables", "functions", "events", "hidden")
	table.Columns = slices.Insert(table.Columns, 1, model.Column{Name: "contexts", Type: model.TypeInt64})
	for _, key := range keys[:min(len(keys), maxPreviewed)] {
		e := p.kinds[key]
		row := []model.Value{model.String(key.kind), model.Int64(int64(e.contexts))}
		for _, sort := range EntrySorts {
			row = append(row, model.String(strings.Join(NamesOf(e.shown, sort), ",")))
		}
		table.Rows = append(table.Rows, append(row, model.String(p.hiddenOf(e))))
	}
	return table
}

// hiddenOf lists a kind's hidden entries, grouped by reason.
func (p *preview) hiddenOf(e *previewedEntries) string {
	byWhy := make(map[access.Omission][]string)
	for _, sort := range EntrySorts {
		shown := NamesOf(e.shown, sort)
		for i, name := range NamesOf(e.full, sort) {
			if !slices.Contains(shown, name) {
				why := p.selection.OmitsEntity(e.full.Kind, sort, name, sort == model.EntrySetting && e.full.Settings[i].Secret)
				byWhy[why] = append(byWhy[why], name)
			}
		}
	}
	var parts []string
	for _, why := range slices.Sorted(maps.Keys(byWhy)) {
		parts = append(parts, strings.Join(byWhy[why], ",")+": "+string(why))
	}
	return strings.Join(parts, "; ")
}

func (p *preview) leftOutTable() *model.Table {
	table := textTable("why", "example")
	table.Columns = slices.Insert(table.Columns, 1, model.Column{Name: "contexts", Type: model.TypeInt64})
	for _, why := range slices.Sorted(maps.Keys(p.leftOut)) {
		o, example := p.leftOut[why], ""
		if o.named {
			example = o.example.String()
		}
		table.Rows = append(table.Rows, []model.Value{model.String(why), model.Int64(int64(o.contexts)), model.String(example)})
	}
	return table
}

// EntrySorts lists the entry types in schema order.
var EntrySorts = []model.EntrySort{model.EntrySetting, model.EntryVariable, model.EntryFunction, model.EntryEvent}

// NamesOf returns the names of a schema's entries of one type.
func NamesOf(s *model.Schema, sort model.EntrySort) (names []string) {
	switch sort {
	case model.EntrySetting:
		for i := range s.Settings {
			names = append(names, s.Settings[i].Name)
		}
	case model.EntryVariable:
		for i := range s.Variables {
			names = append(names, s.Variables[i].Name)
		}
	case model.EntryFunction:
		for i := range s.Functions {
			names = append(names, s.Functions[i].Name)
		}
	case model.EntryEvent:
		for i := range s.Events {
			names = append(names, s.Events[i].Name)
		}
	}
	return names
}

func textTable(columns ...string) *model.Table {
	table := &model.Table{}
	for _, name := range columns {
		table.Columns = append(table.Columns, model.Column{Name: name, Type: model.TypeString})
	}
	return table
}

func addTexts(table *model.Table, cells ...string) {
	row := make([]model.Value, len(cells))
	for i, cell := range cells {
		row[i] = model.String(cell)
	}
	table.Rows = append(table.Rows, row)
}
