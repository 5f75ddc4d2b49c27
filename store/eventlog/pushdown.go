package eventlog

import (
	"slices"
	"strings"
	"unicode"

	"banyan/model"
	"banyan/store/eventlog/columnar"
)

// Pushdown restates parts of a query's Wanted and Where in a form that is checked before an
// event is built, and on all CPUs. It must admit every event that those admit; they still decide.
// The zero value admits all.
type Pushdown struct {
	Source, Name string   // empty for any
	Contains     []string // substrings of the message
	// Test must be safe for concurrent use and must not retain the event. The event has no raw
	// bytes, and has message, fields, count and time only if flagged below.
	Test                         func(*model.KeptEvent) bool
	Message, Fields, Count, Time bool
	// AnyDigits means that Test's result does not depend on which digits the message has.
	AnyDigits bool
	// Exact means that Where holds for every wanted event that Test admits, so counts can skip Where.
	Exact bool
}

// columns returns the columns that Test needs.
func (p *Pushdown) columns() (columns columnar.Columns) {
	for column, needed := range map[columnar.Columns]bool{
		columnar.Message: p.Message && !p.AnyDigits, columnar.MessageTemplate: p.Message && p.AnyDigits,
		columnar.Fields: p.Fields, columnar.Header: p.Count, columnar.Time: p.Time,
	} {
		if needed {
			columns |= column
		}
	}
	return columns
}

// blockQuery returns the part of a query that package columnar can evaluate.
func (q *Query) blockQuery() *columnar.Query {
	b := &columnar.Query{
		After: int64(q.After), Before: int64(q.Before), Newest: q.Newest, Severity: int64(q.Least),
		Timed: q.committedTo != 0, From: q.committedFrom, To: q.committedTo, Words: q.Words.whole(),
	}
	exact := q.messageTest()
	terms := slices.Concat(exact.contains, exact.words)
	if len(terms) == 0 {
		return b
	}
	// Digits are word characters, so a message template has the same word boundaries as the message.
	b.Template = messageTest{templates(exact.contains), templates(exact.words)}.holds
	if slices.ContainsFunc(terms, func(term string) bool { return strings.ContainsAny(term, "0123456789") }) {
		b.Message = exact.holds
	}
	return b
}

// messageTest returns what a query asks of the message alone.
func (q *Query) messageTest() messageTest {
	exact := messageTest{contains: slices.Clone(q.Pushdown.Contains)}
	if !q.Words.IsAnywhere() {
		exact.words = q.Words
	}
	for _, word := range exact.words {
		// Case folding does not change a number or an address, so search for it as a substring, which is
		// much faster than matching a word.
		if text := strings.Trim(word, literalMark+"*"); !strings.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII || r == ' ' || unicode.IsLetter(r) }) {
			exact.contains = append(exact.contains, text)
		}
	}
	return exact
}

func templates(texts []string) (all []string) {
	for _, text := range texts {
		all = append(all, columnar.Template(text))
	}
	return all
}

type messageTest struct {
	contains []string
	words    Words
}

func (t messageTest) holds(message string) bool {
	for _, text := range t.contains {
		if !strings.Contains(message, text) {
			return false
		}
	}
	return len(t.words) == 0 || t.words.In(message)
}
