// Package registerlist converts a vendor's list of Modbus registers, as CSV or a workbook, into a
// device profile. It guesses nothing that would change a value: what the list leaves open is a
// Question for its caller. It does not contact devices or nodes.
package registerlist

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"banyan/devices/profiles"
	"banyan/internal/text/sheet"
	"banyan/model"
)

// MaxBytes is the maximum size of a list.
const MaxBytes = 8 << 20

// Question is something that the list does not specify and the user must decide.
type Question struct {
	Flag    string // the flag that answers it, up to its value: "--numbering " or "--column name="
	Text    string
	Choices []Choice
}

// Choice is one answer to a Question.
type Choice struct{ Value, Meaning string }

// Match returns the Value of the choice that equals a typed answer, or else of the only choice that
// begins with it. Otherwise it returns "".
func (q *Question) Match(typed string) string {
	typed = strings.ToLower(strings.TrimSpace(typed))
	var begun []string
	for _, choice := range q.Choices {
		if value := strings.ToLower(choice.Value); value == typed {
			return choice.Value
		} else if typed != "" && strings.HasPrefix(value, typed) {
			begun = append(begun, choice.Value)
		}
	}
	if len(begun) != 1 {
		return ""
	}
	return begun[0]
}

// Options are the answers that are known beforehand. Empty ones are asked for if they matter.
type Options struct {
	sheet.Options
	Numbering   string            // 0, 1 or reference
	WordOrder   string            // high-first, low-first, or an order of the driver
	Area        string            // for rows that name no area
	Scale       string            // multiply, divide or exponent
	Type        string            // for rows that name no type, or a type without a width
	Columns     map[string]string // the header or number of each role's column, or "none"
	Registers   string            // ranges of the list's numbers to convert, like 800-899,2600; empty for all
	SkipInvalid bool              // leave out the rows that would be Problems
	Writable    bool              // keep the write access that the list states

	// Ask returns the Value of a choice. If it returns "", the conversion continues only to find
	// further questions, and the caller must discard the result.
	Ask func(Question) (string, error)
}

// Note reports a row that was not converted, or something that the user should check.
type Note struct {
	Line   int
	Text   string
	reason string // set in the last row that is named for a reason
}

// Result is a converted list.
type Result struct {
	Profile string // YAML; empty if no row was converted
	Points  int
	Notes   []Note
	Report  string // which columns are used for what, and which columns and lines are not
	// Problems are the rows with a cell that does not fit its column. If there is one, Profile is empty.
	Problems []Note
}

// converter holds one conversion.
type converter struct {
	Options
	table            *model.Sheet
	workbook         bool
	columns          map[string]int // by role
	hex              bool           // addresses are hexadecimal even without 0x
	hasWholeAddress  bool           // some address has no separator, so 3,000 is not 3 with decimals
	sizePerRegister  int            // the size column's value for one register: 1, 2 (bytes) or 16 (bits); 0 if unknown
	charsPerRegister int            // the same for the length in a type like String[8]
	hasBits          bool           // some address has a bit suffix other than 0, so 100.0 means bit 0
	scales           []float64      // of all rows, also those that are not selected
	notes, problems  []Note
	omitted          map[string]int // how many rows are left out or refused for each reason
	askErr           error          // the first error that Ask returned
}

// Parse converts a list. An error about a position is a *model.SheetError.
func Parse(source []byte, title string, o Options) (*Result, error) {
	if len(source) > MaxBytes {
		return nil, fmt.Errorf("it has more than %d bytes", MaxBytes)
	}
	c := &converter{Options: o, workbook: sheet.IsWorkbook(source), omitted: map[string]int{}}
	if err := cmp.Or(c.checkOptions(), c.readTable(source)); err != nil {
		return nil, err
	}
	if err := c.assignColumns(); err != nil {
		return nil, err
	}
	c.detectConventions()
	selected, err := c.selection()
	if err != nil {
		return nil, err
	}
	points := c.locate(c.readPoints(selected))
	if rest := points[min(len(points), profiles.MaxPoints):]; len(rest) > 0 {
		c.note(rest[0].line, "%.60q and the %d points after it are left out: a profile has at most %d; select those that you need with --registers",
			rest[0].title, len(rest)-1, profiles.MaxPoints)
		points = points[:profiles.MaxPoints]
	}
	c.completePoints(points)
	if c.askErr != nil {
		return nil, c.askErr
	}
	slices.SortStableFunc(c.notes, func(a, b Note) int { return a.Line - b.Line })
	if c.problems != nil {
		points = nil
	}
	return &Result{Profile: write(title, points), Points: len(points), Notes: c.withCounts(c.notes), Problems: c.withCounts(c.problems), Report: c.report()}, nil
}

