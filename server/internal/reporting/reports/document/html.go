package document

import (
	"bytes"
	_ "embed"
	"encoding/base64"
	"html/template"
	"math"
	"sync"
)

//go:embed page.html
var pageSource string

// page has no scripts and loads nothing, so that it can be mailed and opened anywhere.
var page = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("page").Funcs(template.FuncMap{
		"text": Text, "rows": htmlRows, "draw": Chart.draw, "source": logoSource,
		"short": func(text string) bool { return textWidth(text) <= 20 },
		"mm":    func(v float64) float64 { return math.Round(v*100) / 100 },
	}).Parse(pageSource))
})

type htmlRow struct {
	Flagged, Inexact bool
	Cells            []htmlCell
}

type htmlCell struct {
	Column
	Text   string
	Path   string // below a label
	Length int    // of the bar, in pixels
}

func htmlRows(t *Table) []htmlRow {
	const barPixels = 110
	rows := make([]htmlRow, len(t.Rows))
	for j, column := range t.Columns {
		bars := t.bars(j)
		for i, row := range t.Rows {
			rows[i].Flagged, rows[i].Inexact = row.Flagged, row.Inexact
			name, _ := row.Cells[j].(labelledPath)
			rows[i].Cells = append(rows[i].Cells, htmlCell{column, Text(row.Cells[j]), name.path, int(bars[i] * barPixels)})
		}
	}
	return rows
}

func logoSource(l *Logo) template.URL {
	return template.URL("data:image/png;base64," + base64.StdEncoding.EncodeToString(l.png))
}

func (d *Document) html() ([]byte, error) {
	var out bytes.Buffer
	err := page().Execute(&out, d.readable(func(string) bool { return true }))
	return out.Bytes(), err
}
