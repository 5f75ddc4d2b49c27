package document

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/xuri/excelize/v2"
)

// cellStyle is what the appearance of a cell depends on.
type cellStyle struct {
	format                    string
	flagged, heading, wrapped bool
}

type workbook struct {
	*excelize.File
	styles map[cellStyle]int
}

// xlsx writes a sheet for each table, and a sheet About, which comes first if the document is
// incomplete. Text is stored as text, never as a formula.
func (d *Document) xlsx() (content []byte, err error) {
	book := workbook{excelize.NewFile(), map[cellStyle]int{}}
	defer func() { err = errors.Join(err, book.Close()) }()
	about := &Table{Title: "About", Columns: []Column{{Name: "Title"}, {Name: d.Title}}}
	about.Add(false, "Time", d.Subtitle)
	for _, problem := range d.Problems() {
		about.Add(true, "Incomplete", d.Labelled(problem))
	}
	for _, f := range d.Figures {
		about.Add(false, f.Label, f.Value)
	}
	if slices.ContainsFunc(d.Tables, func(t *Table) bool { return t.Footnote() != "" }) {
		about.Add(false, "Note", inexactNote)
	}

	for _, note := range append(slices.Clone(d.Notes), d.Origin) {
		about.Add(false, "Note", d.Labelled(note))
	}
	sheets := append(slices.Clone(d.Tables), about)
	if len(d.Problems()) > 0 {
		sheets = append([]*Table{about}, d.Tables...)
	}
	if err := book.SetSheetName("Sheet1", sheets[0].Title); err != nil {
		return nil, err
	}

	for _, t := range sheets {
		var logo *Logo
		if t == about {
			logo = d.Logo
		}
		if err := book.sheet(t.labelled(d.Labels), func() error { return book.logo(t.Title, logo) }); err != nil {
			return nil, err
		}
	}

	if err := book.charts(d.withLabels()); err != nil {
		return nil, err
	}
	out, err := book.WriteToBuffer()
	if err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}

// sheet writes a table. Pictures and charts have to be drawn before its rows are streamed.
func (b workbook) sheet(t *Table, draw func() error) error {
	const widest = 90 // letters; longer text wraps
	if _, err := b.NewSheet(t.Title); err != nil {
		return err
	}
	if err := errors.Join(draw(), b.fitPage(t.Title)); err != nil {
		return err
	}
	w, err := b.NewStreamWriter(t.Title)
	if err != nil {
		return err
	}

	var headings Row
	decimals := make([]int, len(t.Columns))
	for i, c := range t.Columns {
		width := len(c.Heading())
		decimals[i] = t.decimals(i)
		for _, row := range t.Rows[:min(len(t.Rows), 200)] {
			width = max(width, int(textWidth(Text(row.Cells[i]))))
		}
		if err := w.SetColWidth(i+1, i+1, float64(min(max(width+4, 12), widest))); err != nil {
			return err
		}
		headings.Cells = append(headings.Cells, c.Heading())
	}

	if err := w.SetPanes(&excelize.Panes{Freeze: true, YSplit: 1, TopLeftCell: "A2", ActivePane: "bottomLeft"}); err != nil {
		return err
	}
	for i, row := range append([]Row{headings}, t.Rows...) {
		cells, lines := make([]any, len(row.Cells)), 1.0
		for j, cell := range row.Cells {
			value, format := spreadsheetValue(cell)
			if _, numeric := Number(cell); numeric && format == "" {
				format = numberFormat(cell, decimals[j], row.Inexact && t.Columns[j].Main)
			}
			text, _ := value.(string)
			if textWidth(text) > widest {
				lines = max(lines, math.Ceil(textWidth(text)*1.15/widest))
			}
			style, err := b.style(cellStyle{format, row.Flagged, i == 0, textWidth(text) > widest})
			if err != nil {
				return err
			}
			cells[j] = excelize.Cell{StyleID: style, Value: value}
		}
		name, _ := excelize.CoordinatesToCellName(1, i+1) // MaxRows is within a sheet's limit
		if err := w.SetRow(name, cells, excelize.RowOpts{Height: 15 * min(lines, 27)}); err != nil {
			return err
		}
	}
	return w.Flush()
}

// numberFormat shows a number as the other formats do, without the noise of its last digits. It never
// rounds a small number to zero, nor a percentage up to what could be its target.
func numberFormat(cell any, decimals int, inexact bool) (format string) {
	switch v := cell.(type) {
	case float64:
		if size := math.Abs(v); size == 0 || size >= 0.1 && size < 1e15 {
			format = strings.TrimSuffix("0."+strings.Repeat("0", decimals), ".")
		}
	case Decimal:
		_, fraction, _ := strings.Cut(string(v), ".")
		format = strings.TrimSuffix("0."+strings.Repeat("0", len(fraction)), ".")
	case Percent:
		if shown := math.Round(float64(v) * 1000); shown <= float64(v)*1000 || math.Mod(shown, 10) != 0 {
			format = "0.000"
		}
	}
	if inexact {
		return `"` + inexactMark + `"` + cmp.Or(format, "General")
	}
	return format
}

// fitPage sets a sheet to be printed across the width of one landscape page.
func (b workbook) fitPage(sheet string) error {
	return errors.Join(
		b.SetSheetProps(sheet, &excelize.SheetPropsOptions{FitToPage: new(true)}),
		b.SetPageLayout(sheet, &excelize.PageLayoutOptions{Orientation: new("landscape"), FitToHeight: new(0)}),
	)
}

// spreadsheetValue returns a cell's value and its number format. "@" keeps text from becoming a
// formula when somebody edits the cell.
func spreadsheetValue(cell any) (value any, format string) {
	const digits = 1e15 // a spreadsheet has 15
	switch v := cell.(type) {
	case nil, bool:
		return v, ""
	case time.Time: // a spreadsheet has no zones, and counts days from the end of 1899
		_, offset := v.Zone()
		return float64(v.UnixMilli()+int64(offset)*1000)/86_400_000 + 25569, "yyyy-mm-dd hh:mm:ss"
	case time.Duration:
		return v.Hours() / 24, "[h]:mm:ss"
	case int64:
		if v <= -digits || v >= digits {
			return Text(v), "@"
		}
	}
	if number, ok := Number(cell); ok {
		return number, ""
	}
	return Text(cell), "@"
}

func (b workbook) style(s cellStyle) (id int, err error) {
	if id, known := b.styles[s]; known {
		return id, nil
	}
	style := &excelize.Style{Font: &excelize.Font{Family: "Calibri", Size: 11, Bold: s.heading}}
	style.Alignment = (&excelize.Alignment{WrapText: s.wrapped, Vertical: "top"})
	if s.format == "@" { // indent text to separate it from a number on its left
		style.Alignment.Horizontal, style.Alignment.Indent = "left", 1
	}
	if s.format != "" {
		style.CustomNumFmt = &s.format
	}
	if s.flagged {
		style.Fill = excelize.Fill{Type: "pattern", Pattern: 1, Color: []string{"FFF5E0"}}
	}
	b.styles[s], err = b.NewStyle(style)
	return b.styles[s], err
}