func (c *converter) checkOptions() error {
	for _, o := range []struct{ flag, value, allowed string }{
		{"numbering", c.Numbering, "0, 1, reference"},
		{"word-order", c.WordOrder, "high-first, low-first, abcd, cdab, badc, dcba"},
		{"area", c.Area, "holding, input, coil, discrete"},
		{"scale", c.Scale, "multiply, divide, exponent"},
		{"type", c.Type, "uint16, int16, uint32, int32, uint64, int64, float32, float64"},
	} {
		if o.value != "" && !slices.Contains(strings.Split(o.allowed, ", "), o.value) {
			return fmt.Errorf("--%s is one of %s, not %.40q", o.flag, o.allowed, o.value)
		}
	}
	return nil
}

// selection returns a function that reports whether Options.Registers includes a register number.
func (c *converter) selection() (func(number int) bool, error) {
	var ranges [][2]int
	for part := range strings.FieldsFuncSeq(c.Registers, func(r rune) bool { return r == ',' || r == ' ' }) {
		from, to, _ := strings.Cut(part, "-")
		first, err1 := c.parseAddress(from)
		last, err2 := c.parseAddress(cmp.Or(to, from))
		if err1 != nil || err2 != nil || last < first {
			return nil, fmt.Errorf("--registers takes ranges like 800-899,2600, not %.40q", part)
		}
		ranges = append(ranges, [2]int{first, last})
	}
	return func(number int) bool {
		return ranges == nil || slices.ContainsFunc(ranges, func(r [2]int) bool { return number >= r[0] && number <= r[1] })
	}, nil
}

// answer returns the value of an option, and asks for it once if it is empty. Without an answer it
// takes the first choice.
func (c *converter) answer(option *string, q Question) string {
	if *option == "" && c.askErr == nil {
		*option, c.askErr = c.Ask(q)
	}
	*option = cmp.Or(*option, q.Choices[0].Value)
	return *option
}

func (c *converter) note(line int, format string, args ...any) {
	c.notes = append(c.notes, Note{Line: line, Text: fmt.Sprintf(format, args...)})
}

// misfit is the error for a cell that does not fit its column. It suggests that the list is misread, so it
// stops the conversion. Other errors are about rows that are understood, and cannot be converted.
type misfit struct{ error }

func misfitf(format string, args ...any) error { return misfit{fmt.Errorf(format, args...)} }

// maxNamedRows is how many rows are named for one reason. The others are counted.
const maxNamedRows = 5

// leaveOut records why a row gives no point.
func (c *converter) leaveOut(line int, title string, err error) {
	to, format := &c.notes, "%.60q is left out: %v"
	if _, is := errors.AsType[misfit](err); is && !c.SkipInvalid {
		to, format = &c.problems, "%.60q: %v"
	}
	note := Note{Line: line, Text: fmt.Sprintf(format, title, err)}
	if c.omitted[err.Error()]++; c.omitted[err.Error()] == maxNamedRows {
		note.reason = err.Error()
	}
	if c.omitted[err.Error()] <= maxNamedRows {
		*to = append(*to, note)
	}
}

// withCounts adds the number of rows that leaveOut did not name.
func (c *converter) withCounts(notes []Note) []Note {
	for i, note := range notes {
		if more := c.omitted[note.reason] - maxNamedRows; more > 0 {
			notes[i].Text += fmt.Sprintf(" (also %d more rows)", more)
		}
	}
	return notes
}

// line returns the position of a row as the user sees it: its row in a workbook, or its line in CSV.
func (c *converter) line(row []model.Cell) int {
	if c.workbook {
		return row[0].Record
	}
	return row[0].Line
}
