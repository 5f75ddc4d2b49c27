package model

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// Sheet is a parsed CSV file, as saved by a spreadsheet or typed by hand. It is the only reader of
// device lists and lookup tables; internal/text/sheet converts workbooks and other encodings for it.
type Sheet struct {
	Separator byte
	Header    []Cell   // it ends with an empty cell only if a row has text in that column
	Rows      [][]Cell // without empty rows; see Fit for their length
	LeftOut   []Cell   // the first filled cell of each line that is neither Header nor in Rows; tell the user
	Truncated bool     // the text has more cells than maxSheetCells, and Rows is incomplete

	width int          // the number of cells in the line of the header
	marks map[int]byte // cached decimal mark of each column
}

// Cell is a field of a sheet and its position, counted from 1.
type Cell struct {
	Text         string
	Line, Column int // in the text
	Record       int // the row, as a spreadsheet counts it
}

// SheetError is a syntax error in a CSV file.
type SheetError struct {
	Line, Column int
	Detail       string
}

func (e *SheetError) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Detail) }

const (
	maxSheetCells = 2 << 20 // bounds memory, as a cell can be a single byte of input
	// The separator is chosen from so much of the start of a text.
	sampledLines, sampledBytes = 200, 256 << 10
)

var separatorLine = regexp.MustCompile(`^"?sep=([\t !#-~])"?$`)

// SplitSheet reads CSV separated by commas, semicolons, tabs or bars, with any line ends, into Rows. It
// skips a byte order mark, Excel's sep= line and empty rows, and trims spaces outside quotes. wanted are
// columns that some row is expected to name; they help to find the separator.
func SplitSheet(text string, wanted []string) (s *Sheet, err error) {
	s = &Sheet{}
	text = lineEnds.Replace(strings.TrimPrefix(text, "\uFEFF"))
	first, _, _ := strings.Cut(text, "\n")
	if named := separatorLine.FindStringSubmatch(first); named != nil {
		s.Separator, text = named[1][0], text[len(first):]
	} else if s.Separator, err = chooseSeparator(firstLines(text), wanted); err != nil {
		return s, err
	}
	s.Rows, s.Truncated, err = splitRecords(text, s.Separator, maxSheetCells)
	return s, err
}

func firstLines(text string) string {
	text = text[:min(len(text), sampledBytes)]
	if lines := strings.SplitAfterN(text, "\n", sampledLines+1); len(lines) > sampledLines {
		return strings.TrimSuffix(text, lines[sampledLines])
	}
	return text
}

// ParseSheet is SplitSheet for a table with a header, which can have a second row. It moves titles, repeated
// headers and a footer to LeftOut, and reverses EscapeFormula. A text without rows gives a sheet without a header.
func ParseSheet(text string, wanted []string) (*Sheet, error) {
	s, err := SplitSheet(text, wanted)
	records := s.Rows
	if err != nil || len(records) == 0 {
		return &Sheet{Separator: s.Separator}, err
	}
	for _, row := range records {
		for i := range row {
			row[i].Text = unescapeFormula(row[i].Text)
		}
	}

	at := findHeader(records, wanted)
	header, rows := records[at], records[at+1:]
	headerRows := records[at : at+1]
	s.leaveOut(records[:at]...)
	if len(rows) > 1 {
		if joined := joinHeader(header, rows[0], rows[1], wanted); joined != nil {
			s.leaveOut(rows[0])
			header, headerRows, rows = joined, records[at:at+2], rows[1:]
		}
	}
	rows = slices.DeleteFunc(rows, func(row []Cell) bool {
		isRepeated := countFilled(header) > 1 && slices.ContainsFunc(headerRows, func(h []Cell) bool {
			return slices.EqualFunc(row[:filledWidth(row)], h[:filledWidth(h)], func(a, b Cell) bool { return a.Text == b.Text })
		})
		if isRepeated {
			s.leaveOut(row)
		}
		return isRepeated
	})

	end, err := findFooter(header, rows)
	if err != nil {
		return &Sheet{Separator: s.Separator}, err
	}
	s.leaveOut(rows[end:]...)
	s.setTable(header, rows[:end])
	return s, nil
}

func (s *Sheet) leaveOut(rows ...[]Cell) {
	for _, row := range rows {
		s.LeftOut = append(s.LeftOut, firstFilled(row))
	}
}

// setTable keeps the unnamed columns at the end of the header if a row has a remark in them.
func (s *Sheet) setTable(header []Cell, rows [][]Cell) {
	s.Header, s.Rows, s.width = header[:filledWidth(header)], rows, len(header)
	for _, row := range rows {
		if len(row) == s.width {
			s.Header = header[:max(len(s.Header), filledWidth(row))]
		}
	}
}

// Fit reports whether a row has a cell for each column of the header, and no text beyond them. A row
// that does not fit has probably lost or gained a separator, which moves values into other columns.
func (s *Sheet) Fit(row []Cell) bool {
	return len(row) >= len(s.Header) && (len(row) == s.width || filledWidth(row) <= filledWidth(s.Header))
}

// Find returns the columns with a name: those that have it exactly or, if there are none, those that
// differ in case, spaces and punctuation only. So serial_number finds "Serial number".
func (s *Sheet) Find(name string) []int { return findColumns(s.Header, name) }

func findColumns(header []Cell, name string) (found []int) {
	fold := func(text string) string {
		return strings.Map(func(r rune) rune {
			if unicode.IsLetter(r) || unicode.IsDigit(r) {
				return unicode.ToLower(r)
			}
			return -1
		}, text)
	}
	for _, form := range []func(string) string{strings.TrimSpace, fold} {
		wanted := form(name)
		for i, c := range header {
			if wanted != "" && form(c.Text) == wanted {
				found = append(found, i)
			}
		}
		if len(found) > 0 {
			break
		}
	}
	return found
}
