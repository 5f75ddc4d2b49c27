package perfdata

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestParse(t *testing.T) {
	for _, c := range []struct{ output, text, metrics, problem string }{
		{"OK\n", "OK/", "", ""},
		{"LOAD OK - 0.25|load1=0.25;5;10;0; load5=1e-2\n", "LOAD OK - 0.25/", "load1 0.25  5 10 0 NaN|load5 0.01    NaN NaN", ""},
		{"OK | 'it''s a=b'=-3°C;~:5;@1:2;-9;9\r\n", "OK/", "it's a=b -3 °C ~:5 @1:2 -9 9", ""},
		{"OK|a=0,5s;1,5;;0, free space=7%;80%, c=U;1 d=12c", "OK/", "a 0.5 s 1,5  0 NaN|free space 7 % 80%  NaN NaN|c NaN  1  NaN NaN|d 12 c   NaN NaN", ""},
		{"OK|a=1\none\n two | b=2\nc=3\n'd|e'=4\nthree|f=5", "OK/one\n two\nthree", "a 1    NaN NaN|b 2    NaN NaN|c 3    NaN NaN|d|e 4    NaN NaN|f 5    NaN NaN", ""},
		{"no match for a|b\nx | y\nz", "no match for a|b/x | y\nz", "", ""},
		{"CPU = 11% | 'CPU load' = 11.5%;10;20 b = 2 c= 5min=3", "CPU = 11%/", "CPU load 11.5 % 10 20 NaN NaN|b 2    NaN NaN|5min 3    NaN NaN", `"c": "" is not a number`},
		{"OK|\nlong|\na=1", "OK/long", "a 1    NaN NaN", ""},
		{"caf\xe9\x1b[0m", "caf\uFFFD [0m/", "", ""},
		{"OK|a=1,234.5 b=2", "OK/", "b 2    NaN NaN", `line 1, byte 4: "a": "1,234.5" is not a number`},
		{"OK|a=1e999 b=nan c= d=0x1F e=1.2.3 f=1-2", "OK/", "", "and 1 more"},
		{"OK\n|a=1 'b=2", "OK/", "a 1    NaN NaN", "line 2, byte 6"},
		{"OK|a=1;9:2;3", "OK/", "a 1   3 NaN NaN", `"9:2" is not a range`},
		{"OK|a=1s;5ms", "OK/", "a 1 s   NaN NaN", "not a range"},
		{"OK|a=1 a=2 b=1 b=1", "OK/", "a NaN    NaN NaN|b 1    NaN NaN", "twice"},
		{"OK|a=1,b=2,5;3;4,'c d'=5;;;0;9;e=6", "OK/", "a 1    NaN NaN|b 2.5  3 4 NaN NaN|c d 5    0 9|e 6    NaN NaN", ""},
		{"OK v1 | a=1 OK v2 is 7% full | b=2 | c=3", "OK v1/", "a 1    NaN NaN|b 2    NaN NaN|c 3    NaN NaN", ""},
		{"OK|a=6 MB;7;8 t=21degrees_C C drive=3 %", "OK/", "a 6 MB 7 8 NaN NaN|t 21 degrees_C   NaN NaN|C drive 3 %   NaN NaN", ""},
		{"OK|url=x?y=1 b=2", "OK/", "b 2    NaN NaN", `"x?y=1" is not a number`},
		{"OK|a=1;1;1;1;1;1", "OK/", "", "five fields"},
	} {
		got := Parse([]byte(c.output))
		var metrics []string
		for _, m := range got.Metrics {
			metrics = append(metrics, fmt.Sprintf("%s %v %s %s %s %v %v", m.Label, m.Value, m.Unit, m.Warning.Text, m.Critical.Text, m.Min, m.Max))
		}
		if got.Summary+"/"+got.Long != c.text || strings.Join(metrics, "|") != c.metrics || !strings.Contains(got.Problems, c.problem) || (c.problem == "") != (got.Problems == "") {
			t.Errorf("%q gives %q, %q, %q, %s", c.output, got.Summary, got.Long, strings.Join(metrics, "|"), got.Problems)
		}
	}
}

// TestRanges has the examples of the Monitoring Plugins Development Guidelines.
func TestRanges(t *testing.T) {
	for text, want := range map[string]string{"10": "x..xx", "10:": "xx...", "~:10": "...xx", "10:20": "xx..x", "@10:20": "..xx.", "": "....."} {
		r, err := parseRange(text, "")
		for i, v := range []float64{-1, 0, 10, 20, 21} {
			if err != nil || r.Alerts(v) != (want[i] == 'x') {
				t.Errorf("%q at %v: %v, %v", text, v, r.Alerts(v), err)
			}
		}
	}
}

func TestTooManyMetrics(t *testing.T) {
	output := []byte("OK|")
	for i := range MaxMetrics + 1 {
		output = fmt.Appendf(output, "m%d=1 ", i)
	}
	if got := Parse(output); len(got.Metrics) != MaxMetrics || !strings.Contains(got.Problems, "more than 1000") {
		t.Errorf("%d metrics, %s", len(got.Metrics), got.Problems)
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte("OK|'a''b'=1,5s;@1:2;~:3;0;9\nlong|c=U\nd=1c"))
	f.Fuzz(func(t *testing.T, output []byte) {
		got := Parse(output)
		if !utf8.ValidString(got.Summary+got.Long+got.Problems) || len(got.Problems) > 8<<10 {
			t.Fatalf("%+v", got)
		}
		for _, m := range got.Metrics {
			if m.Label == "" || math.IsInf(m.Value, 0) {
				t.Fatalf("%+v", m)
			}
		}
	})
}
