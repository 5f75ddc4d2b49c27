package historyfile

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"

	"banyan/internal/text/lazyregexp"
	"banyan/internal/units"
	"banyan/model"

	"golang.org/x/text/unicode/norm"
)

var (
	unitNames = strings.Fields(`unit units uom engunits einheit maßeinheit unité unidad unità eenheid jednostka`)
	// unitSpellings are what exports write for the units of meters, in lower case.
	unitSpellings = map[string]string{
		"wh": "Wh", "kwh": "kWh", "mwh": "MWh", "kw": "kW", "m3": "m³", "watt": "W", "watts": "W", "kilowatt": "kW", "kilowatts": "kW",
		"wattstunden": "Wh", "kilowattstunden": "kWh", "вт": "W", "квт": "kW", "м3": "m³", "вт·ч": "Wh", "квт·ч": "kWh", "liter": "l", "liters": "l", "litre": "l", "deg c": "°C", "deg f": "°F", "litres": "l",
	}
	// localUnits cannot be converted, since their sizes differ between places.
	localUnits = strings.Fields(`therm therms btu kbtu mmbtu ccf mcf hcf gal gallon gallons kgal ton tons kcal gcal гкал`)

	wattHours   = lazyregexp.New(`(?i)(?:(k)ilo)?watt[- ]?hours?`)
	degrees     = lazyregexp.New(`(?i)(?:temp\pL*|deg|degrees|[\s_(\[])([fc])[)\]]?$|(f)ahrenheit|(c)elsius`)
	inBrackets  = lazyregexp.New(`[(\[]([^()\[\]]*)[)\]]`)
	scaleWord   = lazyregexp.New(`(?i)\b(?:x?0[.,]0*1|x?10+|1[.,]000|[km]|tsd|thousands?|mio|millions?)\b`)
	unitAtEnd   = lazyregexp.New(`\s(?:in|en) (\S+)$`)
	nameToken   = lazyregexp.New(`[^\s_.,:;()\[\]"=-]+`)
	camelSuffix = lazyregexp.New(`\p{Ll}([KM]?W[Hh]|K[Ww][Hh]?)$`)
)

// spelledUnit returns the unit that a text is, or "".
func spelledUnit(text string) string {
	if units.Known(text) {
		return text
	}
	if slices.Contains(localUnits, strings.ToLower(text)) {
		return text
	}
	return unitSpellings[strings.ToLower(text)]
}

// isUnitRow reports whether a row has units, or the formats of its columns, rather than their names. A unit that is not
// known counts if the row has nothing below the name of the times.
func isUnitRow(row, above []model.Cell, key int) bool {
	for i, c := range row {
		isUnit := strings.Trim(c.Text, "-") == "" || strings.HasPrefix(c.Text, "[") || spelledUnit(strings.Trim(c.Text, "()")) != ""
		if i != key && !isUnit {
			return key < min(len(row), len(above)) && row[key].Text == "" && slices.Contains(timeNames, normalizeName(above[key].Text))
		}
	}
	return true
}

// findUnit finds the unit of the values: from --unit, a column of units, a row of units, or the header.
func (r *reader) findUnit() error {
	isUnits := func(i int) bool {
		texts, _ := r.distinct(i)
		isOther := func(text string) bool {
			return text != "" && (spelledUnit(text) == "" || utf8.RuneCountInString(text) < 2)
		}
		return r.isNamed(i, unitNames) || strings.HasSuffix(normalizeName(r.table.Header[i].Text), "unit") || !slices.ContainsFunc(texts, isOther)
	}
	columns := r.related(r.unassignedColumns(isUnits), unitNames)
	if r.tag >= 0 && isUnits(r.tag) {
		columns = []int{r.tag}
	}

	r.unitIsGiven = r.Unit != ""
	switch _, inCell := r.cutUnit(r.firstFilledCell(r.value)); {
	case r.Unit != "":
	case len(columns) == 1:
		r.unit = columns[0]
		r.note("Units are from " + r.quotedName(r.unit) + ".")
	case r.VariableUnit == "":
	case inCell != "":
		r.note("Units are from the cells.")
	case len(columns) > 1:
		r.ask(invalidRow(r.table.Header, "it is unclear which of the columns %s has the unit of the values: give it with --unit", r.quotedNames(columns)))
	case r.value < len(r.unitRow) && strings.Trim(r.unitRow[r.value].Text, "[]()-") != "":
		r.Unit = strings.Trim(r.unitRow[r.value].Text, "[]()")
	default:
		r.findUnitInHeader()
	}
	return nil
}

