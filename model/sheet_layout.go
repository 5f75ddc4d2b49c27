package model

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
)

// maxNoteRows is how many rows can stand above the header, and how many below the table.
const maxNoteRows = 20

// findHeader returns the index of the header among some records: the first that is no title, unless only
// another has the wanted columns.
func findHeader(records [][]Cell, wanted []string) (at int) {
	top := records[:min(len(records), maxNoteRows+1)]
	for at < len(top)-1 && isTitle(top[at], top[at+1:]) {
		at++
	}
	at += countAccountLines(records[at:min(len(records), len(top)+1)])
	switch named := findRowWith(top, wanted); {
	case namesAll(top[at], wanted):
		return at
	case named >= 0:
		return named
	case !slices.ContainsFunc(top[at], hasLetter):
		return 0 // a row without letters is data, so the first row was the header
	}
	return at
}

// findRowWith returns the index of the first record that names all of some columns, or -1.
func findRowWith(records [][]Cell, columns []string) int {
	return slices.IndexFunc(records, func(row []Cell) bool { return namesAll(row, columns) })
}

func namesAll(row []Cell, columns []string) bool {
	return len(columns) > 0 && !slices.ContainsFunc(columns, func(name string) bool { return findColumns(row, name) == nil })
}

// isTitle reports whether a row is a heading, a comment or a note above a wider table.
func isTitle(row []Cell, below [][]Cell) bool {
	n, first := countFilled(row), row[0].Text
	if n == 1 {
		return slices.ContainsFunc(below, func(other []Cell) bool { return countFilled(other) > 1 })
	}
	isNote := strings.HasPrefix(first, "# ") || strings.HasSuffix(first, ":")
	return isNote || isApart(row, below[0]) && countFilled(below[0]) > n
}

// countAccountLines counts the first rows if they have a name and a value, like "Customer,Ann", and a wider
// table follows. An empty row above its header, or a number below it, tells it from a row with a remark.
func countAccountLines(rows [][]Cell) int {
	at := slices.IndexFunc(rows, func(row []Cell) bool { return countFilled(row) > 2 })
	if at <= 0 || at == len(rows)-1 {
		return 0
	}
	header, next := rows[at], rows[at+1]
	hasOnlyNames := !slices.ContainsFunc(header, func(c Cell) bool { return c.Text != "" && !hasLetter(c) })
	standsOut := isApart(rows[at-1], header) || countAboveNumbers(header, next) > 0
	if hasOnlyNames && standsOut && countFilled(next) > 2 {
		return at
	}
	return 0
}

// joinHeader returns the names of the columns if lower continues the header upper, and else nil. It has
// either units, or the names of columns that upper groups. next is the row below it.
func joinHeader(upper, lower, next []Cell, wanted []string) []Cell {
	aboveNumbers := countAboveNumbers(lower, next)
	if aboveNumbers == 0 || len(lower) > len(upper) {
		return nil
	}
	isBracketed := !slices.ContainsFunc(lower, func(c Cell) bool { return c.Text != "" && !strings.ContainsAny(c.Text[:1], "([") })
	isShort := !slices.ContainsFunc(lower, func(c Cell) bool { return len(c.Text) > len("kvarh") })
	lacksKey := lower[0].Text == "" && next[0].Text != ""
	hasUnits := aboveNumbers == countFilled(lower) && (isBracketed || isShort && lacksKey)

	uses := map[string]int{}
	for _, c := range lower {
		uses[c.Text]++
	}
	joined, group, hasGroups := slices.Clone(upper), "", false
	for i, c := range lower {
		group = cmp.Or(upper[i].Text, group)
		switch {
		case c.Text == "":
			continue
		case !hasUnits && !hasLetter(c):
			return nil
		case upper[i].Text == "" && group != "":
			hasGroups = hasGroups || textAt(next, i) != ""
		}
		joined[i] = c
	}
	for i, c := range lower {
		group = cmp.Or(upper[i].Text, group)
		if c.Text != "" && (hasUnits && !hasGroups || uses[c.Text] > 1) {
			joined[i].Text = strings.TrimSpace(group + " " + c.Text)
		}
		joined[i].Line, joined[i].Column, joined[i].Record = upper[i].Line, upper[i].Column, upper[i].Record
	}

	switch losesColumns := namesAll(upper, wanted) && !namesAll(joined, wanted); {
	case hasUnits && losesColumns:
		return upper
	case hasUnits, hasGroups && !losesColumns:
		return joined
	}
	return nil
}

