package promrules

import (
	"strings"
	"testing"
)

var cases = map[string]string{
	`{{ $labels.instance }} {{ $labels.none }}|{{ $value }}`: "a:9100 |1234.5",
	`{{ $labels }}`: "map[instance:a:9100 job:{{n}}]",
	`{{ $value | humanize }} {{ humanizeDuration .Value }} {{ printf "%.2f%%" 1.0 }}`: "1.234k 20m 34s 1.00%",
	`{{ if and (gt $value 9.0) $labels.job }}high{{ else if true }}low{{ end }}`:      "high",
	`{{ range $k, $v := $labels }}{{ $k }} {{- "," }}{{ end }}`:                       "instance,job,",
	`{{ with query "up" }}{{ . | first | value }}{{ else }}none{{ end }}`:             "none",
	`{{ reReplaceAll ":.*" "" $labels.instance | toUpper }} {x}`:                      "A {x}",
	"a\n{{ nope }}":                                                             `line 2: function "nope" not defined`,
	`{{ define "x" }}a{{ end }}`:                                                "cannot define or include",
	`{{ if 1 }}{{ template "t" }}{{ end }}`:                                     "cannot define or include",
	`{{ range 1000000000000 }}{{ end }}`:                                        "range needs labels",
	`{{ printf "%999999d" 1 }}`:                                                 "at most 99",
	strings.Repeat("x", maxTemplateBytes+1):                                     "the limit is 4000",
	`{{ $a := "x" }}` + strings.Repeat(`{{ $a = (print $a $a) }}`, 60):          "more than 8000 bytes",
	strings.Repeat(`{{ range $labels }}`, 60) + strings.Repeat(`{{ end }}`, 60): "more than 2000 steps",
}

func expand(t *testing.T, text string) string {
	t.Helper()
	parsed, err := ParseTemplate(text)
	if err != nil {
		return err.Error()
	}
	return parsed.Expand(t.Context(), Input{Labels: map[string]string{"instance": "a:9100", "job": "{{n}}"}, Value: 1234.5})
}

func TestExpand(t *testing.T) {
	for text, want := range cases {
		if got := expand(t, text); !strings.Contains(got, want) {
			t.Errorf("%.80s: got %q, want %q", text, got, want)
		}
	}
}

func FuzzTemplate(f *testing.F) {
	for text := range cases {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) { expand(t, text) })
}
