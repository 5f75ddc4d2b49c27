package model

import (
	"strings"
	"unicode"
)

// splitter reads RFC 4180 records. encoding/csv is unsuitable: it accepts a quote within a field
// (19" rack) only in a mode where an unclosed quote swallows the rest of the file, and it accepts
// neither spaces after a closing quote nor carriage returns as line ends.
type splitter struct {
	text      string
	separator byte
	pos       int
	line      int // from 1
	lineStart int
}

// splitRecords returns the records that are not empty, until they have more than limit cells.
func splitRecords(text string, separator byte, limit int) (records [][]Cell, truncated bool, err error) {
	s := splitter{text: text, separator: separator, line: 1}
	var row []Cell
	for record := 1; s.pos < len(text); record++ {
		row = row[:0]
		for more := true; more; {
			if len(row) >= limit {
				return records, true, nil
			}
			cell := Cell{Line: s.line, Column: s.pos - s.lineStart + 1, Record: record}
			if cell.Text, err = s.field(); err != nil {
				return records, false, err
			}
			row = append(row, cell)
			if more = s.pos < len(text) && text[s.pos] == separator; more {
				s.pos++
			}
		}
		s.lineEnd()
		if filledWidth(row) > 0 {
			records = append(records, append([]Cell(nil), row...))
			limit = limit - len(row)
		}
	}
	return records, false, nil
}

// lineEnd consumes \n, \r\n or \r, and reports whether there was one.
func (s *splitter) lineEnd() bool {
	switch rest := s.text[s.pos:]; {
	case strings.HasPrefix(rest, "\r\n"):
		s.pos += 2
	case strings.HasPrefix(rest, "\r\r\n"): // what Python's csv module writes on Windows by mistake
		s.pos += 3
	case rest != "" && (rest[0] == '\r' || rest[0] == '\n'):
		s.pos++
	default:
		return false
	}
	s.line, s.lineStart = s.line+1, s.pos
	return true
}

// unquoted consumes an unquoted field, up to the next separator or line end, and trims spaces.
func (s *splitter) unquoted() string {
	start := s.pos
	for s.pos < len(s.text) && !s.endsField(s.text[s.pos]) {
		s.pos++
	}
	return strings.TrimFunc(s.text[start:s.pos], isPadding)
}

func (s *splitter) endsField(c byte) bool { return c == s.separator || c == '\n' || c == '\r' }

// isPadding reports whether r is white space, NUL, a zero-width space or a byte order mark.
func isPadding(r rune) bool {
	invisible := r == 0 || r == '\u200b' || r == '\uFEFF'
	return unicode.IsSpace(r) || invisible
}

// field consumes one field, which may be quoted.
func (s *splitter) field() (string, error) {
	for s.pos < len(s.text) && s.text[s.pos] == ' ' {
		s.pos++
	}
	if s.pos == len(s.text) || s.text[s.pos] != '"' {
		return s.unquoted(), nil
	}
	problem := &SheetError{Line: s.line, Column: s.pos - s.lineStart + 1, Detail: "the quote that opens this cell is not closed"}
	var text strings.Builder
	for s.pos++; s.pos < len(s.text); {
		switch {
		case s.lineEnd():
			text.WriteByte('\n')
		case strings.HasPrefix(s.text[s.pos:], `""`):
			text.WriteByte('"')
			s.pos += 2
		case s.text[s.pos] == '"':
			s.pos++
			if s.unquoted() != "" {
				problem.Detail = "text follows the closing quote of this cell"
				return "", problem
			}
			return text.String(), nil
		default:
			text.WriteByte(s.text[s.pos])
			s.pos++
		}
	}
	return "", problem
}
