package dialect

import (
	"strings"
	"testing"
	"time"
	"unicode/utf8"
)

func TestOffset(t *testing.T) {
	winter := time.Date(2026, 1, 15, 13, 0, 0, 0, time.UTC).Unix()
	const unknown = 99
	for _, c := range []struct {
		name, zone string
		hours      float64
	}{
		{"EST", "UTC", -5}, {"EDT", "America/New_York", -4}, {"MST", "Europe/Berlin", -7},
		{"CST", "America/Chicago", -6}, {"CST", "Asia/Shanghai", 8}, {"CST", "Asia/Singapore", 8},
		{"IST", "Asia/Kolkata", 5.5}, {"IST", "Asia/Jerusalem", 2}, {"IST", "Europe/Dublin", 1},
		{"BST", "Europe/London", 1}, {"PST", "Asia/Manila", 8}, {"PST", "UTC", -8},
		{"CST", "UTC", unknown}, {"BST", "America/New_York", unknown}, {"XYZ", "UTC", unknown},
	} {
		zone, err := time.LoadLocation(c.zone)
		if err != nil {
			t.Fatal(err)
		}
		seconds, ok := Offset(c.name, winter, zone)
		if ok != (c.hours != unknown) || ok && float64(seconds) != c.hours*hour {
			t.Errorf("%s in %s: %d, %v; want %v h", c.name, c.zone, seconds, ok, c.hours)
		}
	}
}

func TestChoose(t *testing.T) {
	written := time.Date(2026, 3, 10, 12, 0, 0, 0, time.UTC)
	for _, c := range []struct{ a, b, want Date }{
		{Date{2026, 1, 15}, Date{2026, 15, 1}, Date{2026, 1, 15}},
		{Date{2026, 10, 3}, Date{2026, 3, 10}, Date{2026, 3, 10}},
		{Date{2015, 1, 26}, Date{2026, 1, 15}, Date{2026, 1, 15}},
		{Date{2026, 2, 2}, Date{2026, 2, 2}, Date{2026, 2, 2}},
		{Date{2026, 1, 2}, Date{2026, 2, 1}, Date{}},
		{Date{2026, 2, 30}, Date{2026, 30, 2}, Date{}},
	} {
		if got, ok := Choose(written, c.a, c.b); got != c.want || ok != (c.want != Date{}) {
			t.Errorf("%v or %v: %v, %v", c.a, c.b, got, ok)
		}
	}
}

func TestPlain(t *testing.T) {
	for text, want := range map[string]string{
		"\x1b[1;38;5;196mERROR\x1b[m\x1b(B x\x1b[K":            "ERROR x",
		"#033[31mred#033[0m #033[a":                            "red #033[a",
		"\x1b]8;;file:///a\x1b\\a\x1b]8;;\x1b\\ \x1b]0;top\ab": "a b",
		"cut \x1b[3": "cut \x1b[3",
	} {
		if got := Plain(text); got != want {
			t.Errorf("%q: %q", text, got)
		}
	}
}

func FuzzText(f *testing.F) {
	f.Add("\x1b[31mSt\xf6rung\x1b]0;x\a")
	f.Add("+05:30")
	f.Fuzz(func(t *testing.T, text string) {
		decoded := strings.ToValidUTF8(text, "?")
		if plain := Plain(decoded); !utf8.ValidString(plain) || len(plain) > len(decoded) {
			t.Fatalf("%q became %q", text, plain)
		}
		if seconds, n := CutOffset(text); n > len(text) || seconds >= 24*hour || n > 0 && !strings.ContainsAny(text[:1], "+-") {
			t.Fatalf("%q: offset %d of %d bytes", text, seconds, n)
		}
	})
}
