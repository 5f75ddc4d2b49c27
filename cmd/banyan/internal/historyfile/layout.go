package historyfile

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"banyan/internal/invalid"
	"banyan/internal/text/lazyregexp"
	"banyan/internal/text/sheet"
	"banyan/model"
)

// The usual names of columns, in the form that normalizeName returns.
var (
	timeNames = strings.Fields(`time timestamp datetime date dateandtime ts tstamp sourcetimestamp sourcetime eventtime localtime timeutc utc timestamputc
		clock timestring lastchanged
		zeit zeitstempel zeitpunkt datum uhrzeit datumzeit datumuhrzeit heure horodatage dateheure fecha hora fechahora ora dataora tijd tijdstip czas tid дата время 日時 日付 時刻 时间 日期`)
	offsetNames  = strings.Fields(`timezone tz utcoffset zeitzone`)
	valueNames   = strings.Fields(`value val varvalue reading wert messwert valeur valor valore waarde wartość värde значение 値 值`)
	qualityNames = strings.Fields(`quality opcquality qualitycode dataintegrity qualität qualité calidad qualità kwaliteit качество`)
	statusNames  = strings.Fields(`status statuscode`)
	unitNames    = strings.Fields(`unit units uom engunits einheit unité unidad`)
	tagNames     = strings.Fields(`tag tagname tagid tagindex tagpath name point pointname pointid item itemid itemname nodeid variable varname signal sensor
		sensorid entityid metric channel series parameter measurement field path device deviceid meter meterid datapoint datenpunkt messstelle zähler kanal`)

	totalNames = strings.Fields(`total totals grandtotal sum summe gesamt somme totale totaal итого 合計 合计`)

	// bracketed matches a trailing remark in brackets, such as the unit in "Power [kW]".
	bracketed = lazyregexp.New(`\s*[(\[]([^()\[\]]*)[)\]]\s*$`)
)

// normalizeName reduces a name to its letters and digits in lower case, without a trailing remark
// in brackets.
func normalizeName(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, bracketed.ReplaceAllString(name, ""))
}

// open parses the file into a table, and separates the data rows from title lines, the header, a
// row of units and a row of totals.
func (r *reader) open(source []byte) error {
	var wanted []string
	if _, err := strconv.Atoi(r.Column); err != nil && r.Column != "" {
		wanted = []string{r.Column}
	}
	text, err := sheet.Read(source, sheet.Options{Encoding: r.Encoding, Sheet: r.Sheet, Columns: wanted, Milliseconds: true})
	if err != nil && sheet.IsWorkbook(source) && strings.Contains(err.Error(), "name one") {
		return invalid.Input("", "%w (--sheet)", err)
	} else if err != nil && strings.Contains(err.Error(), "not UTF-8") {
		return invalid.Input("", "%w, or give --encoding", err)
	} else if err != nil {
		return err
	}
	if r.table, err = model.ParseSheet(text, wanted); err != nil {
		return err
	}
	// Historians write lines such as "Server;plant1" above the header, and these look like a header.
	// If the header has no time column, look for a later line that has one.
	for i := 0; wanted == nil && len(r.columnsNamed(timeNames)) == 0 && i < len(timeNames); i++ {
		if top, _ := model.ParseSheet(text[:min(len(text), 16<<10)], timeNames[i:i+1]); top.Find(timeNames[i]) != nil {
			if r.table, err = model.ParseSheet(text, timeNames[i:i+1]); err != nil {
				return err
			}
		}
	}
	switch r.rows = r.table.Rows; {
	case r.table.Truncated:
		return invalid.Input("", "the file has more than two million cells: split it")
	case len(r.table.Header) > 0 && isTime(r.table.Header[0].Text):
		return invalidRow(r.table.Header, "the file has no header: add a first line that names the columns, like time,value")
	case len(r.rows) == 0:
		return invalid.Input("", "the file has no samples")
	}
	for _, row := range r.rows {
		if !r.table.Fit(row) {
			return invalid.Input("", "line %d has %d fields, the header %d", row[0].Line, len(row), len(r.table.Header))
		}
	}
	if last := r.rows[len(r.rows)-1]; len(r.rows) > 1 && slices.Contains(totalNames, normalizeName(last[0].Text)) && isTime(r.rows[len(r.rows)-2][0].Text) {
		r.note(fmt.Sprintf("Line %d is a total, and is left out.", last[0].Line))
		r.rows = r.rows[:len(r.rows)-1]
	}
	isData := func(c model.Cell) bool { return c.Text != "" && unicode.IsDigit(rune(c.Text[0])) || isTime(c.Text) }
	if len(r.rows) > 1 && !slices.ContainsFunc(r.rows[0], isData) {
		r.note(fmt.Sprintf("Line %d has the units.", r.rows[0][0].Line))
		r.unitRow, r.rows = r.rows[0], r.rows[1:]
	}
	if lines := strings.SplitN(text, "\n", r.table.Header[0].Line); len(lines) > 1 {
		r.titles = lines[:len(lines)-1]
	}
	r.time = -1
	r.clock = -1
	r.offset = -1
	r.value = -1
	r.quality = -1
	r.unit = -1
	r.tag = -1
	return nil
}