// findFooter returns the index of the first of the totals and remarks below a table, or len(rows). Each of
// them leaves a column empty that every row of the table fills.
func findFooter(header []Cell, rows [][]Cell) (int, error) {
	start := len(rows)
	for start > max(1, len(rows)-maxNoteRows) {
		if n := countFilled(rows[start-1]); !isTotal(rows[start-1]) && (n > 2 || n >= countFilled(header)) {
			break
		}
		start--
	}
	if start == len(rows) {
		return start, nil
	}
	filled, words := make([]int, len(header)), 0 // words is the most that a row starts with
	for _, row := range rows[:start] {
		words = max(words, len(strings.Fields(firstFilled(row).Text)))
		for i, c := range row[:min(len(row), len(header))] {
			if c.Text != "" {
				filled[i]++
			}
		}
	}

	end := len(rows)
	for ; end > start; end-- {
		row, first := rows[end-1], firstFilled(rows[end-1])
		hasGap := false
		for i, n := range filled {
			hasGap = hasGap || n == start && textAt(row, i) == ""
		}
		apart, alone := isApart(rows[end-2], row), countFilled(row) == 1
		isMarked := strings.HasPrefix(first.Text, "# ") || strings.HasPrefix(first.Text, "* ") || strings.Contains(first.Text+" ", ": ")
		isSentence := len(strings.Fields(first.Text)) > 2*words && (alone || apart || end < len(rows))
		isHeading := apart && alone && end < len(rows)
		isFooter := isTotal(row) || isMarked || isSentence || isHeading
		isUnclear := isTotal(row) || hasGap && alone && strings.Contains(first.Text, " ")
		switch {
		case hasGap && isFooter:
		case apart && isUnclear:
			return 0, &SheetError{Line: first.Line, Column: first.Column, Detail: quoted(first.Text) +
				" can be a row or a footer: remove the empty line above it if it is a row, and else remove it"}
		default:
			return end, nil
		}
	}
	return end, nil
}

var totalLabels = []string{"total", "totals", "grand total", "sum", "summe", "gesamt", "ergebnis"}

func isTotal(row []Cell) bool {
	return slices.Contains(totalLabels, strings.ToLower(strings.TrimSuffix(firstFilled(row).Text, ":")))
}

// isApart reports whether there is an empty row between two rows.
func isApart(upper, lower []Cell) bool { return lower[0].Record > upper[0].Record+1 }

// countAboveNumbers counts the cells of a row that have text without digits, above a cell that starts
// like a number, a date or an IP address.
func countAboveNumbers(row, next []Cell) (n int) {
	for i, c := range row {
		isName := c.Text != "" && !strings.ContainsFunc(c.Text, unicode.IsDigit)
		if isName && strings.IndexFunc(strings.TrimLeft(textAt(next, i), "+-"), unicode.IsDigit) == 0 {
			n++
		}
	}
	return n
}

func hasLetter(c Cell) bool { return strings.ContainsFunc(c.Text, unicode.IsLetter) }

func textAt(row []Cell, column int) string {
	if column >= len(row) {
		return ""
	}
	return row[column].Text
}

func firstFilled(row []Cell) Cell {
	return row[slices.IndexFunc(row, func(c Cell) bool { return c.Text != "" })]
}

func countFilled(row []Cell) (n int) {
	for _, c := range row {
		if c.Text != "" {
			n++
		}
	}
	return n
}

// filledWidth is the length of a row without the empty cells at its end.
func filledWidth(row []Cell) int {
	n := len(row)
	for n > 0 && row[n-1].Text == "" {
		n--
	}
	return n
}
