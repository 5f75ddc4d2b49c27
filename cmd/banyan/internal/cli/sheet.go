package cli

import (
	"encoding/csv"
	"io"
	"regexp"
	"strconv"
	"strings"
)

// WriteSheet writes rows as CSV (RFC 4180), the first one as the header.
func WriteSheet(w io.Writer, rows [][]string) error {
	out := csv.NewWriter(w)
	for _, row := range rows {
		cells := make([]string, len(row))
		for i, text := range row {
			cells[i] = sheetCell(text)
		}
		if err := out.Write(cells); err != nil {
			return err
		}
	}
	out.Flush()
	return out.Error()
}

// sheetCell prevents CSV injection. A spreadsheet evaluates a cell that starts like a formula, which
// could leak other cells; a leading apostrophe makes it text. Numbers, negative ones included, and
// line breaks are preserved. Other control characters are escaped.
func sheetCell(text string) string {
	lines := strings.Split(strings.ReplaceAll(text, "\r\n", "\n"), "\n")
	for i := range lines {
		lines[i] = Clean(lines[i])
	}
	shown := strings.Join(lines, "\n")
	_, notNumber := strconv.ParseFloat(text, 64)
	if notNumber != nil && strings.IndexAny(strings.TrimSpace(text), "=+-@") == 0 {
		shown = "'" + shown
	}
	return laterFormula.ReplaceAllString(shown, "$1'$2")
}

// laterFormula matches a formula after a semicolon or line break, where some spreadsheets start a new
// cell.
var laterFormula = regexp.MustCompile(`([;\n])(\s*[=+@-])`)