// unassignedColumns returns the columns that have no role yet and pass test.
func (r *reader) unassignedColumns(test func(column int) bool) (found []int) {
	for i := range r.table.Header {
		if !slices.Contains([]int{r.time, r.clock, r.offset, r.value, r.quality, r.unit, r.tag}, i) && !slices.Contains(r.flags, i) && test(i) {
			found = append(found, i)
		}
	}
	return found
}

// columnsNamed returns the columns whose normalized header is one of names.
func (r *reader) columnsNamed(names []string) (found []int) {
	for i, c := range r.table.Header {
		if slices.Contains(names, normalizeName(c.Text)) {
			found = append(found, i)
		}
	}
	return found
}

func (r *reader) quotedName(column int) string {
	return fmt.Sprintf("%.60q", r.table.Header[column].Text)
}

func (r *reader) quotedNames(columns []int) string {
	var all []string
	for _, i := range columns {
		all = append(all, r.table.Header[i].Text)
	}
	return quoteFirstFew(all)
}

// quoteFirstFew quotes the first few texts of a list, for an error message.
func quoteFirstFew(texts []string) string {
	const listed = 8
	var quoted []string
	for _, text := range texts[:min(len(texts), listed)] {
		quoted = append(quoted, fmt.Sprintf("%.60q", text))
	}
	if len(texts) > listed {
		return fmt.Sprintf("%s and %d more", strings.Join(quoted, ", "), len(texts)-listed)
	}
	return cmp.Or(strings.Join(quoted, ", "), "none")
}

// columnFromFlag finds the column that the value of a flag selects, by name or by number.
func (r *reader) columnFromFlag(flag, name string) (int, error) {
	found := r.table.Find(name)
	n, err := strconv.Atoi(name)
	isColumnNumber := err == nil && n >= 1 && n <= len(r.table.Header)
	if found == nil && isColumnNumber {
		return n - 1, nil
	} else if found == nil && normalizeName(name) != "" {
		found = r.columnsNamed([]string{normalizeName(name)})
	}
	switch len(found) {
	case 0:
		return -1, invalidRow(r.table.Header, "there is no column %.60q (%s); the columns are %s", name, flag, r.quotedNames(r.unassignedColumns(func(int) bool { return true })))
	case 1:
		return found[0], nil
	}
	return -1, invalidRow(r.table.Header, "%d columns are called %.60q: give %s the number of one, such as %d", len(found), name, flag, found[0]+1)
}

// firstFilledCell returns the first cell of a column that is not empty.
func (r *reader) firstFilledCell(column int) string {
	for _, row := range r.rows {
		if row[column].Text != "" {
			return row[column].Text
		}
	}
	return ""
}

