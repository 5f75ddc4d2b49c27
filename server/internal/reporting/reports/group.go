package reports

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/internal/invalid"
	"banyan/internal/units"
	"banyan/server/internal/reporting/reports/document"
)

func sum(values []float64) (total float64) {
	for _, v := range values {
		total += v
	}
	return total
}

var aggregates = map[string]func(values []float64) float64{
	"sum": sum, "min": slices.Min[[]float64], "max": slices.Max[[]float64],
	"avg": func(values []float64) float64 { return sum(values) / float64(len(values)) },
}

// groupKey returns an entry's value for a grouping key. A value that is not good is grouped as
// unknown. Otherwise a device that was ok before its site went silent would still count as ok.
func (r *run) groupKey(e *entry, key string) string {
	switch key {
	case "all":
		return key
	case "node":
		return e.owner.Name
	case "kind":
		return e.Schema.Kind
	case "parent":
		return e.Path.Parent().String()
	}
	f := field{name: key}
	if i := slices.IndexFunc(e.readings, func(v reading) bool { return v.name == key }); i >= 0 {
		f = e.readings[i].field
	}
	cell, isGood := r.cell(e, f)
	if !isGood {
		return "(unknown)"
	}
	return cmp.Or(document.Text(cell), "(none)")
}

// groups adds a table with a row for each group. Aggregates are of the good values only.
func (r *run) groups(entries []entry, fields []field) {
	t := r.addTable("Groups")
	for _, key := range r.groupBy {
		t.Columns = append(t.Columns, textColumn(key))
	}
	t.Columns = append(t.Columns, numberColumn("count", ""))
	durations := map[field]bool{}
	fields = slices.DeleteFunc(fields, func(f field) bool {
		return slices.Contains(r.groupBy, f.name) || !slices.ContainsFunc(entries, func(e entry) bool {
			cell, _ := r.cell(&e, f)
			_, durations[f] = cell.(time.Duration)
			_, numeric := document.Number(cell)
			return numeric
		})
	})
	fields, parts := r.mergeUnits(fields)
	for _, f := range fields {
		if durations[f] {
			f.unit = "s"
		}
		for _, name := range r.aggregates {
			t.Columns = append(t.Columns, numberColumn(name+"_"+f.name, f.unit))
		}
	}
	t.Columns = append(t.Columns, textColumn("quality"))
	groups := map[string][]*entry{}
	for i := range entries {
		keys := make([]string, len(r.groupBy))
		for j, key := range r.groupBy {
			keys[j] = r.groupKey(&entries[i], key)
		}
		id := strings.Join(keys, "\x00") // keys have no control characters
		groups[id] = append(groups[id], &entries[i])
	}

	for _, id := range slices.Sorted(maps.Keys(groups)) {
		var cells []any
		for key := range strings.SplitSeq(id, "\x00") {
			cells = append(cells, key)
		}
		figures, doubtful := r.aggregate(groups[id], fields, parts)
		quality := good
		if doubtful > 0 {
			quality = fmt.Sprintf("%d of %d not good", doubtful, len(groups[id]))
		}
		t.Add(doubtful > 0, slices.Concat(cells, []any{int64(len(groups[id]))}, figures, []any{quality})...)
	}
}

// mergeUnits merges the fields that have the same name and compatible units. parts lists the
// original fields of each merged one.
func (r *run) mergeUnits(fields []field) (merged []field, parts map[field][]field) {
	parts = map[field][]field{}
	var apart []string
	for _, f := range fields {
		i := slices.IndexFunc(merged, func(m field) bool { return m.name == f.name && units.Compatible(m.unit, f.unit) })
		if i < 0 {
			if slices.ContainsFunc(merged, func(m field) bool { return m.name == f.name }) && !slices.Contains(apart, f.name) {
				apart = append(apart, f.name)
			}
			merged = append(merged, f)
			parts[f] = []field{f}
			continue
		}
		was := merged[i]
		merged[i].unit = units.Common(was.unit, f.unit)[was.unit]
		parts[merged[i]] = append(parts[was], f)
	}
	if len(apart) > 0 {
		r.doc.Warn("Values whose units cannot be converted are aggregated separately: %s.", document.Some(apart))
	}
	return merged, parts
}

// aggregate returns the aggregates of each field, and how many members have a value that is not good.
func (r *run) aggregate(members []*entry, fields []field, parts map[field][]field) (cells []any, doubtful int) {
	unusable := map[*entry]bool{}
	for _, f := range fields {
		var values []float64
		for _, e := range members {
			for _, part := range parts[f] {
				cell, isGood := r.cell(e, part)
				if v, numeric := document.Number(cell); numeric && isGood {
					v, _ = units.Convert(v, part.unit, f.unit) // mergeUnits has checked them
					values = append(values, v)
				} else if cell != nil {
					unusable[e] = true // also NaN, or text in a column of numbers
				}
			}
		}
		for _, name := range r.aggregates {
			cells = append(cells, nil)
			if len(values) > 0 {
				cells[len(cells)-1] = aggregates[name](values)
			}
		}
	}
	for _, e := range members {
		if unusable[e] || e.quality() != good {
			doubtful++
		}
	}
	return cells, doubtful
}

func (r *run) sortAndLimit(t *document.Table) error {
	for _, key := range slices.Backward(r.sort) {
		name, descending := strings.CutPrefix(key, "-")
		i := slices.IndexFunc(t.Columns, func(c document.Column) bool { return c.Name == name })
		if i < 0 && len(t.Rows) > 0 {
			var names []string
			for _, c := range t.Columns {
				names = append(names, c.Name)
			}
			return invalid.Setting(settingSort, "the columns are "+strings.Join(names, ", "), "there is no column %.60q", name)
		}
		slices.SortStableFunc(t.Rows, func(a, b document.Row) int { return compareCells(a.Cells[i], b.Cells[i], descending) })
	}
	if r.limit > 0 && int64(len(t.Rows)) > r.limit {
		r.doc.Notes = append(r.doc.Notes, fmt.Sprintf("The first %d of %d rows.", r.limit, len(t.Rows)))
		t.Rows = t.Rows[:r.limit]
	}
	return nil
}

// compareCells puts numbers before texts and empty cells last, in either direction.
func compareCells(a, b any, descending bool) int {
	rank := func(cell any) int {
		if _, numeric := document.Number(cell); numeric {
			return 0
		} else if cell != nil {
			return 1
		}
		return 2
	}
	if order := rank(a) - rank(b); order != 0 {
		return order
	}
	if descending {
		a, b = b, a
	}
	if x, numeric := document.Number(a); numeric {
		y, _ := document.Number(b)
		return cmp.Compare(x, y)
	}
	return strings.Compare(document.Text(a), document.Text(b))
}
