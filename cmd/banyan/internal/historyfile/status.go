package historyfile

import (
	"cmp"
	"slices"
	"strings"

	"banyan/model"
)

var (
	qualityNames = strings.Fields(`quality opcquality qualitycode dataintegrity qualität qualité calidad qualità kwaliteit качество`)
	statusNames  = strings.Fields(`status statuscode estado stato statut validatiestatus`)

	// flagNames are the words that name a column of yes and no, each with the quality of a yes.
	flagNames = map[string]string{
		"questionable": uncertain, "estimated": uncertain, "substituted": uncertain, "geschat": uncertain, "geschätzt": uncertain, "ersatzwert": uncertain,
		"missing": bad, "ismissing": bad, "invalid": bad, "validity": good, "valid": good,
	}

	// statusWords are the words of a status, by the quality that each stands for. L1 to L3 are the Austrian
	// grid operators' levels: measured, and two of substitutes.
	statusWords = map[string][]string{
		good: strings.Fields(`good ok valid val real actual measured read gut gültig gemessen echtwert wahrer l1 bon bueno reale gemeten uitgelezen gevalideerd`),
		uncertain: strings.Fields(`uncertain questionable doubtful suspect stale estimated est substituted interpolated calculated provisional unsicher ersatzwert geschätzt fraglich
			berechnet rechnerisch vorläufig l2 l3 geschat estimado estimada stimato estimé`),
		bad: strings.Fields(`bad invalid error fault failed schlecht ungültig gestört fehlerhaft mauvais malo ongeldig`),
	}
	// fillerWords may stand beside a good word. Any other, such as "not", could reverse it.
	fillerWords = strings.Fields(`the value reading data is der wert messwert ist wurde`)
)

// statusPhrase returns the worst quality that the words of a status name, or "".
func statusPhrase(text string) string {
	words := wordsOf(text)
	has := func(level string) bool {
		return slices.ContainsFunc(words, func(word string) bool { return slices.Contains(statusWords[level], word) })
	}
	hasOthers := slices.ContainsFunc(words, func(word string) bool {
		return !slices.Contains(statusWords[good], word) && !slices.Contains(fillerWords, word)
	})
	switch {
	case has(bad):
		return bad
	case has(uncertain):
		return uncertain
	case has(good) && !hasOthers:
		return good
	}
	return ""
}

func (r *reader) isNamedAsStatus(column int) bool {
	names := slices.Concat(qualityNames, statusNames)
	return r.isNamed(column, names) || slices.ContainsFunc(wordsOf(r.table.Header[column].Text), func(word string) bool { return slices.Contains(names, word) })
}

// isStatus reports whether a column says how far values can be trusted: by its name, by all its texts, or by
// any that casts doubt on a value.
func (r *reader) isStatus(column int) bool {
	if r.isNamedAsStatus(column) {
		return true
	}

	texts, _ := r.distinct(column)
	allKnown := true
	for _, text := range texts {
		level := cmp.Or(r.Statuses[text], statusPhrase(text))
		if level != "" && level != good {
			return true
		}
		allKnown = allKnown && (text == "" || level == good)
	}
	return allKnown
}

// flagLevel returns the quality for which a yes in a column stands, or "" if it is no such column.
func (r *reader) flagLevel(column int) string {
	return flagNames[normalizeName(r.table.Header[column].Text)]
}

// findQuality finds the column of qualities, or else those of flags.
func (r *reader) findQuality() error {
	if r.QualityColumn == None {
		return nil
	}
	if r.quality < 0 {
		found := r.unassignedColumns(r.isStatus)
		if named := slices.DeleteFunc(slices.Clone(found), func(i int) bool { return !r.isNamed(i, qualityNames) }); len(named) > 0 && len(r.related(found, statusNames)) > 1 {
			found = named
		}
		found = r.related(found, slices.Concat(qualityNames, statusNames))
		if len(found) > 1 {
			r.ask(invalidRow(r.table.Header, "it is unclear which of the columns %s has the quality of %s: give --quality-column its number, or none", r.quotedNames(found), r.quotedName(r.value)))
			return nil
		}
		r.quality = append(found, -1)[0]
	}
	if r.quality >= 0 {
		r.note("Qualities are from " + r.quotedName(r.quality) + ".")
	}

	for name := range flagNames {
		r.flags = append(r.flags, r.related(r.unassignedColumns(func(i int) bool { return r.isNamed(i, []string{name}) }), nil)...)
	}
	slices.Sort(r.flags)
	if len(r.flags) > 0 {
		r.note("Qualities are from " + r.quotedNames(r.flags) + ".")
	}
	return nil
}

// qualityFromFlags returns the quality that the columns of flags give a row, or "". Any mark but a no counts as a yes.
func (r *reader) qualityFromFlags(row []model.Cell) (level string) {
	for _, i := range r.flags {
		text := row[i].Text
		flag, err := r.table.Value(model.TypeBool, i, text)
		isNo := err == nil && !flag.Bool() || slices.Contains([]string{"nein", "nee", "non", "-"}, strings.ToLower(text))
		isInvalid := isNo || statusPhrase(text) == bad
		switch meaning := r.flagLevel(i); {
		case text == "":
		case meaning == good && isInvalid, meaning == bad && !isNo:
			return bad
		case meaning == uncertain && !isNo:
			level = uncertain
		}
	}
	return level
}

// checkStatuses names all the statuses of values that are neither known words nor codes.
func (r *reader) checkStatuses() error {
	if r.quality < 0 {
		return nil
	}

	var unknown []string
	var first []model.Cell
	for _, row := range r.rows {
		text := row[r.quality].Text
		_, isCode := qualityCode(text)
		isEmpty := text == "" || row[r.value].Text == ""
		if isEmpty || isCode || r.levelOf(text) != "" {
			continue
		}
		if first == nil {
			first = row
		}
		unknown = append(unknown, text)
		r.levels[text] = good // for now
	}
	if first != nil {
		r.ask(invalidRow(first, "%s has statuses that are not understood (%s): say what each means, like --status %q, or give --quality-column none",
			r.quotedName(r.quality), quoteFirstFew(unknown), unknown[0]+"=uncertain"))
	}
	return nil
}

// levelOf returns the quality of a status in words, or "".
func (r *reader) levelOf(text string) string {
	level, known := r.levels[text]
	if !known {
		level = qualityWord(text)
		r.levels[text] = level
	}
	return level
}