// findUnitInHeader looks at the name of the value column, and then at the lines above it, from the nearest.
func (r *reader) findUnitInHeader() {
	name := norm.NFKC.String(r.table.Header[r.value].Text)
	unit, certain := r.unitIn(name)
	if m := bracketed.FindStringSubmatch(name); unit == "" && m != nil {
		unit, certain = m[1], true // it is refused if it is none
	} else if m := unitAtEnd.FindStringSubmatch(name); unit == "" && m != nil {
		unit = m[1]
	}
	if unit == norm.NFKC.String(r.VariableUnit) { // such as m²
		unit = r.VariableUnit
	}
	if normalizeName(name) == normalizeName(r.Variable) && !bracketed.MatchString(name) {
		unit = ""
	}

	where, row := "the column "+r.quotedName(r.value), r.table.Header
	for i := 0; i < len(r.table.Header) && unit == ""; i++ { // one text in all rows may describe them, like "Import (kW)"
		mayDescribe := i == r.tag || !r.hasRole(i)
		if texts, _ := r.distinct(i); mayDescribe && len(texts) == 1 && !isNumeric(texts[0]) {
			unit, _ = r.unitIn(texts[0])
			where, certain = "the column "+r.quotedName(i), false
		}
	}
	for _, title := range slices.Backward(r.titles) {
		if unit != "" {
			break
		}
		where, row = "the table", title
		unit, certain = r.unitIn(cmp.Or(reversed(textsOf(title[:min(len(title), r.value+1)]))...)) // a heading spans the columns to its right
		certain = certain && title[0].Record == r.table.Header[0].Record-1 && len(title) >= len(r.table.Header)
		if unit == "" {
			unit, _ = r.unitIn(strings.Join(textsOf(title), " "))
		}
	}

	switch same, _ := units.Convert(1, unit, r.VariableUnit); {
	case unit == "":
		r.note("The file names no unit, so its numbers are taken as " + r.VariableUnit + ".")
	case certain || same == 1:
		r.Unit = unit
	case !units.Compatible(unit, r.VariableUnit):
		r.ask(invalidRow(row, "%s names %s, which cannot be converted to the variable's %s: if that is not the unit of the numbers, give it with --unit", where, unit, r.VariableUnit))
	default:
		r.ask(invalidRow(row, "%s may be in %s, and the variable is in %s: give the unit of the numbers with --unit", where, unit, r.VariableUnit))
	}
}

func reversed(texts []string) []string {
	slices.Reverse(texts)
	return texts
}

// unitIn returns the unit that a name has anywhere, as in "Energy_Wh", "kWh.mean" or "Use (in kWh) - total".
// certain is false if it could also be an ordinary word, as in "Phase W", or if the name has several.
func (r *reader) unitIn(name string) (unit string, certain bool) {
	var fitting, others []string
	name = norm.NFKC.String(name) // （ and ㎾ become ( and kW
	if m := degrees.FindStringSubmatch(name); m != nil && units.Compatible("K", r.VariableUnit) {
		return "°" + strings.ToUpper(m[1]+m[2]+m[3]), m[1] == ""
	}
	tokens := nameToken.FindAllString(wattHours.ReplaceAllString(name, "${1}Wh"), -1)
	for i, token := range tokens {
		found := cmp.Or(spelledUnit(token), spelledUnit(token[strings.LastIndex(token, "/")+1:]))
		if m := camelSuffix.FindStringSubmatch(token); found == "" && m != nil {
			found = spelledUnit(m[1])
		}

		isSpelledOut := unitSpellings[strings.ToLower(token)] != ""
		isWord := utf8.RuneCountInString(found) == 1 && !isSpelledOut || found == "min"
		isBracketed := strings.Contains(name, "("+token+")") || strings.Contains(name, "["+token+"]")
		isMarked := isBracketed || i > 0 && tokens[i-1] == "in"
		isOfMeters := !units.Known(found) || slices.ContainsFunc([]string{"Wh", "W", "m³"}, func(unit string) bool { return units.Compatible(found, unit) })
		switch {
		case found == "":
		case scaleOf(name, token) != "" && units.Compatible(found, r.VariableUnit):
			return scaleOf(name, token), false
		case units.Compatible(found, r.VariableUnit):
			fitting = append(fitting, found)
			certain = !isWord || isMarked
		case !isWord && (isOfMeters || i == len(tokens)-1):
			others = append(others, found)
		}
	}
	if fitting = slices.Compact(fitting); len(fitting) > 0 {
		return fitting[0], certain && len(fitting) == 1 && len(others) == 0
	}
	return cmp.Or(others...), false
}

// scaleOf returns a unit of a name together with what may scale it, as in "k Wh" or "(0.1 kWh)", or "".
func scaleOf(name, unit string) string {
	for _, m := range inBrackets.FindAllStringSubmatch(name, -1) {
		if before, after, has := strings.Cut(m[1], unit); has && scaleWord.MatchString(before+" "+after) {
			return m[1]
		}
	}
	for _, prefix := range []string{"k ", "K ", "M "} {
		if strings.Contains(" "+name, " "+prefix+unit) {
			return prefix + unit
		}
	}
	return ""
}
