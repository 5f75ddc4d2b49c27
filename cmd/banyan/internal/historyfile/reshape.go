package historyfile

import (
	"fmt"
	"slices"
	"strings"

	"banyan/model"
)

// unfoldDays turns a table with a row for each day, and a column for each time of day, into one with a row
// for each of its values.
func (r *reader) unfoldDays() {
	var clocks, others []int
	for i, c := range r.table.Header {
		if from, _, _ := cutInterval(c.Text); strings.Contains(from, ":") && onlyClock.MatchString(from) {
			clocks = append(clocks, i)
		} else {
			others = append(others, i)
		}
	}
	if len(clocks) < max(len(others), 2) {
		return
	}

	unfold := func(row []model.Cell, clock, value string) (cells []model.Cell) {
		for _, i := range others {
			cells = append(cells, row[i])
		}
		return append(cells, model.Cell{Text: clock, Line: row[0].Line}, model.Cell{Text: value, Line: row[0].Line})
	}
	var rows [][]model.Cell
	for _, row := range r.rows {
		for _, i := range clocks {
			rows = append(rows, unfold(row, r.table.Header[i].Text, row[i].Text))
		}
	}
	r.note(fmt.Sprintf("Each row is a day, with %d times of day as its columns.", len(clocks)))
	r.table.Header = unfold(r.table.Header, "time", "value")
	r.rows, r.unitRow, r.key = rows, nil, max(slices.Index(others, r.key), 0)
	r.unfolded = true
}

// joinHalfDays appends a column of AM and PM to the times of day on its left.
func (r *reader) joinHalfDays() {
	for i := 1; i < len(r.table.Header); i++ {
		isOther := func(row []model.Cell) bool {
			half := strings.ToLower(strings.ReplaceAll(row[i].Text, ".", ""))
			return half != "am" && half != "pm"
		}
		if len(r.rows) == 0 || slices.ContainsFunc(r.rows, isOther) {
			continue
		}
		r.note("AM and PM are from " + r.quotedName(i) + ".")
		for _, row := range r.rows {
			row[i-1].Text, row[i].Text = row[i-1].Text+" "+row[i].Text, ""
		}
	}
}
