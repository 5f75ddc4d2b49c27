package formula

import (
	"strings"
	"testing"
)

// evaluate gives each input a fixed value of its sort, and returns the last variable.
func evaluate(t *testing.T, text string) string {
	all, err := Parse(text)
	if err != nil {
		return err.Error()
	}
	f := all[len(all)-1]
	var inputs []any
	for _, in := range f.Inputs {
		inputs = append(inputs, map[string]any{Value: 4.0, Text: "ok", Values: []float64{1, 2, 6}, Good: []float64{}, PromQL: 0.5, Earlier: 10.0}[in.Sort])
	}
	v, err := f.Eval(t.Context(), inputs)
	if err != nil {
		return err.Error()
	}
	return "= " + v.String() + " " + f.Unit + "."
}

var cases = map[string]string{
	`p [kW] = sum(values("/d/*:p", "floor=2")) / 2`:              "= 4.5 kW.",
	`value=value("/a:b") * 2 + promql('sum(x{a="b"})')`:          "= 8.5 .",
	"\ufeff# note\r\na = 1\r\n\r\n  b [°C] =\r\n a +\r\n a\r\n":  "= 20 °C.",
	`x = avg(values("/*:p")) + max(values("/*:p")) + min(1, -2)`: "= 7 .",
	`x = count(values("/*:p").filter(v, v > 1))`:                 "= 2 .",
	`x = sum(values("/*:p").map(v, pow(v, 2)))`:                  "= 41 .",
	`x = values("/*:p").exists_one(v, v == 2)`:                   "= true .",
	`x = text("/a:state") == "ok" ? "running" : "stopped"`:       "= running .",
	`x = count(good("/*:p"))`:                                    "= 0 .",
	`x = max(good("/*:p"))`:                                      "not a finite number",
	`x = 1 / 0`:                                                  "not a finite number",
	`x = x + 1`:                                                  "x: at character 1 of its formula: undeclared reference to 'x'",
	"a = b\nb = 1":                                               "undeclared reference to 'b'",
	"a = 1\na = 2":                                               "line 2: a is defined twice",
	`sum(values("/*:p"))`:                                        "line 1 does not begin with NAME =",
	`x = values("/*:p")`:                                         "must be a number",
	`x = value("/a" + ":b")`:                                     "takes text in quotes",
	`x = value()`:                                                "cannot take 0 arguments",
	`x = 1 +`:                                                    "at character 4",
	"":                                                           "1 to 64 variables",
}

func TestFormulas(t *testing.T) {
	for text, want := range cases {
		if got := evaluate(t, text); !strings.Contains(got, want) {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for text := range cases {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) { evaluate(t, text) })
}
