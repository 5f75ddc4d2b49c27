package settingsfile

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"banyan/model"
)

// scalarText returns text as a YAML scalar, double-quoted if any parser could read it as something
// else. Inside { } and [ ], flow must be true, which quotes more.
func scalarText(text string, flow bool) string {
	if isPlain(text, flow) {
		return text
	}
	return strconv.Quote(text) // YAML supports all of Go's escapes
}

func isPlain(text string, flow bool) bool {
	badEnd := strings.HasSuffix(text, ":") || strings.HasSuffix(text, " ")
	hasSyntax := strings.Contains(text, ": ") || strings.Contains(text, " #")
	if text == "" || badEnd || hasSyntax {
		return false
	}
	for i, r := range text {
		letter := unicode.IsLetter(r) && r != '\uFEFF'
		digit := r >= '0' && r <= '9'
		safeAnywhere := letter || digit || strings.ContainsRune("/_", r)
		safeInside := strings.ContainsRune(" .:@+*=()-;", r) || !flow && r == ','
		if !safeAnywhere && (i == 0 || !safeInside) {
			return false
		}
	}
	switch strings.ToLower(text) {
	case "null", "true", "false", "yes", "no", "on", "off", "y", "n":
		return false
	}
	return strings.ContainsFunc(text, func(r rune) bool { return unicode.IsLetter(r) || r == '/' }) && !isNumber(text)
}

// isNumber reports whether some YAML parser could read text as a number.
func isNumber(text string) bool {
	_, intErr := strconv.ParseInt(text, 0, 64)
	_, floatErr := strconv.ParseFloat(text, 64)
	digits := text[0] >= '0' && text[0] <= '9' && strings.Trim(text, "0123456789_.:+-xoabcdefABCDEF") == "" // 12:30, 1_000, 0o17
	return intErr == nil || floatErr == nil || digits
}

// valueText formats a value for a file: on one line, or with one line per row for a table.
func valueText(v model.Value, s *Setting) string {
	if v.Type() == model.TypeTable {
		return tableText(v.Table(), s)
	}
	return cellText(v, false)
}

func cellText(v model.Value, flow bool) string {
	switch v.Type() {
	case model.TypeNone:
		return "~"
	case model.TypeString:
		return scalarText(v.Text(), flow)
	case model.TypeRef:
		to, inside := v.Ref()
		if !inside {
			return "~"
		}
		return scalarText(to.String(), flow)
	case model.TypeFloat64:
		switch f := v.Float64(); {
		case math.IsNaN(f):
			return ".nan"
		case math.IsInf(f, 1):
			return ".inf"
		case math.IsInf(f, -1):
			return "-.inf"
		}
		return v.String()
	case model.TypeDuration:
		text := v.String() // 1h0m0s
		if strings.HasSuffix(text, "m0s") {
			text = strings.TrimSuffix(text, "0s")
		}
		if strings.HasSuffix(text, "h0m") {
			text = strings.TrimSuffix(text, "0m")
		}
		return text
	case model.TypeTime, model.TypeBool, model.TypeInt64:
		if text := v.String(); text != "" {
			return text
		}
		return `""`
	default:
		return strconv.Quote(v.String()) // base64
	}
}

func tableText(t *model.Table, s *Setting) string {
	if usual := s.Default.Table(); usual == nil || !slices.Equal(usual.Columns, t.Columns) {
		return explicitText(t)
	}
	if len(t.Rows) == 0 {
		return "[]"
	}
	var text strings.Builder
	for _, row := range t.Rows {
		text.WriteString("\n  - {")
		first := true
		for i, cell := range row {
			if cell.IsNone() {
				continue
			}
			if !first {
				text.WriteString(", ")
			}
			first = false
			text.WriteString(scalarText(t.Columns[i].Name, true) + ": " + cellText(cell, true))
		}
		text.WriteString("}")
	}
	return text.String()
}

// explicitText formats a table together with its column definitions.
func explicitText(t *model.Table) string {
	var columns, rows []string
	for _, c := range t.Columns {
		columns = append(columns, scalarText(c.Name, true)+": "+c.Type.String())
	}
	for _, row := range t.Rows {
		var cells []string
		for _, cell := range row {
			cells = append(cells, cellText(cell, true))
		}
		rows = append(rows, "\n    - ["+strings.Join(cells, ", ")+"]")
	}
	text := "\n  columns: {" + strings.Join(columns, ", ") + "}"
	if len(rows) == 0 {
		return text + "\n  rows: []"
	}
	return text + "\n  rows:" + strings.Join(rows, "")
}
