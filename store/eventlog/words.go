package eventlog

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"banyan/model"
)

// maxQueried limits the words in one query.
const maxQueried = 32

// Words are the terms of a full-text query. An event matches if its message has all of them, in any
// case and order:
//
//	link          a word
//	link*         a word that begins so
//	192.168.1.10  a term with punctuation: as written, and not within a longer word or number
//	"link down"   a phrase: as written, with any white space between its words
//
// The index knows single words only. A literal (a term with punctuation, or a phrase) is therefore
// listed twice: its words select candidates, and the literal itself is checked against their text.
type Words []string

// Markers for elements of Words that are not plain words.
const (
	literalMark  = `"` // before a literal, which ends with literalMark, or with * if it is a prefix
	anywhereMark = "@anywhere"
)

// ParseWords reads a query.
func ParseWords(text string) (Words, error) {
	var words, literals Words
	for rest := strings.TrimSpace(text); rest != ""; rest = strings.TrimSpace(rest) {
		var term string
		var open, quoted bool
		term, rest, open, quoted = cutTerm(rest)
		found := strings.FieldsFunc(string(appendFolded(nil, term)), func(r rune) bool { return !isWordRune(r) })
		if len(found) == 0 && !quoted || term == "" {
			continue
		}
		end := literalMark
		if last, _ := utf8.DecodeLastRuneInString(term); open && isWordRune(last) {
			found[len(found)-1], end = found[len(found)-1]+"*", "*"
		}
		if strings.ContainsFunc(term, func(r rune) bool { return !isWordRune(r) }) {
			literals = append(literals, literalMark+string(appendFolded(nil, term))+end)
		}
		words = append(words, found...)
	}

	slices.Sort(words)
	words = slices.Compact(words)
	if len(words) == 0 && text != "" || len(words) > maxQueried {
		return nil, model.Errorf(model.KindInvalid, "%.100q has %d words: a search needs 1 to %d, made of letters and digits", text, len(words), maxQueried)
	}
	slices.Sort(literals)
	if literals = slices.Compact(literals); len(literals) > maxQueried {
		return nil, model.Errorf(model.KindInvalid, "%.100q has %d phrases and terms with punctuation: a search can have at most %d", text, len(literals), maxQueried)
	}
	return append(words, literals...), nil
}

// cutTerm takes the first term off a query. A quote opens a phrase only at the start of a term.
func cutTerm(query string) (term, rest string, open, quoted bool) {
	query, quoted = strings.CutPrefix(query, `"`)
	if phrase, after, closed := strings.Cut(query, `"`); quoted && closed {
		return strings.TrimSpace(phrase), after, strings.HasPrefix(after, "*"), true
	}
	if end := strings.IndexFunc(query, unicode.IsSpace); end >= 0 {
		query, rest = query[:end], query[end:]
	}
	return strings.Trim(query, "*"), rest, strings.HasSuffix(query, "*"), false
}

// Anywhere returns a query whose terms may also occur in an event's host or program. The index does
// not cover those, so such a query scans all events in its time range.
func (w Words) Anywhere() Words {
	if len(w) == 0 || w.IsAnywhere() {
		return w
	}
	return append(slices.Clip(w), anywhereMark)
}

// IsAnywhere reports whether the query came from Anywhere.
func (w Words) IsAnywhere() bool { return len(w) > 0 && w[len(w)-1] == anywhereMark }

// IsPlain reports whether the query asks for nothing but single words of the message.
func (w Words) IsPlain() bool { return !slices.ContainsFunc(w, isMarked) }

func isMarked(element string) bool {
	return element == anywhereMark || strings.HasPrefix(element, literalMark)
}

// originFields name the program or the host of an event, besides its source.
var originFields = []string{"app_name", "logger", "SYSLOG_IDENTIFIER", "service.name", "resource.service.name", "host", "from"}

// searched returns the text of an event that the query examines. A phrase cannot span two parts.
func (w Words) searched(e *model.Event) string {
	if !w.IsAnywhere() {
		return e.Message
	}
	text := e.Message + "\x00" + e.Source
	for _, f := range e.Fields {
		if f.Value.Type() == model.TypeString && slices.Contains(originFields, f.Name) {
			text += "\x00" + f.Value.Text()
		}
	}
	return text
}

// in reports whether a message has all terms. It reuses and returns scratch.
func (w Words) in(message string, scratch []byte) (bool, []byte) {
	scratch = appendFolded(scratch[:0], message)
	for _, term := range w {
		sought, open := strings.CutSuffix(term, "*")
		if literal, is := strings.CutPrefix(term, literalMark); is {
			sought = literal[:len(literal)-1]
		}
		if term != anywhereMark && !hasLiteral(borrowed(scratch), sought, open) {
			return false, scratch
		}
	}
	return true, scratch
}

// In reports whether a message has all terms.
func (w Words) In(message string) bool {
	var scratch [512]byte
	has, _ := w.in(message, scratch[:0])
	return has
}
