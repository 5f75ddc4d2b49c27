package model

import (
	"fmt"
	"regexp"
	"slices"
)

// separators are in the order of how rare they are within a cell.
const separators = "\t;|,"

// reading is the start of a text as one separator splits it.
type reading struct {
	separator byte
	records   [][]Cell
	widths    map[int]int // of the records with several cells, by line
	first     int         // the first of those lines
}

func readingOf(text string, separator byte) reading {
	r := reading{separator: separator, widths: map[int]int{}}
	r.records, _, _ = splitRecords(text, separator, maxSheetCells) // the caller meets any error again
	for _, row := range slices.Backward(r.records) {
		if len(row) > 1 {
			r.first = row[0].Line
			r.widths[r.first] = len(row)
		}
	}
	return r
}

// hasHeaderAbove reports whether the record above a line has as many cells as that line.
func (r reading) hasHeaderAbove(line int) bool {
	at := slices.IndexFunc(r.records, func(row []Cell) bool { return row[0].Line == line })
	return at > 0 && r.widths[line] > 1 && len(r.records[at-1]) == r.widths[line]
}

// isRegular reports whether it splits the same lines as another reading, all into as many cells.
func (r reading) isRegular(other reading) bool {
	for line := range other.widths {
		if r.widths[line] == 0 || r.widths[line] != r.widths[other.first] {
			return false
		}
	}
	return true
}

// separatingComma matches a comma that is neither a decimal mark nor part of a sentence.
var separatingComma = regexp.MustCompile(`\D,\S|,[^\d\s]`)

// chooseSeparator returns the separator of the first lines of a text. Of those that split most lines, it
// is the one with the wanted columns, or else the rarest in cells, unless only another splits the header.
func chooseSeparator(sample string, wanted []string) (byte, error) {
	var all []reading
	most := 0
	for i := range len(separators) {
		r := readingOf(sample, separators[i])
		most = max(most, len(r.widths))
		all = append(all, r)
	}
	all = slices.DeleteFunc(all, func(r reading) bool { return 2*len(r.widths) <= most })
	lacksColumns := func(r reading) bool { return findRowWith(r.records, wanted) < 0 }
	if named := slices.DeleteFunc(slices.Clone(all), lacksColumns); len(named) > 0 {
		all = named
	}
	if len(all) == 0 {
		return ',', nil
	}

	best := all[0]
	for _, other := range all[1:] {
		isTextual := other.separator == ',' && !separatingComma.MatchString(sample)
		isPlausible := other.isRegular(best) && best.isRegular(other) && !isTextual
		switch {
		case other.hasHeaderAbove(best.first):
			best = other
		case isPlausible && best.separator != '\t':
			return 0, &SheetError{Line: best.first, Column: 1, Detail: fmt.Sprintf(
				"both %q and %q separate the cells: add a first line that names the right one, like sep=%c", best.separator, other.separator, best.separator)}
		}
	}
	return best.separator, nil
}
