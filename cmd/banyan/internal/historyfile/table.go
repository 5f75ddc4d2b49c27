package historyfile

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"banyan/internal/invalid"
	"banyan/internal/text/sheet"
	"banyan/model"
)

// sampledRows is how many rows show what a column holds.
const sampledRows = 200

var totalNames = strings.Fields(`total totals grandtotal sum summe gesamt somme totale totaal итого 合計 合计`)

// open splits the file, and finds its table as a person would: by the column in which times stand one
// below the other.
func (r *reader) open(source []byte) error {
	var wanted []string
	if _, err := strconv.Atoi(r.Column); err != nil && r.Column != "" {
		wanted = []string{r.Column}
	}
	text, err := sheet.Read(source, sheet.Options{Encoding: r.Encoding, Sheet: r.Sheet, Columns: wanted, Milliseconds: true, Units: true})
	if errors.Is(err, sheet.ErrEncoding) && !strings.Contains(text, "\x00") { // its digits are legible
		r.ask(sheet.WithFlag(err))
	} else if err != nil {
		return sheet.WithFlag(err)
	}
	r.isWorkbook = sheet.IsWorkbook(source)
	if r.table, err = model.SplitSheet(text, wanted); err != nil {
		return err
	}
	if r.table.Truncated {
		return invalid.Input("", "the file has more than two million cells: split it")
	}

	above, body := r.selectLines(r.table.Rows)
	if len(body) == 0 {
		return invalid.Input("", "the file has no samples")
	}
	r.readHeader(above, body)
	if err := r.readBody(body); err != nil {
		return err
	}
	r.unfoldDays()
	r.joinHalfDays()
	r.table.Rows = r.rows
	return nil
}

// selectLines divides the records into the rows of data that --lines selects, and what stands above their table.
func (r *reader) selectLines(records [][]model.Cell) (above, body [][]model.Cell) {
	from := 0
	if r.Lines.From > 0 {
		r.note(fmt.Sprintf("Only the lines %d to %d are read.", r.Lines.From, r.Lines.To))
		records = slices.DeleteFunc(records, func(row []model.Cell) bool { return row[0].Line > r.Lines.To })
		if from = slices.IndexFunc(records, func(row []model.Cell) bool { return row[0].Line >= r.Lines.From }); from < 0 {
			return nil, nil
		}
	}

	isData := r.findKeyColumn(records[from:min(len(records), from+sampledRows)])
	start := from + slices.IndexFunc(records[from:], isData)
	if start < from { // no time is legible, which the first row will show
		start = min(from+1, len(records))
	}
	if start+1 < len(records) && filled(records[start]) == 1 && isText(records[start+1]) { // a date as a title
		start += 1 + max(slices.IndexFunc(records[start+1:], isData), 0)
	}

	for start > from && r.hasIllegibleTime(records[:start]) {
		start--
	}

	top := start
	for top > 0 && top <= from && isData(records[top-1]) {
		top--
	}
	return records[:top], records[start:]
}

// hasIllegibleTime reports whether the last of the rows above a table is not its header, but data with a mistyped time.
func (r *reader) hasIllegibleTime(above [][]model.Cell) bool {
	row := above[len(above)-1]
	if r.key >= len(row) || !slices.ContainsFunc(textsOf(row), isNumber) {
		return false
	}
	isBelowHeader := len(above) > 1 && r.namesTimes(above[len(above)-2])
	beginsLikeDate := r.mayHaveTime(row) && !isNumber(row[r.key].Text)
	return beginsLikeDate || isBelowHeader && row[r.key].Text != ""
}

// namesTimes reports whether a row has a usual name above the column of times, and names beside it.
func (r *reader) namesTimes(row []model.Cell) bool {
	hasTimeName := r.key < len(row) && slices.Contains(timeNames, normalizeName(row[r.key].Text))
	return hasTimeName && filled(row) > 1 && isText(row)
}

// findKeyColumn finds the column with most times, and returns a test for a row of data. Numbers count as times
// only if nothing else does.
func (r *reader) findKeyColumn(sample [][]model.Cell) (isData func([]model.Cell) bool) {
	for _, is := range []func(string) bool{isTimeOrInterval, isStamp} {
		counts := map[int]int{}
		for _, row := range sample {
			for i := range row[:min(len(row), maxKeyColumn)] {
				if is(row[i].Text) && !isAccountLine(row) {
					counts[i]++
				}
			}
		}
		for i := range maxKeyColumn {
			if counts[i] > counts[r.key] {
				r.key = i
			}
		}
		if 2*counts[r.key] >= len(slices.DeleteFunc(slices.Clone(sample), isText)) && counts[r.key] > 0 {
			return func(row []model.Cell) bool { return r.key < len(row) && is(row[r.key].Text) && !isAccountLine(row) }
		}
	}
	return func([]model.Cell) bool { return false }
}

// maxKeyColumn bounds the search in a wide file.
const maxKeyColumn = 32

// isAccountLine reports whether a row is a name and a value, such as "Start date, 2026-01-01".
func isAccountLine(row []model.Cell) bool {
	return filled(row) <= 2 && row[0].Text != "" && isText(row[:1])
}

// isText reports whether a row has neither a number nor a time.
func isText(row []model.Cell) bool {
	return !slices.ContainsFunc(row, func(c model.Cell) bool { return isNumeric(c.Text) || isTimeOrInterval(c.Text) })
}

