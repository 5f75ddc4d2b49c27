package historyfile

import (
	"fmt"
	"slices"
	"strings"

	"banyan/internal/invalid"
	"banyan/model"
)

var tagNames = strings.Fields(`tag tagname tagid tagindex tagpath name point pointname pointid item itemid itemname nodeid variable varname signal sensor
	sensorid entityid metric channel series parameter measurement field path device deviceid meter meterid datapoint datenpunkt messstelle zähler kanal direction richtung richting`)

// isWide reports whether the file has one column per variable. In such a file the value column is
// named after its variable, instead of having a generic name such as "value".
func (r *reader) isWide() bool {
	return !r.isNamed(r.value, valueNames) && !slices.Contains(r.stateOfEntity(), r.value)
}

// recurs reports whether a column has no empty cell, and at most half as many distinct texts as rows.
func (r *reader) recurs(column int) bool {
	texts, _ := r.distinct(column)
	return len(texts) <= len(r.rows)/2 && !slices.Contains(texts, "")
}

// isNamedAsTag reports whether a column's name says that it has the variable of each row.
func (r *reader) isNamedAsTag(column int) bool {
	mayBeValues := r.isWide() && isNumber(r.firstFilledCell(column)) && !r.recurs(column)
	return r.isNamed(column, tagNames) && !mayBeValues
}

// mayBeTag reports whether a column repeats a few names beside a column of values with a generic name.
func (r *reader) mayBeTag(column int) bool {
	first := r.firstFilledCell(column)
	mayIdentify := !isNumber(first) || strings.HasSuffix(normalizeName(r.table.Header[column].Text), "id")
	if r.isWide() || !mayIdentify {
		return false
	}
	return r.mayHaveValues(column) && !r.isStatus(column) && r.recurs(column)
}

// repeats counts the rows that have the time of an earlier one, and its text in a column, which may be -1.
func (r *reader) repeats(column int) (count int) {
	seen := map[[2]string]bool{}
	for _, row := range r.rows {
		key := [2]string{r.timeText(row)}
		if column >= 0 {
			key[1] = row[column].Text
		}
		if seen[key] {
			count++
		}
		seen[key] = true
	}
	return count
}

// explainsRepeats returns the column that best tells apart the rows with one time, if many have, or else nil.
func (r *reader) explainsRepeats() (best []int) {
	const fewTexts = 50
	least := r.repeats(-1)
	if 10*least <= len(r.rows) {
		return nil
	}
	least = least/2 + 1
	for _, i := range r.unassignedColumns(func(i int) bool { return !r.holdsReadings(i) || r.isNamed(i, tagNames) }) {
		if texts, _ := r.distinct(i); len(texts) <= fewTexts && r.repeats(i) < least {
			best, least = []int{i}, r.repeats(i)
		}
	}
	return best
}

// selectTag keeps the rows of one variable of a long file, which has a row for each variable and time.
func (r *reader) selectTag() error {
	if r.TagColumn == None {
		return nil
	}
	given := r.tag >= 0
	candidates := []int{r.tag}
	if !given {
		candidates = slices.Concat(r.explainsRepeats(), r.unassignedColumns(r.isNamedAsTag), r.unassignedColumns(r.mayBeTag))
	}

	if r.Tag != "" {
		if err := r.keepTag(candidates, given); err != nil {
			return err
		}
		for _, i := range r.unassignedColumns(r.isNamedAsTag) {
			if texts, second := r.distinct(i); len(texts) > 1 && !given {
				return invalidRow(second, "the rows of %q differ in the column %s too (%s): split the file, or give --tag-column %q to ignore that", r.Tag, r.quotedName(i), quoteFirstFew(texts), r.argument(r.tag))
			}
		}
		return nil
	}

	for _, i := range candidates {
		if texts, second := r.distinct(i); len(texts) > 1 {
			r.ask(invalidRow(second, "the column %s names several variables (%s): choose one with --tag, or give --tag-column none if all rows are of one", r.quotedName(i), quoteFirstFew(texts)))
			r.Tag = texts[0]
			return r.keepTag([]int{i}, true)
		}
	}
	return nil
}

// keepTag keeps the rows that have the tag, in the first candidate column in which it occurs, or else in any other.
func (r *reader) keepTag(candidates []int, only bool) error {
	searched := candidates
	if !only {
		searched = slices.Concat(candidates, r.unassignedColumns(func(i int) bool { return !r.holdsReadings(i) }))
	}
	for _, i := range searched {
		if rows := slices.DeleteFunc(slices.Clone(r.rows), func(row []model.Cell) bool { return row[i].Text != r.Tag }); len(rows) > 0 {
			r.note(fmt.Sprintf("%d of %d rows have %q in %s.", len(rows), len(r.rows), r.Tag, r.quotedName(i)))
			r.keepRows(rows)
			r.tag = i
			return nil
		}
	}
	if len(candidates) == 0 {
		return invalidRow(r.table.Header, "no column seems to have tags: name it with --tag-column")
	}
	texts, _ := r.distinct(candidates[0])
	return invalid.Input("", "no row has the tag %q (--tag); the column %s has %s", r.Tag, r.quotedName(candidates[0]), quoteFirstFew(texts))
}

// dropEmptyRows drops the rows without a value if --empty is skip. A wide file that is mostly empty
// may have a row for each change of any variable. An empty cell then means "unchanged" and not a
// gap, so such a file is rejected unless --empty is given.
func (r *reader) dropEmptyRows() error {
	isEmpty := func(row []model.Cell) bool {
		return row[r.value].Text == "" && (r.quality < 0 || row[r.quality].Text == "")
	}
	r.dropRows("have only cells of other tables", func(row []model.Cell) bool { return isEmpty(row) && row[r.time].Text == "" })
	if r.Empty == "skip" {
		r.dropRows("have no value", isEmpty)
	}
	if len(r.rows) == 0 {
		return invalid.Input("", "the file has no samples")
	}

	empty := len(r.rows) - len(slices.DeleteFunc(slices.Clone(r.rows), isEmpty))
	isUndecided := r.Empty == "" && r.isWide() && 2*empty >= len(r.rows)
	if isUndecided && len(r.unassignedColumns(anyColumn)) > 0 {
		r.ask(invalidRow(r.rows[slices.IndexFunc(r.rows, isEmpty)], "%d of %d cells of %s are empty: give --empty gap if the value is unknown there, or --empty skip if it is unchanged",
			empty, len(r.rows), r.quotedName(r.value)))
	}
	return nil
}

func (r *reader) dropRows(why string, drop func([]model.Cell) bool) {
	if kept := slices.DeleteFunc(slices.Clone(r.rows), drop); len(kept) < len(r.rows) {
		r.note(fmt.Sprintf("Rows that %s are left out: %d.", why, len(r.rows)-len(kept)))
		r.keepRows(kept)
	}
}
