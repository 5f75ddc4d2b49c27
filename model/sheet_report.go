package model

import (
	"fmt"
	"strings"
)

// ColumnName names a column in a message: by its header in quotes, or else by its number.
func (s *Sheet) ColumnName(column int) string {
	if name := s.Header[column].Text; name != "" {
		return fmt.Sprintf("%.40q", name)
	}
	return fmt.Sprint("column ", column+1)
}

// Footer returns those of LeftOut that stand below the last row, or nil.
func (s *Sheet) Footer() []Cell {
	for i, c := range s.LeftOut {
		if len(s.Rows) > 0 && c.Line > s.Rows[len(s.Rows)-1][0].Line {
			return s.LeftOut[i:]
		}
	}
	return nil
}

// Report says in one line which columns an import uses for what, and which columns and lines it leaves out.
// roles has what each used column is for. In a workbook, lines are counted as rows.
func (s *Sheet) Report(roles map[int]string, isWorkbook bool) string {
	hasText := make([]bool, len(s.Header))
	for _, row := range s.Rows {
		for i, c := range row[:min(len(row), len(s.Header))] {
			hasText[i] = hasText[i] || c.Text != ""
		}
	}
	var used, unused, lines []string
	for i, c := range s.Header {
		switch role, isUsed := roles[i]; {
		case isUsed && strings.EqualFold(role, c.Text):
			used = append(used, s.ColumnName(i))
		case isUsed:
			used = append(used, s.ColumnName(i)+" as "+role)
		case hasText[i]:
			unused = append(unused, s.ColumnName(i))
		}
	}
	seen := map[string]bool{}
	for _, c := range s.LeftOut {
		if isWorkbook {
			c.Line = c.Record
		}
		if !seen[c.Text] {
			lines = append(lines, fmt.Sprintf("%d %.40q", c.Line, c.Text))
		}
		seen[c.Text] = true
	}
	if repeated := len(s.LeftOut) - len(lines); repeated > 0 {
		lines = append(lines, fmt.Sprintf("and %d that repeat them", repeated))
	}

	var parts []string
	add := func(label string, items []string) {
		const maxItems = 50
		if len(items) > maxItems {
			items = append(items[:maxItems], fmt.Sprintf("and %d more", len(items)-maxItems))
		}
		if len(items) > 0 {
			parts = append(parts, label+strings.Join(items, ", "))
		}
	}
	add("columns used: ", used)
	add("columns left out: ", unused)
	add("lines left out: ", lines)
	return strings.Join(parts, "; ")
}
