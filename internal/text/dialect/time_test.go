package dialect

import (
	"testing"
	"time"
)

func TestParseTime(t *testing.T) {
	east := time.FixedZone("", 2*hour)
	for _, c := range []struct {
		text  string
		local *time.Location
		want  string
	}{
		{"2026-01-02 03:04:05 +0100", east, "2026-01-02T02:04:05Z"},
		{"2026-01-02t03:04z", east, "2026-01-02T03:04:00Z"},
		{"Fri, 2 Jan 2026 03:04:05 GMT", nil, "2026-01-02T03:04:05Z"},
		{"2026-01-02 03:04:05.5", east, "2026-01-02T01:04:05.5Z"},
		{"2026-01-02", east, "2026-01-01T22:00:00Z"},
		{"2026-01-02 03:04:05", nil, ""},
		{"2026-01-02 03:04:05 CST", east, ""},
		{"01/02/2026", east, ""},
	} {
		if at, ok := ParseTime(c.text, c.local); at.String() != c.want || ok != (c.want != "") {
			t.Errorf("%s is %s, %t; want %s", c.text, at, ok, c.want)
		}
	}
}

func TestUnixTime(t *testing.T) {
	for text, want := range map[string]string{
		"1767323045": "2026-01-02T03:04:05Z", "1767323045.25": "2026-01-02T03:04:05.25Z", "1767323045250": "2026-01-02T03:04:05.25Z",
		"1767323045000000001": "2026-01-02T03:04:05.000000001Z", "1.767323045e9": "2026-01-02T03:04:05Z", "1767323045.x": "", "99999999999": "", "": "",
	} {
		if at, ok := UnixTime(text); at.String() != want || ok != (want != "") {
			t.Errorf("%s is %s, %t; want %s", text, at, ok, want)
		}
	}
}

func FuzzTimes(f *testing.F) {
	for _, seed := range []string{"2026-01-02 03:04:05 +01:00[Europe/Berlin]", "/Date(1767323045000+0100)/", "1767323045.25", "23:59:60,5", "+5:30"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		ParseTime(text, time.UTC)
		UnixTime(text)
		if seconds, ok := ParseOffset(text); ok && max(seconds, -seconds) >= 24*hour {
			t.Errorf("the offset %q is %d s", text, seconds)
		}
		if hour, _, _, ok := Clock(text); ok && hour > 23 || Month(text) > 12 {
			t.Errorf("%q is out of range", text)
		}
		if nanoseconds, n := Fraction(text); nanoseconds >= 1e9 || n > len(text) {
			t.Errorf("the fraction of %q is %d", text, nanoseconds)
		}
	})
}
