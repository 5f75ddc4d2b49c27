package model

import (
	"regexp"
	"strings"
)

// A formula can start a cell, or follow a semicolon or a line break, where some spreadsheets start a new
// cell. Apostrophes count as part of it, so that text which already has them comes back with them.
const (
	cellStart    = `(^|[;\n])`
	formulaStart = `('*[\pZ\t\v\f\r\x{85}"]*[-=+@－＝＋＠])`
)

var (
	bareFormula    = regexp.MustCompile(cellStart + formulaStart)
	escapedFormula = regexp.MustCompile(cellStart + `'` + formulaStart)
)

// EscapeFormula prevents CSV injection: it puts an apostrophe before text that a spreadsheet would run as
// a formula. ParseSheet reverses it.
func EscapeFormula(text string) string { return bareFormula.ReplaceAllString(text, "$1'$2") }

func unescapeFormula(text string) string {
	if !strings.Contains(text, "'") {
		return text
	}
	return escapedFormula.ReplaceAllString(text, "$1$2")
}
