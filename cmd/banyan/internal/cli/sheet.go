package cli

import (
	"encoding/csv"
	"io"
	"os"
	"strconv"
	"strings"
	"unicode/utf8"

	"banyan/model"
)

// TableText reports how the CSV of a lookup table is read, and returns it without what is left out. Other
// settings, and text that is no table, are returned unchanged for the node to judge.
func (c *Invocation) TableText(setting, text string) string {
	if setting != "table" || strings.HasPrefix(strings.TrimSpace(text), "{") {
		return text
	}
	v, sheet, err := model.ParseTable(text)
	if err != nil {
		return text
	}
	roles := map[int]string{}
	for i, name := range sheet.Header {
		if name.Text != "" {
			roles[i] = v.Table().Columns[len(roles)].Name
		}
	}
	c.Note("%s: %s", setting, Clean(sheet.Report(roles, false)))
	if _, err := model.ParseText(model.TypeTable, text); err != nil {
		return v.String()
	}
	return text
}

// WriteSheet writes rows as CSV (RFC 4180), the first one as the header. A file with more than ASCII starts
// with a byte order mark, or Excel would read it in a local code page. A pipe gets none.
func WriteSheet(w io.Writer, rows [][]string) error {
	var text strings.Builder
	out := csv.NewWriter(&text)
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

	mark := ""
	if isRegularFile(w) && utf8.RuneCountInString(text.String()) < text.Len() {
		mark = "\uFEFF"
	}
	_, err := io.WriteString(w, mark+text.String())
	return err
}

func isRegularFile(w io.Writer) bool {
	file, is := w.(*os.File)
	if !is {
		return false
	}
	info, err := file.Stat()
	return err == nil && info.Mode().IsRegular()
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
