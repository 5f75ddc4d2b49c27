package sheet

import (
	"errors"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/xuri/excelize/v2"
)

func TestEncodings(t *testing.T) {
	for _, c := range []struct{ source, encoding, want string }{
		{"a\nK\xf6ln \x96 20 \xb0C", "latin1", "a\nKöln – 20 °C"},
		{"a\nK\xf6ln \x96 20 \xb0C", "", "line 2: this line is not UTF-8"},
		{"a\nK\xf6ln", "auto", "line 2: this line is not UTF-8"},
		{"\xff\xfea\x00\n\x00\xf6\x00", "windows-1250", "a\nö"},
		{"\x00a\x00\n\x00b", "", "line 1: this line has zero bytes"},
		{"a\x00b\x00\n\x00\xf6\x00", "", "line 1: this line has zero bytes"},
		{"a\x00\n\x00\xf6\x00", "utf-16le", "a\nö"},
		{"a\nWroc\xb3aw", "windows-1250", "a\nWrocław"},
		{"a\n\n\x93", "shift_jis", "line 3: this line is not SHIFT_JIS"},
		{"PK\x03\x04 mimetypeapplication/vnd.oasis.opendocument.spreadsheet", "", "it is an .ods file"},
		{"Köln\n\nK\xf6ln", "", "line 3: this line is not UTF-8"},
		{"\xd0\xcf\x11\xe0\xa1", "", "it is an .xls"},
		{"PK\x03\x04cut off", "", "it is not an .xlsx"},
	} {
		got, err := Read([]byte(c.source), Options{Encoding: c.encoding})
		if err != nil && !strings.HasPrefix(err.Error(), c.want) || err == nil && got != c.want {
			t.Errorf("%q: %q, %v", c.source, got, err)
		}
		if errors.Is(err, ErrEncoding) != strings.HasPrefix(c.want, "line") {
			t.Errorf("%q: %v is taken for the wrong kind of error", c.source, err)
		}
	}
}

func inventory(t testing.TB, secondTable bool) []byte {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	f := excelize.NewFile()
	must(f.SetCellValue("Sheet1", "A1", "Read me first"))
	_, err := f.NewSheet("Devices")
	must(err)
	must(f.SetSheetRow("Devices", "A2", &[]any{"name", "room", "on", "weight", "since"}))
	must(f.SetSheetRow("Devices", "A3", &[]any{"sw1 ", `19" rack`, true, 1234.5678, time.Date(2026, 1, 2, 0, 0, 0, 0, time.UTC)}))
	must(f.SetSheetRow("Devices", "A4", &[]any{"sw2", nil, false, 0.1 + float64(0.2)}))
	must(f.MergeCell("Devices", "B3", "B4"))
	rounded, err := f.NewStyle(&excelize.Style{NumFmt: 3})
	must(err)
	must(f.SetCellStyle("Devices", "D3", "D3", rounded))
	if secondTable {
		must(f.SetSheetRow("Sheet1", "A2", &[]any{"name", "room"}))
		must(f.SetSheetRow("Sheet1", "A3", &[]any{"sw3", "Gate"}))
	}
	buffer, err := f.WriteToBuffer()
	must(err)
	return buffer.Bytes()
}

func TestWorkbook(t *testing.T) {
	const want = `"","","","",""
"name","room","on","weight","since"
"sw1","19"" rack","TRUE","1234.5678","2026-01-02"
"sw2","19"" rack","FALSE","0.3",""
`
	if got, err := Read(inventory(t, false), Options{}); err != nil || got != want {
		t.Errorf("%s, %v", got, err)
	}
	two := inventory(t, true)
	for _, o := range []Options{{Sheet: "Devices"}, {Columns: []string{"Weight"}}} {
		if got, err := Read(two, o); err != nil || got != want {
			t.Errorf("%+v: %s, %v", o, got, err)
		}
	}
	if _, err := Read(two, Options{Columns: []string{"name"}}); !errors.Is(err, ErrSheet) || !strings.Contains(err.Error(), `["Sheet1" "Devices"]`) {
		t.Errorf("one of two tables was chosen: %v", err)
	}
}

func FuzzRead(f *testing.F) {
	f.Add(inventory(f, false))
	f.Add([]byte("a\nK\xf6ln"))
	f.Add([]byte("\xff\xfea\x00"))
	f.Fuzz(func(t *testing.T, source []byte) {
		if text, err := Read(source, Options{}); err == nil && !utf8.ValidString(text) {
			t.Fatalf("%q is not UTF-8", text)
		}
	})
}

func TestCellFormats(t *testing.T) {
	for _, c := range []struct {
		format          any // the number of a built-in format, or a custom one
		value           any
		plain, withUnit string
	}{
		{9, 0.45, "0.45", "45 %"},
		{9, 1, "1", "100 %"},
		{10, 0.0712345, "0.0712345", "7.12345 %"},
		{9, "45", "45", "45"},
		{`0.0\ %;[Red]\-0.0\ %`, -0.07, "-0.07", "-7 %"},
		{`0"%"`, 45, "45", "45 %"},
		{`0.0 "Wh"`, 1.54, "1.54", "1.54 Wh"},
		{`#,##0\ \W\h;\-#,##0\ \W\h;"none"`, 0, "0", "0 Wh"},
		{`General" m3/h"`, 12, "12", "12 m3/h"},
		{`0.0°"C"`, 20, "20", "20 °C"},
		{`0.0,"kWh"`, 1540, "1540", "1.54 kWh"},
		{`[>=1000]0.0," kWh";0" Wh"`, 500, "500", "0.5 kWh"},
		{`#,##0,`, 1540, "1540", "1540"},
		{`\+0.00E+00_);\(0\)`, 1540, "1540", "1540"},
		{20, 1, "24:00:00", "24:00:00"},
		{20, 0.9999999999, "24:00:00", "24:00:00"},
		{20, 46357.5, "2026-12-01 12:00:00", "2026-12-01 12:00:00"},
		{`[$-F400]h:mm:ss\ AM/PM`, 1, "24:00:00", "24:00:00"},
		{`[h]:mm`, 1, "24:00:00", "24:00:00"},
		{`[h]:mm`, 0.25, "06:00:00", "06:00:00"},
		{46, 2.5, "60:00:00", "60:00:00"},
	} {
		style := &excelize.Style{}
		switch format := c.format.(type) {
		case int:
			style.NumFmt = format
		case string:
			style.CustomNumFmt = &format
		}
		f := excelize.NewFile()
		index, styleErr := f.NewStyle(style)
		setErr := errors.Join(f.SetCellValue("Sheet1", "A1", c.value), f.SetCellStyle("Sheet1", "A1", "A1", index))
		file, err := f.WriteToBuffer()
		if err := errors.Join(styleErr, setErr, err); err != nil {
			t.Fatal(err)
		}
		for units, want := range map[bool]string{false: c.plain, true: c.withUnit} {
			if got, err := Read(file.Bytes(), Options{Units: units}); err != nil || got != `"`+want+"\"\n" {
				t.Errorf("%v as %v, with units %t: %q, %v; want %s", c.value, c.format, units, got, err, want)
			}
		}
	}
}
