package model

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// lineEnds converts all line ends to \n. Python's csv module writes \r\r\n on Windows by mistake.
var lineEnds = strings.NewReplacer("\r\r\n", "\n", "\r\n", "\n", "\r", "\n")

// splitRecords returns the records that are not empty, until they have more than limit cells. The lines
// of text end with \n. After a cell that seems to hold rows, it reads on, and returns the error with the records.
func splitRecords(text string, separator byte, limit int) (records [][]Cell, truncated bool, err error) {
	r := newCSVReader(text, separator)
	at := cursor{text: text, line: 1}
	folded := 0 // line ends within cells, which begin no record
	var swallowed error
	for {
		start := r.InputOffset()
		fields, err := r.Read()
		var row []Cell
		var malformed *csv.ParseError
		switch {
		case errors.Is(err, io.EOF):
			return records, false, swallowed
		case len(fields) > limit:
			return records, true, swallowed
		case errors.As(err, &malformed):
			if row, err = readLeniently(text[start:r.InputOffset()], separator, malformed); err != nil {
				return records, false, err
			}
		default:
			row = at.cells(r, fields)
		}

		record := row[0].Line - folded
		for i := range row {
			row[i].Record = record
			folded += strings.Count(row[i].Text, "\n")
		}
		if swallowed == nil && len(records) > 0 {
			swallowed = checkSwallowedRows(text[start:r.InputOffset()], row, separator, len(records[len(records)-1]))
		}
		if filledWidth(row) > 0 {
			records = append(records, row)
			limit -= len(row)
		}
	}
}

// checkSwallowedRows refuses a cell whose lines would each be a row of width cells without its quotes: two stray
// quotes have probably joined them. It accepts a record with quotes around every cell, as programs write it.
func checkSwallowedRows(record string, row []Cell, separator byte, width int) error {
	mark := string(separator)
	i := slices.IndexFunc(row, func(c Cell) bool { return strings.Contains(c.Text, "\n") })
	hasTwoRows := i >= 0 && strings.Count(record, mark) >= 2*(width-1)
	if !hasTwoRows || strings.Count(record, `"`+mark+`"`) >= len(row)-1 {
		return nil
	}

	c := row[i]
	lines := strings.Split(strings.Repeat(mark, i)+c.Text+strings.Repeat(mark, len(row)-1-i), "\n")
	filled := slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return line == "" })
	if len(filled) > 1 && !slices.ContainsFunc(filled, func(line string) bool { return strings.Count(line, mark) != width-1 }) {
		return &SheetError{Line: c.Line, Column: c.Column, Detail: fmt.Sprintf("the quote that opens this cell is closed only on line %d, "+
			"and joins lines that look like rows: remove it, or put every cell of the row in quotes if it is right", c.Line+len(lines)-1)}
	}
	return nil
}

func newCSVReader(text string, separator byte) *csv.Reader {
	r := csv.NewReader(strings.NewReader(text))
	r.Comma = rune(separator)
	r.FieldsPerRecord = -1
	r.ReuseRecord = true
	r.TrimLeadingSpace = separator != '\t' // it would drop empty cells
	return r
}

// cursor finds the start of a line. It only moves forward.
type cursor struct {
	text        string
	line, start int
}

// cells returns the fields that a reader has just read, without the padding of those that have no quotes.
func (c *cursor) cells(r *csv.Reader, fields []string) []Cell {
	row := make([]Cell, len(fields))
	for i, field := range fields {
		line, column := r.FieldPos(i)
		for ; c.line < line; c.line++ {
			c.start += strings.IndexByte(c.text[c.start:], '\n') + 1
		}
		if !strings.HasPrefix(c.text[min(c.start+column-1, len(c.text)):], `"`) {
			field = strings.TrimFunc(field, isPadding)
		}
		row[i] = Cell{Text: field, Line: line, Column: column}
	}
	return row
}

// isPadding reports whether r is white space, NUL, a zero-width space or a byte order mark.
func isPadding(r rune) bool {
	invisible := r == 0 || r == '\u200b' || r == '\uFEFF'
	return unicode.IsSpace(r) || invisible
}

var spaceAroundQuote = regexp.MustCompile(`"[ \x{a0}]+([,;|\t\n]|$)|(\t) +"`)

// readLeniently reads a record that has a quote within a cell, like 19" rack, or spaces beside its
// quotes. It gets that record alone, since lazy quotes would let an unclosed one swallow the file.
func readLeniently(record string, separator byte, malformed *csv.ParseError) ([]Cell, error) {
	record = spaceAroundQuote.ReplaceAllString(strings.Trim(record, "\n"), `$2"$1`) + "\n"
	before, strictErr := newCSVReader(record, separator).Read()
	r := newCSVReader(record, separator)
	r.LazyQuotes = true
	fields, _ := r.Read() // it takes any record
	row := (&cursor{text: record, line: 1}).cells(r, fields)
	for i := range row {
		row[i].Line += malformed.StartLine - 1
	}

	bad := len(row) - 1
	if errors.Is(strictErr, csv.ErrQuote) {
		bad = min(len(before), bad)
	} else if !strings.HasSuffix(fields[bad], "\n") {
		return row, nil
	}
	return nil, &SheetError{Line: row[bad].Line, Column: row[bad].Column, Detail: "the quote that opens this cell is not closed"}
}
