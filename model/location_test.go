package model

import "testing"

func TestParseLocation(t *testing.T) {
	for text, want := range map[string]string{
		"52.52, 13.405": "52.52,13.405", "-90,180": "-90,180", "0,0": "0,0",
		"": "", "52.52": "", "52,52,13,405": "", "90.1,0": "", "0,-181": "", "NaN,0": "", "0,Inf": "",
	} {
		got, err := ParseLocation(text)
		if (err == nil) != (want != "") || err == nil && got.String() != want {
			t.Errorf("%q is read as %v, %v; want %q", text, got, err, want)
		}
	}
}

func FuzzLocation(f *testing.F) {
	f.Add("52.52, 13.405")
	f.Fuzz(func(t *testing.T, text string) {
		l, err := ParseLocation(text)
		if err != nil {
			return
		}
		if again, err := ParseLocation(l.String()); err != nil || again != l {
			t.Errorf("%q is written as %q and read as %v, %v", text, l, again, err)
		}
	})
}
