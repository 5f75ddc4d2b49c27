package model

import (
	"errors"
	"regexp"
	"strings"
)

// ErrAmbiguousNumber is wrapped in the error for a number like 1.234, whose point or comma can be a
// decimal mark or a thousands separator.
var ErrAmbiguousNumber = errors.New("its mark can be a decimal mark or separate thousands")

// spreadsheetBooleans are TRUE and FALSE as localised spreadsheets save them.
var spreadsheetBooleans = map[string]bool{
	"1": true, "y": true, "wahr": true, "vrai": true, "verdadero": true, "verdadeiro": true, "vero": true,
	"waar": true, "prawda": true, "pravda": true, "sant": true, "sand": true, "sann": true, "tosi": true, "истина": true,
	"0": false, "n": false, "falsch": false, "faux": false, "falso": false,
	"onwaar": false, "fałsz": false, "nepravda": false, "falskt": false, "falsk": false, "usann": false, "epätosi": false, "ложь": false,
}

// Value parses a cell like ParseText. column is the cell's column, or -1 for text that combines
// several. It also accepts what spreadsheets save: localised booleans, decimal commas, and
// thousands separators.
func (s *Sheet) Value(t Type, column int, text string) (Value, error) {
	if t != TypeString {
		text = strings.TrimSpace(text)
	}
	switch t {
	case TypeBool:
		if value, known := spreadsheetBooleans[strings.ToLower(text)]; known {
			return Bool(value), nil
		}
	case TypeDuration:
		if whole, rest, found := strings.Cut(text, ","); found && (s.Separator == ';' || len(rest)-len(strings.TrimLeft(rest, "0123456789")) != 3) {
			text = whole + "." + rest
		}
	case TypeTime:
		text = strings.Replace(text, " ", "T", 1)
	case TypeInt64, TypeFloat64:
		return s.parseNumber(t, column, text)
	}
	return ParseText(t, text)
}

var (
	// numberPattern captures the sign, the digits with their separators, and the exponent.
	numberPattern   = regexp.MustCompile(`^([-+]?)([.,]?\d[\d.,' ]*)([eE][-+]?\d+)?$`)
	groupedDigits   = regexp.MustCompile(`^\d*$|^[1-9]\d{0,2}(?:(?:,\d{3})+|(?:\.\d{3})+|(?:'\d{3})+|(?: \d{3})+)$`)
	ambiguousNumber = regexp.MustCompile(`^[1-9]\d{0,2}[.,]\d{3}$`)
	groupMarks      = strings.NewReplacer(".", "", ",", "", "'", "", " ", "")
	numberSigns     = strings.NewReplacer("\u2212", "-", "\u00a0", " ", "\u202f", " ", "\u2019", "'")
)

// decimalMark returns the decimal mark that digits use, or 0 if there is none or it is ambiguous.
func decimalMark(digits string) byte {
	at := strings.LastIndexAny(digits, ".,")
	if at < 0 || ambiguousNumber.MatchString(digits) {
		return 0
	}
	if strings.IndexByte(digits, digits[at]) < at { // it occurs twice, so it separates thousands
		return '.' + ',' - digits[at] // the other of the two characters
	}
	return digits[at]
}

// columnMark returns the decimal mark that a column's numbers use: 0 for none, '?' for both.
func (s *Sheet) columnMark(column int) byte {
	mark, known := s.marks[column]
	if known || column < 0 {
		return mark
	}
	for _, row := range s.Rows {
		if column >= len(row) {
			continue
		}
		if parts := numberPattern.FindStringSubmatch(numberSigns.Replace(row[column].Text)); parts != nil {
			if cellMark := decimalMark(parts[2]); cellMark != 0 && mark == 0 {
				mark = cellMark
			} else if cellMark != 0 && cellMark != mark {
				mark = '?'
			}
		}
	}
	if s.marks == nil {
		s.marks = map[int]byte{}
	}
	s.marks[column] = mark
	return mark
}

// parseNumber parses a number in any locale, by rewriting it in the form that ParseText accepts.
func (s *Sheet) parseNumber(t Type, column int, text string) (Value, error) {
	parts := numberPattern.FindStringSubmatch(numberSigns.Replace(text))
	if parts == nil {
		v, err := ParseText(t, text)
		if err != nil {
			err = invalidf("%s is not a number: write one, or leave the cell empty", quoted(text))
		}
		return v, err
	}
	sign := strings.TrimPrefix(parts[1], "+")
	digits := parts[2]
	exponent := parts[3]
	mark := decimalMark(digits)
	if ambiguousNumber.MatchString(digits) {
		// The other numbers of the column decide. Without any, the field separator suggests the
		// locale. That guess is not used if it would turn a float such as 1,234 into 1234, or the
		// integer 1.000 into 1.
		localeMark := byte('.')
		if s.Separator == ';' {
			localeMark = ','
		}
		separator := digits[len(digits)-4]
		likelyFraction := t == TypeFloat64 && separator == localeMark
		likelyThousands := t == TypeInt64 && separator != localeMark && s.Separator != '\t'
		mark = s.columnMark(column)
		if exponent != "" {
			mark = separator
		} else if mark == 0 && (likelyFraction || likelyThousands) {
			mark = localeMark
		}
		if mark == 0 || mark == '?' {
			return Value{}, invalidf("%s is ambiguous: %w; write a whole number without it, and a fraction with a fourth decimal", quoted(text), ErrAmbiguousNumber)
		}
	}
	whole, fraction := digits, ""
	if mark != 0 {
		whole, fraction, _ = strings.Cut(digits, string(mark))
	}
	if !groupedDigits.MatchString(whole) || strings.ContainsAny(fraction, ".,' ") {
		return Value{}, invalidf("%s is not a number: its separators are misplaced", quoted(text))
	}
	whole = strings.TrimLeft(groupMarks.Replace(whole), "0")
	if whole == "" {
		whole = "0"
	}
	if fraction = strings.TrimRight(fraction, "0"); fraction != "" {
		whole += "." + fraction
	}
	return ParseText(t, sign+whole+exponent)
}