// findTimes finds the column of timestamps, or one column of dates and one of times of day.
func (r *reader) findTimes() (err error) {
	if offsets := r.columnsNamed(offsetNames); len(offsets) == 1 {
		r.offset = offsets[0]
	}
	if r.TimeColumn != "" {
		date, clock, two := strings.Cut(r.TimeColumn, ",")
		if !two || slices.ContainsFunc(r.table.Header, func(c model.Cell) bool { return c.Text == r.TimeColumn }) {
			r.time, err = r.columnFromFlag("--time-column", r.TimeColumn)
		} else if r.time, err = r.columnFromFlag("--time-column", strings.TrimSpace(date)); err == nil {
			r.clock, err = r.columnFromFlag("--time-column", strings.TrimSpace(clock))
		}
		return err
	}
	named := r.columnsNamed(timeNames)
	clocks := r.unassignedColumns(func(i int) bool {
		text := r.firstFilledCell(i)
		namedAsTime := slices.Contains(named, i)
		isClock := onlyClock.MatchString(text) && (strings.Contains(text, ":") || namedAsTime)
		isDayFraction := namedAsTime && len(named) > 1 && dayFraction.MatchString(text)
		return isClock || isDayFraction
	})
	dates := slices.DeleteFunc(slices.Clone(named), func(i int) bool { return slices.Contains(clocks, i) })
	if plain := slices.Concat(r.table.Find("time"), r.table.Find("timestamp")); len(plain) == 1 && slices.Contains(dates, plain[0]) && hasClock(r.firstFilledCell(plain[0])) {
		dates = plain
	} else if len(dates) == 0 {
		dates = r.unassignedColumns(func(i int) bool { return isTime(r.firstFilledCell(i)) })
	}
	if len(dates) != 1 {
		if len(dates) == 0 {
			dates = r.unassignedColumns(func(int) bool { return true })
		}
		return invalidRow(r.table.Header, "it is unclear which of the columns %s has the times: give --time-column NAME, or DATE,TIME for two", r.quotedNames(dates))
	}
	r.time = dates[0]
	// Dates without a time of day are completed from a second column, if there is one.
	if slices.ContainsFunc(r.rows, func(row []model.Cell) bool { return hasClock(row[r.time].Text) }) || len(clocks) == 0 {
		return nil
	}
	r.clock = clocks[0]
	if len(clocks) > 1 {
		return invalidRow(r.table.Header, "the columns %s all have times of day: choose one, like --time-column %q", r.quotedNames(clocks), r.table.Header[r.time].Text+","+r.table.Header[clocks[1]].Text)
	}
	if days, _ := r.distinct(r.time); len(days) == len(r.rows) && !slices.Contains(named, r.clock) { // it may be a duration
		return invalidRow(r.table.Header, "it is unclear whether %s is the time of day: give --time-column %q, or only the first of them", r.quotedName(r.clock), r.table.Header[r.time].Text+","+r.table.Header[r.clock].Text)
	}
	return nil
}

// findValues finds the value column, and the unit and quality columns that belong to it. A wide
// file has one value column for each of several variables.
func (r *reader) findValues() (err error) {
	others := r.unassignedColumns(func(i int) bool {
		return !slices.Contains(slices.Concat(qualityNames, statusNames, unitNames, timeNames), normalizeName(r.table.Header[i].Text)) && r.firstFilledCell(i) != ""
	})
	if r.Column != "" {
		if r.value, err = r.columnFromFlag("--column", r.Column); err != nil {
			return err
		}
	} else {
		// The rules go from the weakest to the strongest: the last one with a single match wins.
		for _, found := range [][]int{others, r.stateOfEntity(), r.columnsNamed([]string{normalizeName(r.Variable)}), r.columnsNamed(valueNames), r.table.Find("value")} {
			if len(found) == 1 {
				r.value = found[0]
			}
		}
	}
	if r.value < 0 && len(others) == 0 {
		return invalidRow(r.table.Header, "the file has no column with values: name one with --column")
	} else if r.value < 0 || r.value == r.time {
		return invalidRow(r.table.Header, "it is unclear which column has the values of %s: choose one of %s with --column", r.Variable, r.quotedNames(others))
	}
	times := r.quotedName(r.time)
	if r.clock >= 0 {
		times += " and " + r.quotedName(r.clock)
	}
	r.note("Times are from " + times + ", values from " + r.quotedName(r.value) + ".")
	if units := r.relatedColumns(unitNames); len(units) == 1 {
		r.unit = units[0]
	}
	return r.findQuality()
}

// stateOfEntity returns the column of values in an export of Home Assistant.
func (r *reader) stateOfEntity() []int {
	if r.table.Find("entity_id") == nil {
		return nil
	}
	return r.table.Find("state")
}

// relatedColumns returns the columns that have one of names and belong to the value column. It
// prefers columns named after the value column, such as "Power quality". If several candidates
// remain, it takes the one between the value column and the next value column.
func (r *reader) relatedColumns(names []string) []int {
	valueName := normalizeName(r.table.Header[r.value].Text)
	stem := strings.TrimSuffix(valueName, "value")
	found := r.unassignedColumns(func(i int) bool {
		return stem != "" && slices.ContainsFunc(names, func(name string) bool {
			return slices.Contains([]string{valueName + name, stem + name, name + valueName}, normalizeName(r.table.Header[i].Text))
		})
	})
	if found == nil {
		found = r.unassignedColumns(func(i int) bool { return slices.Contains(names, normalizeName(r.table.Header[i].Text)) })
	}
	for i := r.value + 1; len(found) > 1 && found[0] > r.time+1 && i <= r.value+2; i++ {
		if slices.Contains(found, i) {
			return []int{i}
		} else if i >= len(r.table.Header) || !slices.Contains(slices.Concat(qualityNames, statusNames, unitNames), normalizeName(r.table.Header[i].Text)) {
			break
		}
	}
	return found
}

