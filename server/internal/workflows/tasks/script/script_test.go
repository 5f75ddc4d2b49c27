package script

import (
	"strings"
	"testing"

	"banyan/model"
)

func TestCheck(t *testing.T) {
	for source, want := range map[string]string{
		"":                                   "",
		"\ufeffif True:\r\n\tprint('ä')\r\n": "",
		"x = 1\ny = = 2":                     "line 2, column 5",
		"x = 1\nprint(opn('/etc/passwd'))":   "line 2, column 7: undefined: opn",
		"load('os', 'system')":               "line 1, column 1: load is not available",
		"import os":                          "line 1, column",
		"x = " + strings.Repeat("(", 5000):   "line 1",
		strings.Repeat("#", MaxSource+1):     "the limit is 65536",
	} {
		if err := Check(source); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%.40q: got %v, want %q", source, err, want)
		}
	}
}

func FuzzCheck(f *testing.F) {
	f.Add("def f(x):\n  return [get(a) for a in find(x)]\nresult = f(input)")
	f.Fuzz(func(t *testing.T, source string) {
		if err := Check(source); err != nil && model.KindOf(err) != model.KindInvalid {
			t.Errorf("%q: %v", source, err)
		}
	})
}
