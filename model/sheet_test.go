package model

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
)

var sheetForms = map[string]string{
	"semicolons":      "address;owner;weight:float64\r\na;Hall 3;1,5\r\nb;Gate;2\r\n",
	"tabs":            "address\towner\tweight:float64\na\tHall 3\t1.5\nb\tGate\t2",
	"sep line":        "\uFEFFsep=|\naddress|owner|weight:float64\na|Hall 3|1.5\nb|Gate|2",
	"old Mac":         "address,owner,weight:float64\ra,Hall 3,1.5\rb,Gate,2\r",
	"spaces":          "address , owner, weight:float64\na\u00a0, \"Hall 3\" , 1.5\n b,Gate ,+2.0\n",
	"title":           "Owners, all sites;;\nAs of:;May;\n;;\naddress;owner;weight:float64\na;Hall 3;1,5\nb;Gate;2",
	"empty cells":     "\n,address,owner,weight:float64,,\n,a,Hall 3,\"1,5\",,\n,,,,,\n,b,Gate,2\n,,,",
	"repeated header": "address,owner,weight:float64\na,Hall 3,1.5\naddress,owner,weight:float64\nb,Gate,2",
}

func TestSheetForms(t *testing.T) {
	want := TableValue(&Table{
		Columns: []Column{{"address", TypeString}, {"owner", TypeString}, {"weight", TypeFloat64}},
		Rows:    [][]Value{{String("a"), String("Hall 3"), Float64(1.5)}, {String("b"), String("Gate"), Float64(2)}},
	})
	for name, text := range sheetForms {
		if got, err := ParseText(TypeTable, text); err != nil || !got.Equal(want) {
			t.Errorf("%s: got %s, %v", name, got, err)
		}
	}
}

// TestSheetValues reads the first cell of a column; the others show the column's decimal mark.
func TestSheetValues(t *testing.T) {
	const ambiguous, refused = "ambiguous", "refused"
	for _, c := range []struct {
		separator string
		typ       Type
		cells     []string
		want      string
	}{
		{";", TypeFloat64, []string{"1,234"}, "1.234"},
		{";", TypeFloat64, []string{"1.234"}, ambiguous},
		{";", TypeFloat64, []string{"1.234", "0.5"}, "1.234"},
		{";", TypeFloat64, []string{"1.234", "0,5"}, "1234"},
		{";", TypeFloat64, []string{"1.234", "0,5", "0.5"}, ambiguous},
		{";", TypeFloat64, []string{"\u22121.234,5"}, "-1234.5"},
		{";", TypeFloat64, []string{"1\u202f234,5"}, "1234.5"},
		{";", TypeFloat64, []string{"1,5E+03"}, "1500"},
		{",", TypeFloat64, []string{"1.234"}, "1.234"},
		{",", TypeFloat64, []string{"1,234"}, ambiguous},
		{",", TypeFloat64, []string{"1,234,567"}, "1234567"},
		{",", TypeFloat64, []string{"1,2,3"}, refused},
		{",", TypeFloat64, []string{"10.0.0.7"}, refused},
		{",", TypeInt64, []string{"1,000"}, "1000"},
		{",", TypeInt64, []string{"1.000"}, ambiguous},
		{",", TypeInt64, []string{"161.0"}, "161"},
		{";", TypeInt64, []string{"1,5"}, refused},
		{",", TypeInt64, []string{"1.23457E+11"}, refused},
		{",", TypeBool, []string{"FALSE"}, "false"},
		{";", TypeBool, []string{"WAHR"}, "true"},
		{";", TypeDuration, []string{"1,5s"}, "1.5s"},
		{",", TypeTime, []string{"2026-01-15 13:10:01"}, refused},
		{",", TypeString, []string{`19"" rack`}, `19" rack`},
	} {
		text := "key" + c.separator + "value\n"
		for _, cell := range c.cells {
			text += "k" + c.separator + `"` + cell + "\"\n"
		}
		sheet, err := ParseSheet(text, nil)
		if err != nil {
			t.Fatal(err)
		}
		v, err := sheet.Value(c.typ, 1, sheet.Rows[0][1].Text)
		got := v.String()
		if errors.Is(err, ErrAmbiguousNumber) {
			got = ambiguous
		} else if err != nil {
			got = refused
		}
		if got != c.want {
			t.Errorf("%q between %q as %s: %s (%v), want %s", c.cells, c.separator, c.typ, got, err, c.want)
		}
	}
}