func filled(row []model.Cell) (n int) {
	for _, c := range row {
		if c.Text != "" {
			n++
		}
	}
	return n
}

func textsOf(row []model.Cell) (texts []string) {
	for _, c := range row {
		texts = append(texts, c.Text)
	}
	return texts
}

func distinctCells(row []model.Cell) int {
	return len(slices.Compact(slices.Sorted(slices.Values(textsOf(row)))))
}

// readHeader finds the row that names the columns among those above the table, and a row of units below it.
// A table without a header gets one without names.
func (r *reader) readHeader(above, body [][]model.Cell) {
	at := len(above) - 1
	isRemark := func(row []model.Cell) bool { return filled(row) == 1 && row[0].Text != "" }
	for at >= 0 && isRemark(above[at]) && len(body[0]) > 1 {
		at--
	}
	hasNamesAbove := at > 0 && filled(above[at-1]) > 1 && !isAccountLineAbove(above[at-1], above[at])
	if hasNamesAbove && isUnitRow(above[at], above[at-1], r.key) {
		r.unitRow = above[at]
		at--
	}

	// Loggers write rows of units and of formats below the names.
	for i := at - 1; i >= max(at-2, 0); i-- {
		isHeader := r.namesTimes(above[at]) && above[at][r.key].Text != "TS" // the unit of Campbell's timestamps
		if !isHeader && r.namesTimes(above[i]) && len(above[i]) == len(above[at]) {
			at, r.unitRow = i, above[i+1]
		}
	}

	// A header of several rows may end with what its columns have in common.
	for i := at - 1; i >= 0 && above[i][0].Text == "" && above[at][0].Text == ""; i-- {
		if distinctCells(above[i]) > distinctCells(above[at]) {
			at = i
		}
	}

	if at < 0 {
		r.note("The file has no header.")
		for range body[0] {
			r.table.Header = append(r.table.Header, model.Cell{Line: body[0][0].Line})
		}
		r.titles = above
		return
	}
	r.table.Header = above[at]
	r.titles = slices.Concat(above[:at], slices.DeleteFunc(slices.Clone(above[at+1:]), func(row []model.Cell) bool { return filled(row) > 1 || row[0].Text == "" }))
	if len(above) > 1 {
		r.note(fmt.Sprintf("Line %d names the columns, and the rows begin in line %d.", above[at][0].Line, body[0][0].Line))
	}
}

// isAccountLineAbove reports whether a row is a name and a value above a header, and not itself a header above units.
func isAccountLineAbove(row, below []model.Cell) bool {
	return isAccountLine(row) && !slices.Contains(timeNames, normalizeName(row[0].Text)) && slices.Contains(timeNames, normalizeName(below[0].Text))
}

// readBody takes the rows of data. It leaves out repeated headers and a footer, and refuses whatever else
// is not such a row.
func (r *reader) readBody(body [][]model.Cell) error {
	end := len(body)
	for end > 1 && r.isFooter(body[end-1], body[end-2]) {
		end--
	}
	if end < len(body) {
		r.titles = slices.Concat(body[end:], r.titles) // it may name a unit or a zone too
		r.note(fmt.Sprintf("From line %d on, the file has totals or remarks, which are left out.", body[end][0].Line))
	}

	header := r.table.Header
	names := textsOf(header)
	named := len(header)
	for named > 0 && header[named-1].Text == "" {
		named--
	}
	for i, row := range body[:end] {
		isOnlyTime := filled(row) == 1 && r.key < len(row) && row[r.key].Text != ""
		switch {
		case row[0].Text == names[0] && named > 0 && slices.Equal(textsOf(row[:min(len(row), named)]), names[:named]):
			r.note("Repeated headers are left out.")
			continue
		case i > 0 && !r.mayHaveTime(row) && isText(row):
			r.ask(invalidRow(row, "%.40q is not a row of the table above it. If another table follows, import one at a time, like --lines %d-%d",
				strings.Join(textsOf(row), " "), body[0][0].Line, body[i-1][0].Line))
			return nil
		case len(row) < named && !isOnlyTime, filled(row[min(len(row), len(header)):]) > 0:
			return invalid.Input("", "line %d has %d fields, the header %d", row[0].Line, len(row), len(header))
		}
		for len(row) < len(header) {
			row = append(row, model.Cell{Line: row[0].Line})
		}
		r.rows = append(r.rows, row)
	}
	return nil
}

// mayHaveTime is a quick test that spares most rows from being parsed twice.
func (r *reader) mayHaveTime(row []model.Cell) bool {
	return r.key < len(row) && row[r.key].Text != "" && unicode.IsDigit(rune(row[r.key].Text[0]))
}

// isFooter reports whether a last row is a remark, or has totals: with their label, or below an empty row and without a time.
func (r *reader) isFooter(row, above []model.Cell) bool {
	label := cmp.Or(textsOf(row)...)
	isApart := row[0].Record > above[0].Record+1 && r.key < len(row) && row[r.key].Text == ""
	isUnlabelled := isApart && !slices.ContainsFunc(textsOf(row), isTimeOrInterval)
	isRemark := isText(row) && !r.mayHaveTime(row)
	return slices.Contains(totalNames, normalizeName(label)) || isUnlabelled || isRemark
}
