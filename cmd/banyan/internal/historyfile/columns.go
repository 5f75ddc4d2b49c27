package historyfile

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"banyan/internal/text/lazyregexp"
	"banyan/model"
)

// The usual names of columns, in the form that normalizeName returns.
var (
	timeNames = strings.Fields(`time timestamp datetime date dateandtime ts tstamp sourcetimestamp sourcetime eventtime localtime timeutc utc timestamputc
		clock timestring lastchanged
		zeit zeitstempel zeitpunkt datum uhrzeit datumzeit datumuhrzeit heure horodatage dateheure fecha hora fechahora ora dataora tijd tijdstip czas tid дата время 日時 日付 時刻 时间 日期`)
	offsetNames = strings.Fields(`timezone tz utcoffset zeitzone`)
	valueNames  = strings.Fields(`value val varvalue reading wert messwert valeur valor valore waarde wartość värde значение 値 值`)
	factorNames = strings.Fields(`factor faktor facteur fattore multiplier multiplikator scale`)

	// bracketed matches a trailing remark in brackets, such as the unit in "Power [kW]".
	bracketed = lazyregexp.New(`\s*[(\[]([^()\[\]]*)[)\]]\s*$`)
)

// normalizeName reduces a name to its letters and digits in lower case, without a trailing remark
// in brackets.
func normalizeName(name string) string {
	return strings.Join(wordsOf(bracketed.ReplaceAllString(name, "")), "")
}

// wordsOf returns the words of a text in lower case.
func wordsOf(text string) []string {
	return strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
}

// hasRole reports whether a column is used already, or was left out with --ignore.
func (r *reader) hasRole(column int) bool {
	roles := []int{r.time, r.clock, r.offset, r.value, r.quality, r.unit, r.factor, r.tag, r.start.date, r.start.clock, r.end.date, r.end.clock}
	return slices.Contains(roles, column) || slices.Contains(r.flags, column) || slices.Contains(r.ignored, column)
}

// unassignedColumns returns the columns that have text, have no role yet, and pass test.
func (r *reader) unassignedColumns(test func(column int) bool) (found []int) {
	for i := range r.table.Header {
		if !r.hasRole(i) && r.firstFilledCell(i) != "" && test(i) {
			found = append(found, i)
		}
	}
	return found
}

func anyColumn(int) bool { return true }

// columnsNamed returns the columns whose normalized header is one of names.
func (r *reader) columnsNamed(names []string) (found []int) {
	for i := range r.table.Header {
		if r.isNamed(i, names) && !slices.Contains(r.ignored, i) {
			found = append(found, i)
		}
	}
	return found
}

func (r *reader) isNamed(column int, names []string) bool {
	name := normalizeName(r.table.Header[column].Text)
	return name != "" && slices.Contains(names, name)
}

// argument returns what selects a column in a flag: its name, or its number if that name would not do.
func (r *reader) argument(column int) string {
	name := r.table.Header[column].Text
	isLegible := len(name) <= maxQuoted && !strings.ContainsRune(name, unicode.ReplacementChar)
	if isLegible && len(r.table.Find(name)) == 1 {
		return name
	}
	return strconv.Itoa(column + 1)
}

const maxQuoted = 60

func (r *reader) quotedName(column int) string {
	switch name := r.table.Header[column].Text; {
	case name == "":
		return fmt.Sprint("column ", column+1)
	case r.argument(column) != name:
		return fmt.Sprintf("%.*q (column %d)", maxQuoted, name, column+1)
	default:
		return strconv.Quote(name)
	}
}

func (r *reader) quotedNames(columns []int) string {
	var all []string
	for _, i := range columns {
		all = append(all, r.quotedName(i))
	}
	return listFirstFew(all)
}

func quoteFirstFew(texts []string) string {
	quoted := slices.Clone(texts)
	for i, text := range texts[:min(len(texts), maxListed)] {
		quoted[i] = fmt.Sprintf("%.*q", maxQuoted, text)
	}
	return listFirstFew(quoted)
}

const maxListed = 12

func listFirstFew(texts []string) string {
	if len(texts) > maxListed {
		return fmt.Sprintf("%s and %d more", strings.Join(texts[:maxListed], ", "), len(texts)-maxListed)
	}
	return cmp.Or(strings.Join(texts, ", "), "none")
}

