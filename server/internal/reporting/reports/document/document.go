// Package document is the result of a table or a report, and writes it as JSON, CSV, xlsx, HTML or
// PDF. It does not collect data and checks no rights.
package document

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
	"unicode"

	"banyan/model"
)

// Limits of a document. Exceeding one is an error; only a long text is cut, with a visible mark.
const (
	MaxRows    = 50_000
	MaxCells   = 500_000
	maxPDFRows = 10_000
	MaxText    = 2000 // characters of a cell
)

// Document is a titled list of tables, with everything that limits how far they can be trusted.
type Document struct {
	Title string `json:"title"`
	// Subtitle says which time it covers, and Origin who made it, where and when.
	Subtitle string    `json:"subtitle"`
	Origin   string    `json:"origin"`
	From     time.Time `json:"from,omitzero"`
	Until    time.Time `json:"until"`
	Figures  []Figure  `json:"figures,omitempty"`
	// Missing describes the nodes whose data is missing, and Warnings the other gaps in the data.
	Missing  []string `json:"missing,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
	// Tables is never empty. The first is the main one, and the only one in CSV.
	Tables []*Table `json:"tables"`
	// Notes explain how the figures are calculated.
	Notes  []string `json:"notes,omitempty"`
	Charts []Chart  `json:"charts,omitempty"`
	// Labels holds the display names, by path or address. They are not a column, so that the columns
	// that programs read stay the same.
	Labels map[string]string `json:"labels,omitempty"`
	Logo   *Logo             `json:"-"`
}

// Figure is a headline number.
type Figure struct {
	Label string `json:"label"`
	Value string `json:"value"`
}

// Table is one section of a document.
type Table struct {
	Title   string   `json:"title"`
	Columns []Column `json:"columns"`
	Rows    []Row    `json:"rows"`
	// Rank orders the tables of HTML and PDF, the lowest first. They leave out one that is Redundant.
	Rank      int  `json:"-"`
	Redundant bool `json:"-"`
}

// Column describes the cells at one position.
type Column struct {
	Name    string `json:"name"`
	Unit    string `json:"unit,omitempty"`
	Numeric bool   `json:"numeric,omitempty"`
	// Bar draws a bar beside each number, in proportion to the largest.
	Bar bool `json:"bar,omitempty"`
	// Paths says that its cells are paths or addresses, which may have Labels.
	Paths bool `json:"-"`
	// Main says that its numbers get the mark of a row that is Inexact.
	Main bool `json:"-"`
	// Prose gives the column the width of a PDF page that the other columns leave.
	Prose bool `json:"-"`
}

// Row has one cell for each column: nil, string, bool, int64, float64, Percent, Decimal, time.Duration or
// time.Time. Times are shown in their own zone.
type Row struct {
	Cells []any
	// Flagged marks a row that is abnormal or based on incomplete data. One of its cells says why.
	Flagged bool
	// Inexact marks a row whose main number is an estimate, or lacks a part.
	Inexact bool
}

// Percent is a share from 0 to 100. It is rounded down, so that 99.9999 never reads as 100.
type Percent float64

// Decimal is an exact number, such as an amount of money. Every format shows all of its digits.
type Decimal string

// Add appends a row.
func (t *Table) Add(flagged bool, cells ...any) {
	t.Rows = append(t.Rows, Row{Cells: cells, Flagged: flagged})
}

// Heading is the column's name with its unit.
func (c Column) Heading() string {
	if c.Unit == "" {
		return c.Name
	}
	return c.Name + " (" + c.Unit + ")"
}

// Warn adds a warning.
func (d *Document) Warn(format string, args ...any) {
	d.Warnings = append(d.Warnings, fmt.Sprintf(format, args...))
}

// Problems lists the missing nodes and then the warnings. It is empty for a complete document.
func (d *Document) Problems() []string {
	return append(append([]string{}, d.Missing...), d.Warnings...)
}

// Text formats a cell for human readers.
func Text(cell any) string {
	switch v := cell.(type) {
	case nil:
		return ""
	case string:
		return printable(v)
	case labelledPath:
		return v.label
	case formatted:
		return v.text
	case float64:
		if size := math.Abs(v); size != 0 && (size < 0.1 || size >= 1e15) {
			return strconv.FormatFloat(v, 'g', 4, 64)
		}
		return strings.TrimSuffix(strings.TrimRight(strconv.FormatFloat(v, 'f', 3, 64), "0"), ".")
	case Percent:
		return strconv.FormatFloat(math.Floor(float64(v)*1000+1e-7)/1000, 'f', 3, 64)
	case time.Duration:
		return durationText(v)
	case time.Time:
		return v.Format(time.DateTime)
	}
	return fmt.Sprint(cell)
}

func durationText(d time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case d < time.Second:
		return d.Round(time.Microsecond).String()
	case d < time.Hour:
		return strings.Replace(d.Round(time.Second).String(), "m", "m ", 1)
	case d < day:
		return fmt.Sprintf("%dh %dm", d/time.Hour, d%time.Hour/time.Minute)
	}
	return fmt.Sprintf("%dd %dh %dm", d/day, d%day/time.Hour, d%time.Hour/time.Minute)
}

// printable makes one line of a text from a user or a device, without control characters and
// direction overrides.
func printable(text string) string {
	runes := []rune(text)
	if len(runes) > MaxText {
		runes = append(runes[:MaxText-1], '…')
	}
	for i, r := range runes {
		if unicode.IsControl(r) || unicode.In(r, unicode.Zl, unicode.Zp, unicode.Bidi_Control) {
			runes[i] = ' '
		}
	}
	return string(runes)
}

// Number returns a numeric cell's value; durations are in seconds.
func Number(cell any) (value float64, ok bool) {
	switch v := cell.(type) {
	case formatted:
		return Number(v.cell)
	case int64:
		return float64(v), true
	case float64:
		return v, !math.IsNaN(v) && !math.IsInf(v, 0)
	case Percent:
		return float64(v), true
	case Decimal:
		number, err := strconv.ParseFloat(string(v), 64)
		return number, err == nil
	case time.Duration:
		return v.Seconds(), true
	}
	return 0, false
}

// exact returns a cell's value for programs: numbers are not rounded.
func exact(cell any) any {
	switch v := cell.(type) {
	case nil, string, bool, int64:
		return v
	case Decimal:
		return json.Number(v)
	case time.Time:
		return v.Format(time.RFC3339Nano)
	}
	if number, ok := Number(cell); ok {
		return number
	}
	return Text(cell)
}

// MarshalJSON writes the exact values beside their texts.
func (r Row) MarshalJSON() ([]byte, error) {
	out := struct {
		Values  []any    `json:"values"`
		Texts   []string `json:"texts"`
		Flagged bool     `json:"flagged,omitempty"`
	}{Flagged: r.Flagged}
	for _, cell := range r.Cells {
		out.Values = append(out.Values, exact(cell))
		out.Texts = append(out.Texts, Text(cell))
	}
	return json.Marshal(out)
}

// bars returns the length of each row's bar in a column, from 0 to 1.
func (t *Table) bars(column int) []float64 {
	lengths := make([]float64, len(t.Rows))
	largest := math.SmallestNonzeroFloat64
	for i, row := range t.Rows {
		if v, ok := Number(row.Cells[column]); ok && v > 0 {
			lengths[i], largest = v, max(largest, v)
		}
	}
	for i := range lengths {
		lengths[i] /= largest
	}
	return lengths
}

// MediaTypes has the formats, by their file extension.
var MediaTypes = map[string]string{
	"json": "application/json", "csv": "text/csv; charset=utf-8", "html": "text/html; charset=utf-8", "pdf": "application/pdf",
	"xlsx": "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
}

// Render writes the document in one of the MediaTypes. It adds a warning to the document if the
// format cannot show some of its text.
func (d *Document) Render(format string) ([]byte, error) {
	rows, cells := 0, 0
	for _, t := range d.Tables {
		rows, cells = rows+len(t.Rows), cells+len(t.Rows)*len(t.Columns)
		if t.Rows == nil {
			t.Rows = []Row{}
		}
	}
	switch {
	case rows > MaxRows || cells > MaxCells:
		return nil, model.Errorf(model.KindExhausted, "the result has %d rows and %d cells, and the limits are %d and %d: select less", rows, cells, MaxRows, MaxCells)
	case format == "pdf" && rows > maxPDFRows:
		return nil, model.Errorf(model.KindExhausted, "the result has %d rows, and a PDF takes %d: select less, or use xlsx", rows, maxPDFRows)
	}

	switch format {
	case "json":
		shown := *d
		shown.Charts = d.withLabels()
		return json.Marshal(shown)
	case "csv":
		return d.csv()
	case "xlsx":
		return d.xlsx()
	case "html":
		return d.html()
	case "pdf":
		return d.pdf()
	}
	return nil, model.Errorf(model.KindInvalid, "there is no format %.20q", format)
}

// csv writes the main table. Each problem follows as a row that begins with "# Incomplete", since
// a file that is passed on has no other place for it.
func (d *Document) csv() ([]byte, error) {
	out := bytes.NewBufferString("\uFEFF") // or Excel reads it in a local code page
	w, t := csv.NewWriter(out), d.Tables[0]
	w.UseCRLF = true
	records := make([][]string, 1, len(t.Rows)+1)
	for _, c := range t.Columns {
		records[0] = append(records[0], escapeFormula(c.Heading()))
	}
	for _, row := range t.Rows {
		record := make([]string, len(row.Cells))
		for i, cell := range row.Cells {
			switch v := exact(cell).(type) {
			case string:
				record[i] = escapeFormula(v)
			case float64:
				record[i] = strconv.FormatFloat(v, 'f', -1, 64)
			default:
				record[i] = Text(v)
			}
		}
		records = append(records, record)
	}

	for _, problem := range d.Problems() {
		record := make([]string, len(t.Columns))
		record[0] = escapeFormula("# Incomplete: " + problem)
		records = append(records, record)
	}
	err := w.WriteAll(records)
	return out.Bytes(), err
}

func escapeFormula(text string) string { return model.EscapeFormula(printable(text)) }
