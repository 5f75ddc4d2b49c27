package model

import (
	"fmt"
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
	sampledCells  = 4096    // cells examined to detect the separator and the header
	maxTitleRows  = 20
)

// ParseSheet reads CSV separated by commas, semicolons, tabs or bars, with any line ends. It skips a
// byte order mark, Excel's sep= line, titles above the header, repeated headers and empty rows, and
// trims spaces outside quotes. wanted are columns that the header is expected to have; they help to
// find it. A text without rows gives a sheet without a header.
func ParseSheet(text string, wanted []string) (*Sheet, error) {
	text = strings.TrimPrefix(text, "\uFEFF")
	separators := ",;\t|"
	first := text[:max(strings.IndexAny(text, "\r\n"), 0)]
	if named, is := strings.CutPrefix(strings.Trim(first, `"`), "sep="); is && len(named) == 1 {
		separators, text = named, text[len(first):]
	}
	// Choose the separator under which the first cells look most like a table.
	s, best, header := &Sheet{}, 0, 0
	for i := range len(separators) {
		sample, _, _ := splitRecords(text, separators[i], sampledCells) // an error is reported below
		at, score := findHeader(sample, wanted)
		if i == 0 || score > best {
			s.Separator = separators[i]
			best = score
			header = at
		}
	}
	records, truncated, err := splitRecords(text, s.Separator, maxSheetCells)
	if err != nil || len(records) == 0 {
		return s, err
	}
	s.Header = records[header][:filledWidth(records[header])]
	s.Truncated = truncated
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

// findHeader returns the index of the header row, and a score for how much the records look like a
// table. Having the wanted columns counts most, then having several columns, then rows that fit.
func findHeader(records [][]Cell, wanted []string) (at, score int) {
	if len(records) == 0 {
		return 0, 0
	}
	top := records[:min(len(records), maxTitleRows+1)]
	for at < len(top)-1 && isTitle(top[at], top[at+1:]) {
		at++
	}
	has := func(row []Cell) bool {
		return len(wanted) > 0 && !slices.ContainsFunc(wanted, func(name string) bool { return findColumns(row, name) == nil })
	}
	switch i := slices.IndexFunc(top, has); {
	case has(top[at]):
		score = 4 * sampledCells
	case i >= 0:
		at, score = i, 4*sampledCells
	case at > 0 && !slices.ContainsFunc(top[at], func(c Cell) bool { return strings.ContainsFunc(c.Text, unicode.IsLetter) }):
		at = 0 // a row without letters is data, so the first row was the header
	}
	width := filledWidth(records[at])
	if width < 2 {
		return at, score
	}
	score += sampledCells
	for _, row := range records[at:min(len(records), at+50)] {
		score--
		if len(row) >= width && filledWidth(row) <= width {
			score += 2
		}
	}
	return at, score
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