// columnFromFlag finds the column that the value of a flag selects, by name or by number.
func (r *reader) columnFromFlag(flag, name string) (int, error) {
	found := r.table.Find(name)
	n, err := strconv.Atoi(name)
	isColumnNumber := err == nil && n >= 1 && n <= len(r.table.Header)
	if found == nil && isColumnNumber {
		found = []int{n - 1}
	} else if found == nil {
		found = r.columnsNamed([]string{normalizeName(name)})
	}

	switch {
	case len(found) == 0:
		return -1, invalidRow(r.table.Header, "there is no column %.60q (%s); the columns are %s", name, flag, r.quotedNames(r.unassignedColumns(anyColumn)))
	case len(found) > 1:
		return -1, invalidRow(r.table.Header, "%d columns are called %.60q: give %s the number of one, such as %d", len(found), name, flag, found[0]+1)
	case r.hasRole(found[0]):
		return -1, invalidRow(r.table.Header, "%s is given for %s and for another flag, and a column has one role", r.quotedName(found[0]), flag)
	}
	return found[0], nil
}

// assignFlags gives the columns that flags name their roles, before any is found by its name or content.
func (r *reader) assignFlags() (err error) {
	for _, name := range r.Ignore {
		column, err := r.columnFromFlag("--ignore", name)
		if err != nil {
			return err
		}
		r.ignored = append(r.ignored, column)
	}

	date, clock := r.TimeColumn, ""
	if !slices.Contains(textsOf(r.table.Header), date) {
		date, clock, _ = strings.Cut(date, ",")
	}
	for _, f := range []struct {
		flag, name string
		role       *int
	}{
		{"--time-column", strings.TrimSpace(date), &r.time}, {"--time-column", strings.TrimSpace(clock), &r.clock}, {"--column", r.Column, &r.value},
		{"--quality-column", r.QualityColumn, &r.quality}, {"--tag-column", r.TagColumn, &r.tag},
	} {
		if f.name == "" || f.name == None {
			continue
		}
		if *f.role, err = r.columnFromFlag(f.flag, f.name); err != nil {
			return err
		}
	}
	return nil
}

// content is what a column holds.
type content struct {
	texts  []string     // distinct, in the order of the rows
	second []model.Cell // the row in which the second of them first appears
}

// distinct returns the content of a column.
func (r *reader) distinct(column int) (texts []string, second []model.Cell) {
	c, known := r.contents[column]
	if !known {
		seen := map[string]bool{}
		for _, row := range r.rows {
			if text := row[column].Text; !seen[text] {
				seen[text] = true
				c.texts = append(c.texts, text)
				if len(c.texts) == 2 {
					c.second = row
				}
			}
		}
		r.contents[column] = c
	}
	return c.texts, c.second
}

// firstFilledCell returns the first cell of a column that is not empty.
func (r *reader) firstFilledCell(column int) string {
	texts, _ := r.distinct(column)
	return cmp.Or(texts...)
}

// keepRows narrows the table to some of its rows.
func (r *reader) keepRows(rows [][]model.Cell) {
	r.rows = rows
	clear(r.contents)
}

// mayHaveValues reports whether a column has no name or content that gives it another role.
func (r *reader) mayHaveValues(column int) bool {
	first := r.firstFilledCell(column)
	isTimes := column == r.key || isTimeOrInterval(first) || r.holdsClocks(column)
	return !isTimes && !r.isNamed(column, slices.Concat(timeNames, offsetNames, unitNames, factorNames, qualityNames, statusNames))
}

// holdsReadings reports whether a column has numbers, and does not merely name the meter.
func (r *reader) holdsReadings(column int) bool {
	const serialDigits = 7
	first := r.firstFilledCell(column)
	texts, _ := r.distinct(column)
	isSerial := len(first) >= serialDigits && strings.Trim(first, "0123456789") == "" && 2*len(texts) <= len(r.rows)
	isReading := func(text string) bool {
		number, _ := r.cutUnit(text)
		return isNumeric(number)
	}
	return slices.ContainsFunc(texts, isReading) && !isSerial && r.flagLevel(column) == ""
}

