package document

import "slices"

// band is a group of a table's columns that fits across one page.
type band struct {
	table   *Table
	columns []int
	widths  []float64
	bars    map[int][]float64
}

// table draws a table. One that is too wide continues below, and repeats its first column there.
func (p *printer) table(t *Table) {
	for i, b := range p.bands(t) {
		title := t.Title
		if i > 0 {
			title += " (continued)"
		}
		p.y += 5
		p.reserve(26)
		p.paragraph(title, "B", 11.5, ink, false)
		p.row(b, -1)
		for row := range t.Rows {
			p.row(b, row)
		}
		if len(t.Rows) == 0 {
			p.paragraph("No rows", "", tableSize, muted, false)
		}
		if note := t.Footnote(); note != "" {
			p.y++
			p.paragraph(note, "", 8, muted, false)
		}
	}
}

// bands measures the columns of a table, and divides them into bands that fill the page's width.
func (p *printer) bands(t *Table) []*band {
	widths := make([]float64, len(t.Columns))
	bars := map[int][]float64{}
	total := 0.0
	for i, c := range t.Columns {
		p.font("B", tableSize, ink)
		widths[i] = p.GetStringWidth(p.drawable(c.Heading()))
		p.font("", tableSize, ink)
		for _, row := range t.Rows {
			name, _ := row.Cells[i].(labelledPath)
			widths[i] = max(widths[i], p.GetStringWidth(p.drawable(Text(row.Cells[i]))), p.GetStringWidth(p.drawable(name.path))*pathSize/tableSize)
		}
		widths[i] = min(widths[i]+2*padding, maxColumn)
		if c.Bar {
			widths[i], bars[i] = widths[i]+barWidth, t.bars(i)
		}
		total += widths[i]
	}

	narrowText(t, widths, total-pageWidth)
	if i := slices.IndexFunc(t.Columns, func(c Column) bool { return c.Prose }); i >= 0 {
		widths[i] += max(pageWidth-total, 0)
	}
	var all []*band
	for next := 1; len(all) == 0 || next < len(widths); {
		b, used := &band{t, []int{0}, []float64{widths[0]}, bars}, widths[0]
		for ; next < len(widths) && used+widths[next] <= pageWidth+0.01; next++ {
			b.columns = append(b.columns, next)
			b.widths = append(b.widths, widths[next])
			used += widths[next]
		}
		for i := range b.widths {
			b.widths[i] += (pageWidth - used) / float64(len(b.widths))
		}
		all = append(all, b)
	}
	return all
}

// narrowText takes excess from the wide text columns, which wrap, if that makes the table fit.
func narrowText(t *Table, widths []float64, excess float64) {
	const narrowest = 30.0
	spare := 0.0
	for i, c := range t.Columns {
		if !c.Numeric {
			spare += max(widths[i]-narrowest, 0)
		}
	}
	if excess <= 0 || excess > spare {
		return
	}
	for i, c := range t.Columns {
		if !c.Numeric {
			widths[i] -= max(widths[i]-narrowest, 0) * excess / spare
		}
	}
}

// row draws a row, or the headings if index is -1. A row is not split across pages, unless it is
// very tall.
func (p *printer) row(b *band, index int) {
	style, c, flagged := "B", muted, false
	if index >= 0 {
		style = ""
		c = ink
		flagged = b.table.Rows[index].Flagged
	}
	p.font(style, tableSize, c)
	cells := make([][]string, len(b.columns))
	pathFrom := make([]int, len(b.columns))
	lines := 1
	for i, column := range b.columns {
		text := b.table.Columns[column].Heading()
		if index >= 0 {
			text = Text(b.table.Rows[index].Cells[column])
		}
		cells[i] = p.wrap(text, b.textWidth(i))
		pathFrom[i] = len(cells[i])
		if index >= 0 {
			name, _ := b.table.Rows[index].Cells[column].(labelledPath)
			cells[i] = append(cells[i], p.wrap(name.path, b.textWidth(i)*tableSize/pathSize)...)
		}
		lines = max(lines, len(cells[i]))
	}
	if p.reserve(float64(min(lines, 20))*rowLine+padding) && index >= 0 {
		p.row(b, -1)
		p.font(style, tableSize, c)
	}

	for line := range lines {
		p.reserve(rowLine + padding)
		if flagged {
			top := p.y + float64(min(line, 1))*padding // below the text of the line before
			p.box(margin, top, pageWidth, p.y+rowLine+padding-top, amber)
		}
		x := margin + padding
		for i, column := range b.columns {
			if line < len(cells[i]) {
				indent := 0.0
				if b.table.Columns[column].Numeric {
					indent = b.textWidth(i) - p.GetStringWidth(cells[i][line])
				}
				if line < pathFrom[i] {
					p.Text(x+indent, p.y+rowLine, cells[i][line])
				} else {
					p.font("", pathSize, muted)
					p.Text(x, p.y+rowLine-0.5, cells[i][line])
					p.font(style, tableSize, c)
				}
			}
			beginsDataRow := index >= 0 && line == 0
			if bars := b.bars[column]; bars != nil && beginsDataRow && bars[index] > 0 {
				fill := blue
				if b.table.Rows[index].Inexact && b.table.Columns[column].Main {
					fill = palette[1]
				}
				p.box(x+b.textWidth(i)+padding, p.y+padding, bars[index]*(barWidth-padding), 2.4, fill)
			}
			x += b.widths[i]
		}
		p.y += rowLine
	}
	p.y += padding
	p.box(margin, p.y-0.25, pageWidth, 0.2, rule)
}

func (b *band) textWidth(i int) float64 {
	if b.bars[b.columns[i]] != nil {
		return b.widths[i] - 2*padding - barWidth
	}
	return b.widths[i] - 2*padding
}