func TestSpellings(t *testing.T) {
	const day = 24 * time.Hour
	for text, want := range map[string]time.Duration{"90d": 90 * day, "1d12h": 36 * time.Hour, "0.1d": 144 * time.Minute, "-1w1d": -8 * day} {
		if got, err := ParseText(TypeDuration, text); err != nil || got.Duration() != want {
			t.Errorf("%s: %s, %v", text, got, err)
		}
	}
	for _, text := range []string{"d", "1d1", "1e3d", "1d-1h", "999999d", "1h1d"} {
		if got, err := ParseDuration(text); err == nil {
			t.Errorf("%s was read as %s", text, got)
		}
	}
	for text, want := range map[string]bool{"True": true, "FALSE": false, "yes": true, "Off": false} {
		if got, err := ParseText(TypeBool, text); err != nil || got.Bool() != want {
			t.Errorf("%s: %s, %v", text, got, err)
		}
	}
}

// FuzzSheet: any text gives an error or a sheet whose cells lie in the text and can be asked for values.
func FuzzSheet(f *testing.F) {
	for _, text := range sheetForms {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		sheet, err := ParseSheet(text, []string{"owner"})
		if err != nil {
			return
		}
		lines := 1 + strings.Count(text, "\n") + strings.Count(text, "\r")
		for _, row := range sheet.Rows {
			for i, cell := range row {
				if cell.Line < 1 || cell.Line > lines || cell.Column < 1 {
					t.Fatalf("%q has the cell %+v", text, cell)
				}
				for _, typ := range []Type{TypeBool, TypeInt64, TypeFloat64, TypeDuration} {
					if v, err := sheet.Value(typ, i, cell.Text); err == nil && !v.IsNone() && v.Type() != typ {
						t.Fatalf("%q as %s is %s", cell.Text, typ, v)
					}
				}
			}
		}
		_, _ = ParseText(TypeTable, text) // must not panic
	})
}

func TestSeparatorDoesNotDependOnTheLength(t *testing.T) {
	for _, c := range []struct{ top, row, want string }{
		{"host;place", "sw%d;Berlin, Hall 2", "host|place"},
		{"host\tplace", "sw%d\tBerlin,Hall 2", "host|place"},
		{"Export, May\nhost;place", "sw%d;Berlin,Hall", "host|place"},
		{"time;value;state: VAL, EST", "t%d;1,5;VAL", "time|value|state: VAL, EST"},
		{"host,tags", "sw%d,core;lab", "host|tags"},
		{"host, tags", "sw%d, core;lab", "host|tags"},
		{"host,rack", `sw%d,19" wide`, "host|rack"},
		{"host,rack;row", "sw%d,a;b", "like sep=;"},
		{"sep=,\nhost,rack;row", "sw%d,a;b", "host|rack;row"},
		{"host,rack", `sw%d,"open`, "line 2: the quote"},
	} {
		for _, rows := range []int{1, 20, 60, 5000} {
			text := c.top + "\n"
			for i := range rows {
				text += fmt.Sprintf(c.row, i) + "\n"
			}
			sheet, err := ParseSheet(text, nil)
			var names []string
			for _, cell := range sheet.Header {
				names = append(names, cell.Text)
			}
			isRead := err == nil && strings.Join(names, "|") == c.want && len(sheet.Rows) == rows
			if !isRead && (err == nil || !strings.Contains(err.Error(), c.want)) {
				t.Errorf("%q above %d rows: %q, %d rows, %v", c.top, rows, names, len(sheet.Rows), err)
			}
		}
	}
}

func TestQuoteThatSwallowsRows(t *testing.T) {
	const header = "name;label;room\n"
	for rows, line := range map[string]int{
		"a;\"19 inch;1\nb;B;1\nc;Rack 19\";1\n":         2,
		"z;Z;1\n\"a;A;1\n\nb\";B;1\n":                   3,
		"\"a;b\";A;\"Hall\nb;B;Rack 19\"\n":             2,
		"a;\"19 inch;1\nb;B;Rack 19\"\n":                2,
		"\"two\nlines\";A;1\n":                          0,
		"a;\"Hall\nBerlin; east\";1\n":                  0,
		"a;A;\"Hall\n\"\n":                              0,
		"\"a\";\"19 inch;1\nb;B;1\nc;Rack 19\";\"1\"\n": 0,
	} {
		got := 0
		_, err := SplitSheet(header+rows, nil)
		if refused, is := errors.AsType[*SheetError](err); is {
			got = refused.Line
		}
		if got != line {
			t.Errorf("%q: %v, want an error on line %d", rows, err, line)
		}
	}
}

func TestTypedTextIsNotCalledJSON(t *testing.T) {
	for typ, want := range map[Type]string{TypeBool: "is not true or false", TypeFloat64: "is not a number", TypeInt64: "a whole number"} {
		for _, text := range []string{"perhaps", "1,5", ""} {
			if _, err := ParseText(typ, text); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%q as %s: %v", text, typ, err)
			}
		}
	}
}
