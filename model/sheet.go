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
	Header    []Cell   // without empty cells at its end
	Rows      [][]Cell // without empty rows; see Fit for their length
	Truncated bool     // the text has more cells than maxSheetCells, and Rows is incomplete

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
	maxTitleRows  = 20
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

// ParseSheet is SplitSheet for a table with a header. It also skips titles above the header, and repeated
// headers. A text without rows gives a sheet without a header.
func ParseSheet(text string, wanted []string) (*Sheet, error) {
	s, err := SplitSheet(text, wanted)
	records := s.Rows
	if err != nil || len(records) == 0 {
		return &Sheet{Separator: s.Separator}, err
	}
	header := findHeader(records, wanted)
	s.Header = records[header][:filledWidth(records[header])]
	s.Rows = slices.DeleteFunc(records[header+1:], func(row []Cell) bool {
		return len(s.Header) > 1 && slices.EqualFunc(row[:filledWidth(row)], s.Header, func(a, b Cell) bool { return a.Text == b.Text })
	})
	return s, nil
}

// Fit reports whether a row has a cell for each column of the header, and no text beyond them. A row
// that does not fit has probably lost or gained a separator, which moves values into other columns.
func (s *Sheet) Fit(row []Cell) bool {
	return len(row) >= len(s.Header) && filledWidth(row) <= len(s.Header)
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

// filledWidth is the length of a row without the empty cells at its end.
func filledWidth(row []Cell) int {
	n := len(row)
	for n > 0 && row[n-1].Text == "" {
		n--
	}
	return n
}

// findHeader returns the index of the header among some records: the first that is no title, unless only
// another has the wanted columns.
func findHeader(records [][]Cell, wanted []string) (at int) {
	top := records[:min(len(records), maxTitleRows+1)]
	for at < len(top)-1 && isTitle(top[at], top[at+1:]) {
		at++
	}
	switch named := findRowWith(top, wanted); {
	case findRowWith(top[at:at+1], wanted) == 0:
		return at
	case named >= 0:
		return named
	case !slices.ContainsFunc(top[at], func(c Cell) bool { return strings.ContainsFunc(c.Text, unicode.IsLetter) }):
		return 0 // a row without letters is data, so the first row was the header
	}
	return at
}

// findRowWith returns the index of the first record that names all of some columns, or -1.
func findRowWith(records [][]Cell, columns []string) int {
	return slices.IndexFunc(records, func(row []Cell) bool {
		return len(columns) > 0 && !slices.ContainsFunc(columns, func(name string) bool { return findColumns(row, name) == nil })
	})
}

// isTitle reports whether a row is a heading, a comment or a note above a wider table.
func isTitle(row []Cell, below [][]Cell) bool {
	filled := func(row []Cell) (n int) {
		for _, c := range row {
			if c.Text != "" {
				n++
			}
		}
		return n
	}
	n, first := filled(row), row[0].Text
	if n == 1 {
		return slices.ContainsFunc(below, func(other []Cell) bool { return filled(other) > 1 })
	}
	apart := below[0][0].Record > row[0].Record+1
	isNote := strings.HasPrefix(first, "# ") || strings.HasSuffix(first, ":")
	return isNote || apart && filled(below[0]) > n
}
