package model

import (
	"fmt"
	"strings"
	"unicode"
)

// maxTableCells is how many cells a table can have: each takes 8 bytes.
const maxTableCells = MaxValueBytes / 8

// parseTable is ParseTable for a caller that cannot say what was left out. It refuses a footer and a
// remark in an unnamed column, since either may be data.
func parseTable(text string) (Value, error) {
	v, sheet, err := ParseTable(text)
	if err != nil {
		return v, err
	}
	if footer := sheet.Footer(); footer != nil {
		return Value{}, invalidf("line %d looks like a footer: remove it, or move it up if it is a row", footer[0].Line)
	}
	for _, row := range sheet.Rows {
		for i, name := range sheet.Header {
			if name.Text == "" && row[i].Text != "" {
				return Value{}, invalidf("line %d: column %d has a value and no name: name it in the header, or remove it", row[i].Line, i+1)
			}
		}
	}
	return v, nil
}

// ParseTable reads a table from the named columns of CSV; see ParseSheet. They are strings unless a type
// is given, like floor:int64. An empty cell is no value. The error has the first 20 rows that do not fit.
func ParseTable(text string) (Value, *Sheet, error) {
	tooLong := len(text) > MaxValueBytes
	for _, separator := range []string{",", ";", "\t"} {
		header, _, _ := strings.Cut(text, "\n")
		tooLong = tooLong || strings.Contains(header, separator) && strings.Count(text, separator) > maxTableCells
	}
	if tooLong {
		return Value{}, nil, invalidf("the table is too long: at most %d bytes are allowed, and %d cells", MaxValueBytes, maxTableCells)
	}
	sheet, err := ParseSheet(text, nil)
	if err != nil {
		return Value{}, nil, invalidf("invalid CSV: %w", err) // the error names the line
	}
	if len(sheet.Rows) == 0 {
		return Value{}, nil, invalidf("the table has no rows: its first line names the columns, and each other one is a row")
	}
	table := &Table{}
	if err := table.addColumns(sheet.Header); err != nil {
		return Value{}, nil, invalidf("line %d: %w", sheet.Header[0].Line, err)
	}
	if len(sheet.Rows) > MaxTableRows {
		return Value{}, nil, invalidf("line %d: a table has at most %d rows", sheet.Rows[MaxTableRows][0].Line, MaxTableRows)
	}
	var problems []string
	for _, row := range sheet.Rows {
		if err := table.addRow(sheet, row); err != nil && len(problems) < 20 {
			problems = append(problems, fmt.Sprintf("line %d: %v", row[0].Line, err))
		}
	}
	if problems != nil {
		return Value{}, nil, invalidf("%s", strings.Join(problems, "; "))
	}
	if err := table.Validate(); err != nil {
		return Value{}, nil, err
	}
	return TableValue(table), sheet, nil
}

// addColumns adds a column for each non-empty header cell. Spaces and punctuation that are not
// allowed in a name become _, so "Weight (kg)" becomes Weight_kg.
func (t *Table) addColumns(header []Cell) error {
	for _, cell := range header {
		if cell.Text == "" {
			continue
		}
		name, typ, _ := strings.Cut(cell.Text, ":")
		words := strings.FieldsFunc(name, func(r rune) bool {
			return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("_.-", r)
		})
		c := Column{Name: strings.Join(words, "_"), Type: TypeString}
		if typ = strings.TrimSpace(typ); typ != "" {
			var err error
			if c.Type, err = ParseType(strings.ToLower(typ)); err != nil {
				return err
			}
		}
		t.Columns = append(t.Columns, c)
	}
	return t.Validate()
}

func (t *Table) addRow(sheet *Sheet, cells []Cell) error {
	if !sheet.Fit(cells) {
		return invalidf("the row has %d cells, and there are %d columns: put quotes around text that contains %q", len(cells), len(sheet.Header), sheet.Separator)
	}
	row := make([]Value, 0, len(t.Columns))
	for i, name := range sheet.Header {
		var v Value
		switch text := cells[i].Text; {
		case name.Text == "":
			continue
		case text != "":
			var err error
			if v, err = sheet.Value(t.Columns[len(row)].Type, i, text); err != nil {
				return invalidf("column %s: %w", t.Columns[len(row)].Name, err)
			}
		}
		row = append(row, v)
	}
	t.Rows = append(t.Rows, row)
	return nil
}
