package document

import (
	"bytes"
	_ "embed"
	"html/template"
	"sync"
)

//go:embed page.html
var pageSource string

// page has no scripts and loads nothing, so that it can be mailed and opened anywhere.
var page = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("page").Funcs(template.FuncMap{"text": Text, "rows": htmlRows}).Parse(pageSource))
})

type htmlRow struct {
	Flagged bool
	Cells   []htmlCell
}

type htmlCell struct {
	Column
	Text   string
	Length int // of the bar, in pixels
}

func htmlRows(t *Table) []htmlRow {
	const barPixels = 140
	rows := make([]htmlRow, len(t.Rows))
	for j, column := range t.Columns {
		bars := t.bars(j)
		for i, row := range t.Rows {
			rows[i].Flagged = row.Flagged
			rows[i].Cells = append(rows[i].Cells, htmlCell{column, Text(row.Cells[j]), int(bars[i] * barPixels)})
		}
	}
	return rows
}

func (d *Document) html() ([]byte, error) {
	var out bytes.Buffer
	err := page().Execute(&out, d)
	return out.Bytes(), err
}
