package store

import (
	"encoding/binary"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"banyan/model"
)

// maxQueried limits the words in one query.
const maxQueried = 32

// asciiWords has each ASCII letter in lower case, each digit as it is, and a space for all else.
var asciiWords = func() (table [utf8.RuneSelf]byte) {
	for c := range table {
		if table[c] = ' '; isWordRune(rune(c)) {
			table[c] = byte(unicode.ToLower(rune(c)))
		}
	}
	return table
}()

// appendWords appends the words of a text in lower case, each followed by a space. A word is a run
// of letters and digits in any script.
func appendWords(to, text []byte) []byte {
	n, last := len(to), byte(' ')
	to = slices.Grow(to, 2*len(text)+1) // a letter's lower case can be longer
	to = to[:cap(to)]
	for i := 0; i < len(text); i++ {
		c := byte(' ')
		if text[i] < utf8.RuneSelf {
			c = asciiWords[text[i]]
		} else {
			r, size := utf8.DecodeRune(text[i:])
			if i += size - 1; isWordRune(r) {
				n += utf8.EncodeRune(to[n:], unicode.ToLower(r)) - 1
				c = to[n]
			}
		}
		to[n] = c
		n += (int(c^' '|(last^' ')) + 255) >> 8 // 0 for a second space; a branch would often be mispredicted
		last = c
	}

	if to = to[:n]; last != ' ' {
		to = append(to, ' ')
	}
	return to
}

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
		found := strings.Fields(string(appendWords(nil, []byte(term))))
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

func isWordRune(r rune) bool {
	return r != utf8.RuneError && (unicode.IsLetter(r) || unicode.IsDigit(r) || unicode.Is(unicode.Mn, r))
}

// appendFolded appends a text in lower case, with one space for each run of white space.
func appendFolded(to []byte, text string) []byte {
	for len(text) > 0 {
		afterSpace := len(to) > 0 && to[len(to)-1] == ' '
		if lower, plain := foldEight(text); plain && (!afterSpace || text[0] != ' ') {
			to, text = binary.LittleEndian.AppendUint64(to, lower), text[8:]
			continue
		}

		r, size := utf8.DecodeRuneInString(text)
		text = text[size:]
		if !unicode.IsSpace(r) {
			to = utf8.AppendRune(to, unicode.ToLower(r))
		} else if !afterSpace {
			to = append(to, ' ')
		}
	}
	return to
}

// foldEight returns the first eight bytes of a text in lower case, if they are printable ASCII
// without adjacent spaces. Most of a log is, and a scan for words spends its time here.
func foldEight(text string) (lower uint64, plain bool) {
	const each, high = 0x0101010101010101, 0x8080808080808080
	if len(text) < 8 {
		return 0, false
	}
	eight := binary.LittleEndian.Uint64([]byte(text[:8]))
	below := func(c uint64) uint64 { return ^(eight + (0x80-c)*each) & high }

	spaces, capitals := below(' '+1), below('Z'+1)&^below('A')
	return eight | capitals>>2, eight&high|below(' ')|spaces&(spaces<<8) == 0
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

// hasLiteral reports whether a text has a literal that does not begin or, unless it is open, end in the
// middle of a word.
func hasLiteral(text, literal string, open bool) bool {
	splitsWord := func(at int) bool {
		before, _ := utf8.DecodeLastRuneInString(text[:at])
		after, _ := utf8.DecodeRuneInString(text[at:])
		return isWordRune(before) && isWordRune(after)
	}
	for from := 0; ; from++ {
		at := strings.Index(text[from:], literal)
		if at < 0 {
			return false
		}
		if from += at; !splitsWord(from) && (open || !splitsWord(from+len(literal))) {
			return true
		}
	}
}

// In reports whether a message has all terms.
func (w Words) In(message string) bool {
	var scratch [512]byte
	has, _ := w.in(message, scratch[:0])
	return has
}
