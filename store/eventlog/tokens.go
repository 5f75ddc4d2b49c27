package eventlog

import (
	"encoding/binary"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// asciiWords has each ASCII letter in lower case, each digit as it is, and a space for all else.
var asciiWords = func() (table [utf8.RuneSelf]byte) {
	for c := range table {
		table[c] = ' '
		if isWordRune(rune(c)) {
			table[c] = byte(unicode.ToLower(rune(c)))
		}
	}
	return table
}()

// appendWords appends the words of a text in lower case, each followed by a space. A word is a run
// of letters and digits in any script that separates its words.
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
			i += size - 1
			if continuesWord(r) {
				n += utf8.EncodeRune(to[n:], unicode.ToLower(r)) - 1
				c = to[n]
			}
		}
		to[n] = c
		n += (int(c^' '|(last^' ')) + 255) >> 8 // 0 for a second space; a branch would often be mispredicted
		last = c
	}

	to = to[:n]
	if last != ' ' {
		to = append(to, ' ')
	}
	return to
}

func isWordRune(r rune) bool {
	return unicode.IsLetter(r) || unicode.IsDigit(r) || unicode.Is(unicode.Mn, r)
}

// isUnspaced reports whether a letter is of a script that has no spaces between its words. A word
// may begin and end at any such letter.
func isUnspaced(r rune) bool {
	const firstThai, longVowel = 0x0e00, 'ー' // the mark belongs to both kana, and so to no script
	if r < firstThai {
		return false
	}
	return r == longVowel || unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Thai, unicode.Lao, unicode.Khmer, unicode.Myanmar)
}

func continuesWord(r rune) bool { return isWordRune(r) && !isUnspaced(r) }

// isFiltered reports whether the Bloom filters can be asked for a word of a query. They cannot for
// scripts without spaces, or for a word with σ, which they may hold with the final form ς instead.
func isFiltered(word string) bool {
	return !strings.ContainsFunc(word, func(r rune) bool { return r == 'σ' || isUnspaced(r) })
}

// appendFolded appends a text in lower case, with one space for each run of white space.
func appendFolded(to []byte, text string) []byte {
	for len(text) > 0 {
		afterSpace := len(to) > 0 && to[len(to)-1] == ' '
		if lower, plain := foldEight(text); plain && (!afterSpace || text[0] != ' ') {
			to = binary.LittleEndian.AppendUint64(to, lower)
			text = text[8:]
			continue
		}

		r, size := utf8.DecodeRuneInString(text)
		text = text[size:]
		if r == 'ς' {
			r = 'σ' // both are Σ
		}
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

	spaces := below(' ' + 1)
	capitals := below('Z'+1) &^ below('A')
	return eight | capitals>>2, eight&high|below(' ')|spaces&(spaces<<8) == 0
}

// hasLiteral reports whether a text contains a literal that neither begins nor ends in the middle of
// a word. If open is set, the literal is a prefix and may end anywhere.
func hasLiteral(text, literal string, open bool) bool {
	splitsWord := func(at int) bool {
		before, _ := utf8.DecodeLastRuneInString(text[:at])
		after, _ := utf8.DecodeRuneInString(text[at:])
		return continuesWord(before) && continuesWord(after)
	}
	for from := 0; ; from++ {
		at := strings.Index(text[from:], literal)
		if at < 0 {
			return false
		}
		from += at
		if !splitsWord(from) && (open || !splitsWord(from+len(literal))) {
			return true
		}
	}
}