// findValue finds the value column. A wide file has one for each of several variables.
func (r *reader) findValue() error {
	if r.value >= 0 {
		return nil
	}

	others := r.unassignedColumns(r.mayHaveValues)
	numeric := slices.DeleteFunc(slices.Clone(others), func(i int) bool { return !r.holdsReadings(i) })
	if len(numeric) > 0 && (r.Type == model.TypeFloat64 || r.Type == model.TypeInt64) {
		others = numeric
	}

	// The rules go from the weakest to the strongest: the last one with a single match wins.
	for _, found := range [][]int{others, r.stateOfEntity(), r.columnsNamed([]string{normalizeName(r.Variable)}), r.columnsNamed(valueNames), r.table.Find("value")} {
		if len(found) == 1 && (found[0] == r.value || !r.hasRole(found[0])) {
			r.value = found[0]
		}
	}
	switch {
	case r.value >= 0:
	case len(others) == 0:
		return invalidRow(r.table.Header, "the file has no column with values: name one with --column")
	default:
		r.ask(invalidRow(r.table.Header, "it is unclear which column has the values of %s: choose one of %s with --column", r.Variable, r.quotedNames(others)))
		r.value = others[0]
	}
	return nil
}

// stateOfEntity returns the column of values in an export of Home Assistant.
func (r *reader) stateOfEntity() []int {
	if r.table.Find("entity_id") == nil {
		return nil
	}
	return r.table.Find("state")
}

// related returns those of some columns that belong to the value column. It prefers one that is named
// after that, such as "Power quality", and then the next to its right, if each follows its values.
func (r *reader) related(columns []int, names []string) []int {
	valueName := normalizeName(r.table.Header[r.value].Text)
	stem := strings.TrimSuffix(valueName, "value")
	for _, i := range columns {
		for _, name := range names {
			if stem != "" && r.isNamed(i, []string{valueName + name, stem + name, name + valueName}) {
				return []int{i}
			}
		}
	}
	if len(columns) < 2 {
		return columns
	}

	hasValuesBefore := func(i int) bool { return i < columns[0] && r.mayHaveValues(i) && r.holdsReadings(i) }
	followValues := r.value < columns[0] || len(r.unassignedColumns(hasValuesBefore)) > 0
	if next := slices.IndexFunc(columns, func(i int) bool { return i > r.value }); followValues && next >= 0 {
		return columns[next : next+1]
	}
	return columns
}

// findFactor finds a column that each value is multiplied by.
func (r *reader) findFactor() error {
	if found := r.related(r.unassignedColumns(func(i int) bool { return r.isNamed(i, factorNames) }), factorNames); len(found) > 0 {
		r.factor = found[0]
		r.note(fmt.Sprintf("Values are multiplied by %s; --ignore %q leaves that out.", r.quotedName(r.factor), r.argument(r.factor)))
	}

	// The decimal comma of a value would have put its fraction there.
	next := r.value + 1
	isLastNamed := next < len(r.table.Header) && r.table.Header[next].Text == "" && r.table.Header[r.value].Text != ""
	if r.table.Separator == ',' && isLastNamed {
		if len(r.unassignedColumns(func(i int) bool { return i == next && isNumber(r.firstFilledCell(i)) })) > 0 {
			r.ask(invalidRow(r.table.Header, "column %d has numbers and no name. If they are not the decimals of the values, give --ignore %d", next+1, next+1))
		}
	}
	return nil
}

// noteColumns says what was taken from which column, and which are left out.
func (r *reader) noteColumns() error {
	times := r.quotedName(r.time)
	if r.clock >= 0 {
		times += " and " + r.quotedName(r.clock)
	}
	if r.offset >= 0 {
		times += " with the zones of " + r.quotedName(r.offset)
	}
	if !r.unfolded {
		r.note("Times are from " + times + ", values from " + r.quotedName(r.value) + ".")
	}
	if unused := slices.Concat(r.unassignedColumns(anyColumn), r.ignored); len(unused) > 0 {
		r.note("These columns are left out: " + r.quotedNames(unused) + ".")
	}
	return nil
}
