package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"banyan/model"
)

// Clean makes untrusted text safe for a terminal. Control characters, such as those that move the
// cursor, change colours, reverse the text direction or start a line, become escapes like \x1b.
func Clean(text string) string {
	if isPrintableASCII(text) {
		return text
	}
	var out strings.Builder
	for at := 0; at < len(text); {
		r, size := utf8.DecodeRuneInString(text[at:])
		switch {
		case r == utf8.RuneError && size == 1:
			fmt.Fprintf(&out, `\x%02x`, text[at])
		case isDisplayable(r):
			out.WriteRune(r)
		default:
			out.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
		}
		at += size
	}
	return out.String()
}

// isPrintableASCII is the fast path: such text needs no escaping.
func isPrintableASCII(text string) bool {
	for i := range len(text) {
		if text[i] < ' ' || text[i] > '~' {
			return false
		}
	}
	return true
}

// isDisplayable reports whether a terminal only displays r. Zero-width joiners pass, since some scripts
// need them.
func isDisplayable(r rune) bool { return unicode.IsGraphic(r) || r == 0x200C || r == 0x200D }

// Table aligns rows of text in columns. Cells are escaped with Clean when they are added.
type Table struct{ Rows [][]string }

// Add appends a row.
func (t *Table) Add(cells ...string) {
	row := make([]string, len(cells))
	for i, cell := range cells {
		row[i] = Clean(cell)
	}
	t.Rows = append(t.Rows, row)
}

// Write prints the table, with two spaces between columns and none at the end of a line.
func (t *Table) Write(w io.Writer) error {
	var widths []int
	for _, row := range t.Rows {
		for i, cell := range row {
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = max(widths[i], screen.StringWidth(cell))
		}
	}
	var out bytes.Buffer
	for _, row := range t.Rows {
		var line strings.Builder
		for i, cell := range row {
			line.WriteString(screen.FillRight(cell, widths[i]+2))
		}
		out.WriteString(strings.TrimRight(line.String(), " "))
		out.WriteByte('\n')
	}
	_, err := w.Write(out.Bytes())
	return err
}

// Printf prints to standard output. The caller must escape untrusted text with Clean.
func (c *Invocation) Printf(format string, args ...any) error {
	_, err := fmt.Fprintf(c.Out, format, args...)
	return err
}

// Note prints a line to standard error.
func (c *Invocation) Note(format string, args ...any) {
	_, _ = fmt.Fprintf(c.Errs, format+"\n", args...)
}

// PrintJSON prints v as JSON on one line. Characters that could control a terminal are written as JSON
// escapes.
func (c *Invocation) PrintJSON(v any) error {
	encoded, err := json.Marshal(v)
	if err != nil {
		return err
	}
	_, err = c.Out.Write(append(escapeJSON(encoded), '\n'))
	return err
}

// escapeJSON escapes the characters that Clean would. In JSON they occur only inside strings.
func escapeJSON(encoded []byte) []byte {
	if isPrintableASCII(string(encoded)) {
		return encoded
	}
	out := make([]byte, 0, len(encoded)+16)
	for at := 0; at < len(encoded); {
		r, size := utf8.DecodeRune(encoded[at:])
		switch {
		case isDisplayable(r):
			out = append(out, encoded[at:at+size]...)
		case r > 0xFFFF:
			high, low := (r-0x10000)>>10+0xD800, (r-0x10000)&0x3FF+0xDC00
			out = fmt.Appendf(out, `\u%04x\u%04x`, high, low)
		default:
			out = fmt.Appendf(out, `\u%04x`, r)
		}
		at += size
	}
	return out
}

// Age formats the time since a timestamp, or returns "" if there is none.
func Age(instant string, now time.Time) string {
	at, err := model.ParseTime(instant)
	if err != nil || at == 0 {
		return ""
	}
	return Span(now.Sub(at.Std()))
}

// Span formats a duration in few characters. Up to 2 s in the future counts as now, to allow for
// clock skew.
func Span(d time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case d < -2*time.Second:
		return "-" + Span(-d)
	case d < 10*time.Second:
		return fmt.Sprintf("%.1fs", max(d, 0).Truncate(100*time.Millisecond).Seconds())
	case d < 100*time.Second:
		return fmt.Sprintf("%ds", d/time.Second)
	case d < 100*time.Minute:
		return fmt.Sprintf("%dm", d/time.Minute)
	case d < 2*day:
		return fmt.Sprintf("%dh", d/time.Hour)
	}
	return fmt.Sprintf("%dd", d/day)
}

// OrDash replaces empty text with a dash, so that scripts can count columns.
func OrDash(text string) string {
	if text == "" {
		return "-"
	}
	return text
}

// Route names the nodes between here and the owner.
func Route(via []string) string { return strings.Join(via, " > ") }

// PrintSections prints tables with an empty line between them.
func (c *Invocation) PrintSections(tables ...*Table) error {
	for i, t := range tables {
		if i > 0 {
			if err := c.Printf("\n"); err != nil {
				return err
			}
		}
		if err := t.Write(c.Out); err != nil {
			return err
		}
	}
	return nil
}

// AndMore adds a row that counts the rows left out, if there are any.
func AndMore(t *Table, more int) *Table {
	if more > 0 {
		t.Add(fmt.Sprintf("and %d more", more))
	}
	return t
}
