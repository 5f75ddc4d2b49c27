package logfile

import (
	"strconv"
	"strings"

	"banyan/internal/text/severity"
	"banyan/model"
)

// finding says how a value appears in an event.
type finding uint8

const (
	isMissing finding = iota
	isWithin          // in a longer text, or in several that the table has as one
	isPart            // as its source, its severity, its time, a field or the message
)

// find looks for a value of a column in what an event tells, its raw text aside.
func find(e *model.Event, column, value string) finding {
	if value == "" || severity.OfWord(value) == e.Severity {
		return isPart
	}
	for _, name := range []string{"time", "date", "month", "day"} {
		if e.Time != 0 && strings.Contains(strings.ToLower(column), name) && isOfTime(e.Time, value) {
			return isPart
		}
	}
	best, names := isMissing, ""
	texts := []string{e.Source, strings.TrimSpace(e.Message)}
	for _, f := range e.Fields {
		names, texts = names+f.Name+" ", append(texts, f.Value.String())
	}
	if head, ends := strings.CutSuffix(value, texts[1]); ends { // "[client 192.0.2.1] message"
		best = isWithin
		for _, word := range strings.FieldsFunc(head, func(c rune) bool { return strings.ContainsRune(" []()<>,=", c) }) {
			if !strings.Contains(names+strings.Join(texts, " "), strings.TrimSuffix(word, ":")) {
				best = isMissing
			}
		}
	}
	for _, text := range texts {
		if text == value {
			return isPart
		}
		if strings.Contains(text, value) {
			best = isWithin
		}
	}
	return best
}

// isOfTime reports whether a text is all or part of a time, in any format: its letters spell the
// month or weekday, and its digits follow one of the usual orders.
func isOfTime(at model.Time, value string) bool {
	digits, letters := "", ""
	for _, c := range value {
		switch {
		case '0' <= c && c <= '9':
			digits += string(c)
		case 'a' <= c|0x20 && c|0x20 <= 'z':
			letters += string(c)
		}
	}
	std := at.Std()
	orders := strings.ReplaceAll(std.Format("20060102150405.000000000 02012006150405 021504052006 ")+strconv.FormatInt(std.Unix(), 10), ".", "")
	return strings.Contains(orders, digits) && strings.Contains(std.Format("MonJan"), letters) && digits+letters != ""
}
