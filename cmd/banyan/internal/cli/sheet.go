package cli

import (
	"encoding/csv"
	"io"
	"strconv"
	"strings"

	"banyan/model"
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

// sheetCell escapes formulas and control characters. Numbers, negative ones included, and line breaks
// are preserved.
func sheetCell(text string) string {
	if _, err := strconv.ParseFloat(text, 64); err == nil {
		return text
	}
	lines := strings.Split(strings.ReplaceAll(text, "\r\n", "\n"), "\n")
	for i := range lines {
		lines[i] = Clean(lines[i])
	}
	return model.EscapeFormula(strings.Join(lines, "\n"))
}