// distinct returns the distinct texts of a column, and the row in which the second one first appears.
func (r *reader) distinct(column int) (texts []string, second []model.Cell) {
	seen := map[string]bool{}
	for _, row := range r.rows {
		if text := row[column].Text; !seen[text] {
			seen[text] = true
			texts = append(texts, text)
			if len(texts) == 2 {
				second = row
			}
		}
	}
	return texts, second
}

// isWide reports whether the file has one column per variable. In such a file the value column is
// named after its variable, instead of having a generic name such as "value".
func (r *reader) isWide() bool {
	return !slices.Contains(valueNames, normalizeName(r.table.Header[r.value].Text)) && !slices.Contains(r.stateOfEntity(), r.value)
}

// tagColumns returns the columns that may say which variable a row belongs to. A column qualifies by
// its name or, in a file that is not wide, because it repeats a few texts.
func (r *reader) tagColumns() []int {
	named := r.unassignedColumns(func(i int) bool {
		if !slices.Contains(tagNames, normalizeName(r.table.Header[i].Text)) {
			return false
		}
		return !r.isWide() || !isNumber(r.firstFilledCell(i)) || r.recurs(i)
	})
	if r.isWide() || r.Tag != "" && named != nil {
		return named
	}
	return r.unassignedColumns(func(i int) bool {
		name := normalizeName(r.table.Header[i].Text)
		if slices.Contains(tagNames, name) {
			return true
		}
		if slices.Contains(slices.Concat(timeNames, statusNames), name) || isTime(r.firstFilledCell(i)) {
			return false
		}
		mayIdentify := !isNumber(r.firstFilledCell(i)) || strings.HasSuffix(name, "id")
		return mayIdentify && r.recurs(i)
	})
}

// recurs reports whether a column has no empty cell, and at most half as many distinct texts as rows.
func (r *reader) recurs(column int) bool {
	texts, _ := r.distinct(column)
	return len(texts) <= len(r.rows)/2 && !slices.Contains(texts, "")
}

// selectTag keeps the rows of one variable of a long file, which has a row for each variable and time.
func (r *reader) selectTag() (err error) {
	var candidates []int
	switch r.TagColumn {
	case None:
	case "":
		candidates = r.tagColumns()
	default:
		if r.tag, err = r.columnFromFlag("--tag-column", r.TagColumn); err != nil {
			return err
		}
		candidates = []int{r.tag}
	}
	if r.Tag != "" {
		if err := r.keepTag(candidates); err != nil {
			return err
		}
	}
	for _, i := range candidates {
		if texts, second := r.distinct(i); len(texts) > 1 && r.Tag != "" {
			return invalidRow(second, "the rows of %q differ in the column %s too (%s): split the file, or give --tag-column %s to ignore that", r.Tag, r.quotedName(i), quoteFirstFew(texts), r.quotedName(r.tag))
		} else if len(texts) > 1 {
			return invalidRow(second, "the column %s names several variables (%s): choose one with --tag, or give --tag-column none if all rows are of one", r.quotedName(i), quoteFirstFew(texts))
		}
	}
	return nil
}

// keepTag keeps the rows that have the tag, in the first candidate column in which it occurs.
func (r *reader) keepTag(candidates []int) error {
	for _, i := range candidates {
		if rows := slices.DeleteFunc(slices.Clone(r.rows), func(row []model.Cell) bool { return row[i].Text != r.Tag }); len(rows) > 0 {
			r.note(fmt.Sprintf("%d of %d rows have %q in %s.", len(rows), len(r.rows), r.Tag, r.quotedName(i)))
			r.rows, r.tag = rows, i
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
	filled := slices.DeleteFunc(slices.Clone(r.rows), isEmpty)
	if r.Empty == "skip" {
		r.rows = filled
		return nil
	}
	undecidedWide := r.Empty == "" && r.isWide()
	mostlyEmpty := 2*len(filled) <= len(r.rows)
	if undecidedWide && mostlyEmpty && len(r.unassignedColumns(func(int) bool { return true })) > 0 {
		return invalidRow(r.rows[slices.IndexFunc(r.rows, isEmpty)], "%d of %d cells of %s are empty: give --empty gap if the value is unknown there, or --empty skip if it is unchanged",
			len(r.rows)-len(filled), len(r.rows), r.quotedName(r.value))
	}
	return nil
}
