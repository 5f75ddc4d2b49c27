package document

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	inexactMark = "* " // before a number, so that the digits of a column stay aligned
	inexactNote = "* Not exact: estimated, or based on incomplete data. The rest of the row says why."
)

// labelledPath is a cell that shows a label, with the path that it stands for below it.
type labelledPath struct{ label, path string }

// formatted is a number with the text that it has in its column.
type formatted struct {
	cell any
	text string
}

var pathInText = regexp.MustCompile(`/[^\s,()]*[^\s,().:]`)

// PathsIn returns the paths and addresses in a text.
func PathsIn(text string) []string { return pathInText.FindAllString(text, -1) }

// Labelled replaces the paths in a text with their labels.
func (d *Document) Labelled(text string) string {
	return d.labelled(text, func(string) bool { return true })
}

func (d *Document) labelled(text string, usable func(label string) bool) string {
	return pathInText.ReplaceAllStringFunc(text, func(path string) string {
		if label := d.Labels[path]; label != "" && usable(label) {
			return label
		}
		return path
	})
}

// readable returns a copy for human readers: usable labels replace paths, the numbers of a column
// have the same decimals, and inexact numbers are marked.
func (d *Document) readable(usable func(label string) bool) *Document {
	out := *d
	out.Warnings = nil
	out.Tables = nil
	out.Charts = nil
	out.Notes = nil
	out.Figures = nil
	for _, note := range d.Notes {
		out.Notes = append(out.Notes, d.labelled(note, usable))
	}

	for _, f := range d.Figures {
		number, unit, _ := strings.Cut(f.Value, " ")
		out.Figures = append(out.Figures, Figure{f.Label, strings.TrimSpace(grouped(number, 0) + " " + unit)})
	}
	for _, warning := range d.Warnings {
		out.Warnings = append(out.Warnings, d.labelled(warning, usable))
	}
	for _, c := range d.Charts {
		out.Charts = append(out.Charts, c.renamed(func(text string) string { return d.labelled(text, usable) }))
	}
	for _, t := range slices.SortedStableFunc(slices.Values(d.Tables), func(a, b *Table) int { return a.Rank - b.Rank }) {
		if !t.Redundant {
			out.Tables = append(out.Tables, t.readable(d.Labels, usable).sections(t.Columns[0].Paths)...)
		}
	}
	return &out
}

func (t *Table) readable(labels map[string]string, usable func(label string) bool) *Table {
	out := &Table{Title: t.Title, Rows: make([]Row, len(t.Rows))}
	for j, c := range t.Columns {
		decimals := t.decimals(j)
		empty := len(t.Rows) > 0 && j > 0 && !c.Main
		for _, row := range t.Rows {
			empty = empty && Text(row.Cells[j]) == ""
		}
		if empty { // such as the unit of a plain count
			continue
		}
		for i, row := range t.Rows {
			cell := row.Cells[j]
			if c.Paths {
				if label := labels[Text(cell)]; label != "" && usable(label) {
					cell = labelledPath{label, Text(cell)}
				}
			} else if _, numeric := Number(cell); numeric && c.Numeric {
				f := formatted{cell, grouped(cell, decimals)}
				if c.Main && row.Inexact {
					f.text = inexactMark + f.text
				}
				cell = f
			}
			out.Rows[i] = Row{Cells: append(out.Rows[i].Cells, cell), Flagged: row.Flagged, Inexact: row.Inexact}
		}
		if len(labels) > 0 && c.Name == "path" {
			c.Name = "name"
		}
		if first, size := utf8.DecodeRuneInString(c.Name); size > 0 {
			c.Name = string(unicode.ToUpper(first)) + c.Name[size:]
		}
		out.Columns = append(out.Columns, c)
	}
	return out
}

// sections divides a table whose first column names the same few contexts over many rows into a
// table for each, with the name in its title.
func (t *Table) sections(byPath bool) (all []*Table) {
	const fewestRows = 5 // on average
	if !byPath || len(t.Columns) < 2 {
		return []*Table{t}
	}
	for i, row := range t.Rows {
		if i == 0 || row.Cells[0] != t.Rows[i-1].Cells[0] {
			title := t.Title + ": " + Text(row.Cells[0])
			if name, is := row.Cells[0].(labelledPath); is {
				title += " · " + name.path
			}
			all = append(all, &Table{Title: title, Columns: t.Columns[1:]})
		}
		row.Cells = row.Cells[1:]
		all[len(all)-1].Rows = append(all[len(all)-1].Rows, row)
	}
	if len(all) == 0 || len(t.Rows) < fewestRows*len(all) {
		return []*Table{t}
	}
	return all
}

// labelled returns the table with the labels of its first column of paths in a last column.
func (t *Table) labelled(labels map[string]string) *Table {
	j := slices.IndexFunc(t.Columns, func(c Column) bool { return c.Paths })
	if j < 0 || len(labels) == 0 {
		return t
	}
	out := &Table{Title: t.Title, Columns: append(slices.Clip(t.Columns), Column{Name: "label"})}
	for _, row := range t.Rows {
		row.Cells = append(slices.Clip(row.Cells), labels[Text(row.Cells[j])])
		out.Rows = append(out.Rows, row)
	}
	return out
}

// Footnote explains the mark of numbers that are not exact, if the table has any.
func (t *Table) Footnote() string {
	if slices.ContainsFunc(t.Rows, func(row Row) bool { return row.Inexact }) {
		return inexactNote
	}
	return ""
}

// decimals returns the number of decimals that the most precise number of a column shows.
func (t *Table) decimals(column int) (count int) {
	for _, row := range t.Rows {
		if v, is := row.Cells[column].(float64); is {
			if _, fraction, _ := strings.Cut(Text(v), "."); len(fraction) <= 3 && !strings.Contains(fraction, "e") {
				count = max(count, len(fraction))
			}
		}
	}
	return count
}

var plainNumber = regexp.MustCompile(`^(-?)(\d+)(?:\.(\d+))?$`)

// grouped formats a cell with at least so many decimals, and with commas between thousands.
func grouped(cell any, decimals int) string {
	parts := plainNumber.FindStringSubmatch(Text(cell))
	if parts == nil {
		return Text(cell)
	}
	whole := parts[2]
	fraction := parts[3] + strings.Repeat("0", max(decimals-len(parts[3]), 0))
	for at := len(whole) - 3; at > 0; at -= 3 {
		whole = whole[:at] + "," + whole[at:]
	}
	return strings.TrimSuffix(parts[1]+whole+"."+fraction, ".")
}
