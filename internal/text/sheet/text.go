package sheet

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"banyan/model"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
)

// Options supplies what cannot be detected from the file. The zero value is usable.
type Options struct {
	Encoding     string   // of a text file without a byte order mark; empty to detect it
	Sheet        string   // of a workbook; empty for the one that holds a table
	Columns      []string // the expected columns, used to choose the sheet
	Milliseconds bool     // keep milliseconds in a workbook's times, instead of rounding to seconds

	// Fits is an optional filter: a sheet is only chosen if Fits accepts its table.
	Fits func(*model.Sheet) bool
}

// IsWorkbook reports whether a file is a ZIP archive, as .xlsx files are.
func IsWorkbook(source []byte) bool { return bytes.HasPrefix(source, []byte("PK\x03\x04")) }

// IsUTF16 reports whether a file begins with a byte order mark of UTF-16.
func IsUTF16(source []byte) bool {
	return bytes.HasPrefix(source, []byte("\xff\xfe")) || bytes.HasPrefix(source, []byte("\xfe\xff"))
}

// Read returns a file as CSV text. An error about one line is a *model.SheetError.
func Read(source []byte, o Options) (string, error) {
	// Without a byte order mark, UTF-16 shows in the zero bytes of its first two characters.
	var littleEndian, bigEndian bool
	if len(source) >= 4 {
		littleEndian = source[0] != 0 && source[1] == 0 && source[3] == 0
		bigEndian = source[1] != 0 && source[0] == 0 && source[2] == 0
	}

	switch name := o.Encoding; {
	case IsWorkbook(source):
		return readWorkbook(source, o)
	case bytes.HasPrefix(source, []byte("\xd0\xcf\x11\xe0")):
		return "", errors.New("it is an .xls or password-protected workbook: save it as .xlsx without a password, or as CSV")
	case o.Sheet != "":
		return "", errors.New("a sheet is named, and the file is not a workbook")
	case bytes.HasPrefix(source, []byte("\xff\xfe\x00\x00")), bytes.HasPrefix(source, []byte("\x00\x00\xfe\xff")):
		return "", errors.New("it is in UTF-32: save it as UTF-8")
	case bytes.HasPrefix(source, []byte("\xff\xfe")), littleEndian:
		return decode(source, "utf-16le")
	case bytes.HasPrefix(source, []byte("\xfe\xff")), bigEndian:
		return decode(source, "utf-16be")
	case name != "" && !bytes.HasPrefix(source, []byte("\uFEFF")):
		return decode(source, name)
	case utf8.Valid(source):
		return string(source), nil
	}
	if at := firstNonWestern(source); at >= 0 {
		return "", errorAt(string(source), at, "this line is not UTF-8, and the file does not look like Windows-1252: save it as CSV UTF-8")
	}
	return decode(source, "windows-1252")
}

func errorAt(text string, at int, detail string) error {
	return &model.SheetError{Line: 1 + strings.Count(text[:at], "\n"), Column: 1, Detail: detail}
}

func decode(source []byte, name string) (string, error) {
	from, err := htmlindex.Get(name)
	if err != nil {
		return "", fmt.Errorf("%.40q is not a known encoding: use a name like windows-1250, macintosh or shift_jis", name)
	}
	text, err := from.NewDecoder().String(string(source))
	if err != nil {
		return "", fmt.Errorf("it is not in %s: %w", name, err)
	}
	if at := strings.IndexRune(text, utf8.RuneError); at >= 0 {
		return "", errorAt(text, at, "this line is not valid "+strings.ToUpper(name)+": save the file as CSV UTF-8")
	}
	return text, nil
}

// firstNonWestern returns the offset of the first evidence that source is not Windows-1252, or -1.
// Nearly all bytes are valid in that encoding, so it looks for what other encodings turn into: long
// runs of accented letters, rare symbols, signs inside words, and valid UTF-8 next to damaged bytes.
func firstNonWestern(source []byte) int {
	letter := func(at int) bool {
		return at >= 0 && at < len(source) && unicode.IsLetter(charmap.Windows1252.DecodeByte(source[at]))
	}
	run := 0
	for i := range source {
		if source[i] < utf8.RuneSelf {
			run = 0
			continue
		}
		if _, size := utf8.DecodeRune(source[i:]); size > 1 && source[i] != 0xdf { // ß and a sign can form valid UTF-8 by chance
			for at := 0; ; at += size { // this is damaged UTF-8: report the first invalid byte
				var r rune
				if r, size = utf8.DecodeRune(source[at:]); r == utf8.RuneError && size <= 1 {
					return at
				}
			}
		}
		r := charmap.Windows1252.DecodeByte(source[i])
		accented := r >= 'À' && r <= 'ÿ' && r != '÷'
		signBesideWord := strings.ContainsRune("€£§©®™±²³½«»„“”‘—…•¿¡", r) && (!letter(i-1) || !letter(i+1))
		usual := accented || strings.ContainsRune("’–´·œ°µºª\u00a0", r) || signBesideWord
		run++
		if run > 3 || !usual {
			return i
		}
	}
	return -1
}
