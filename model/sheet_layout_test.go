package model

import (
	"fmt"
	"strings"
	"testing"
)

// describeSheet gives the header, the first cell of each row that fits, and the lines that are left out.
func describeSheet(s *Sheet) string {
	var names, keys []string
	for _, c := range s.Header {
		names = append(names, c.Text)
	}
	for _, row := range s.Rows {
		if keys = append(keys, row[0].Text); !s.Fit(row) {
			keys[len(keys)-1] += "?"
		}
	}
	var lines []int
	for _, c := range s.LeftOut {
		lines = append(lines, c.Line)
	}
	return fmt.Sprint(strings.Join(names, "|"), " ", keys, " ", lines)
}

func TestSheetLayouts(t *testing.T) {
	const table = "name,room,port\na,Hall,80\nb,Gate,81\n"
	for _, c := range []struct{ name, text, wanted, want string }{
		{"account", "Customer,Ann,\nAccount,12345,\n,,\n" + table, "", "name|room|port [a b] [1 2]"},
		{"account without an empty row", "Customer,Ann\nAccount,12345\n" + table, "", "name|room|port [a b] [1 2]"},
		{"account as wide as the table", "Customer,Ann\nname,room\na,Hall", "name", "name|room [a] [1]"},
		{"units", "name,low,high\n,(V),(V)\na,1,2", "", "name|low (V)|high (V) [a] [2]"},
		{"units of wanted columns", "name,low,high\n,V,V\na,1,2", "low", "name|low|high [a] [2]"},
		{"groups", "name,room,limits,\n,,low,high\na,Hall,1,2", "name high", "name|room|low|high [a] [2]"},
		{"groups with the same names", "name,in,,out,\n,low,high,low,high\na,1,2,3,4", "", "name|in low|in high|out low|out high [a] [2]"},
		{"repeated header", table + "name,room,port\nc,Yard,82", "", "name|room|port [a b c] [4]"},
		{"totals and remarks", table + "Total,,161\n\nNotes\n* Gate is closed\nPrinted on 3 May by Ann,,\nAs of:,May,", "", "name|room|port [a b] [4 6 7 8 9]"},
		{"remark in an unnamed column", "name,port,,\na,80,new,\nb,81,,\nc,82,", "", "name|port| [a b c] []"},
		{"remarks in all rows", "name,room,\na,Hall,new\nb,Gate,old", "", "name|room| [a b] []"},

		{"gained a separator", "name,port,,\na,80,new,\nb,8,1,,", "", "name|port| [a b?] []"},
		{"lost its separators", table + "c", "", "name|room|port [a b c?] []"},
		{"sparse last row", table + "Cold room,,", "", "name|room|port [a b Cold room] []"},
		{"row called total", table + "total,Yard,82", "", "name|room|port [a b total] []"},
		{"word above a number", "name,port,\na,default,new\nb,80,old", "name port", "name|port| [a b] []"},
		{"IPv6 address", "host\n[fe80::1]\n10.0.0.1", "", "host [[fe80::1] 10.0.0.1] []"},
		{"unclear footer", table + "\nCold room,,", "", `line 5: "Cold room" can be a row or a footer`},
		{"unclear totals", "name,port\na,1\nb,2\n\nTotal,3", "", `line 5: "Total" can be a row or a footer`},
	} {
		s, err := ParseSheet(c.text, strings.Fields(c.wanted))
		got := describeSheet(s)
		if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

// FuzzEscapeFormula: escaped text has no formula where a cell can start, and comes back unchanged.
func FuzzEscapeFormula(f *testing.F) {
	for _, text := range []string{"-80 freezer", "=A1", "'=A1", "''+1", "'a", "a; -20;'=1", ";\n=1", " \"@x", "' =1", " '=1", "＝1", "-;-"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		escaped := EscapeFormula(text)
		if back := unescapeFormula(escaped); back != text {
			t.Errorf("%q comes back from %q as %q", text, escaped, back)
		}
		for cell := range strings.FieldsFuncSeq(escaped, func(r rune) bool { return r == ';' || r == '\n' }) {
			if strings.IndexAny(strings.TrimSpace(cell), "=+-@") == 0 {
				t.Errorf("%q has the formula %q", escaped, cell)
			}
		}
	})
}
