package promrules

import (
	"fmt"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"
)

func rules(lines ...string) string {
	return "groups:\n- name: g\n  rules:\n  - " + strings.Join(lines, "\n  - ") + "\n"
}

const object = "kind: PrometheusRule\nmetadata: {name: db, namespace: prod}\nspec: {groups: [{name: a b, rules: [{alert: A, expr: up}]}]}\n"

var files = map[string][]string{
	rules(`{alert: A, expr: x > 1, for: 1d2h, keep_firing_for: 90s, labels: {severity: page}}`, `{alert: A, expr: x > 2, for: 0m}`): {
		"/alerts/prometheus/r/g/A:", "/alerts/prometheus/r/g/A-2:", "every: 1m", " delay: 1d2h", "clear_delay: 1m30s", "severity: 'critical'",
	},
	"groups: [{name: g, interval: 10m, query_offset: 1m, labels: {a: b, c: d}, limit: 5, rules: [{record: 'x:y', expr: 1, labels: {a: own}}]}]": {
		"/metrics/recorded-r-21m:", "/models/prometheus/r/g:", `{name: 'x:y', query: '1', labels: 'a="own", c="d"'}`, `r.yml:1: group "g": limit is left out`,
	},
	"# rules\n---\n" + object + "---\nkind: Service\n---\n":             {"/alerts/prometheus/prod-db/a-b/A:", `r.yml:7: an object of the kind "Service" is skipped`},
	"kind: List\nitems:\n- " + strings.ReplaceAll(object, "\n", "\n  "): {"/alerts/prometheus/prod-db/a-b/A:"},
	rules(`{alert: A, expr: "x >"}`, `{alert: B, expr: x, fro: 1m}`, `{alert: C, expr: x, for: soon}`, `{alert: D, expr: "x[1m]"}`, `{alert: E, expr: ALERTS}`,
		`{alert: F, expr: x, annotations: {a: "{{ no }}"}}`, `{record: "a b", expr: x}`, `{expr: x}`, `{alert: G, expr: x, labels: {a-b: c}}`): {
		`r.yml:4: rule "A" is not converted: expr: 1:4: parse error`, `:5: rule "B" is not converted: a rule has no key "fro"`, `:6: rule "C" is not converted: for: "soon"`,
		"gives a matrix", "reads ALERTS", `template of a: line 1: function "no"`, "the name of a metric", "either alert or record", `"a-b" cannot be`, "refused 9",
	},
	rules(`{alert: A, expr: x, labels: {severity: p7, v: "{{ $value }}"}, annotations: {l: "{{ $externalURL }}"}}`): {"is not known", "depends on the value", "are empty here", "refused 0"},
	"":                                     {"r.yml:1:1: the file is empty"},
	object + "---\ngroups: [\n":            {"r.yml:6:1: this is not YAML"},
	"scrape_configs: []":                   {"r.yml:1:1: a rule file has no key", "rule_files"},
	"groups:\n- rules: []":                 {"r.yml:2:3: a group has no name"},
	"groups: [{name: g, interval: often}]": {"r.yml:1:30: interval:"},
	rules("alert: A\n    expr: x\n    annotations: {summary: {{ $value }}}"): {"r.yml:6:"},
	strings.Repeat("#", MaxFileBytes+1):                                      {"more than 4 MiB"},
}

func TestConvert(t *testing.T) {
	for file, wants := range files {
		var im Import
		err := im.Add("r.yml", []byte(file))
		if err != nil && len(im.Contexts) > 0 {
			t.Errorf("%.60q: a malformed file has added something", file)
		}
		got := fmt.Sprintf("%v\n%s%s refused %d", err, im.File(), im.Notes, im.Refused)
		for _, want := range wants {
			if !strings.Contains(got, want) {
				t.Errorf("%.60q: no %q in\n%s", file, want, got)
			}
		}
	}
}

// FuzzConvert: whatever is converted is YAML, in which texts are as they were given.
func FuzzConvert(f *testing.F) {
	for file := range files {
		f.Add(file[:min(len(file), 1000)])
	}
	f.Add(rules(`{alert: "it's\n\u2028\x01 \\ ü: #", expr: x}`))
	f.Fuzz(func(t *testing.T, file string) {
		var im Import
		if im.Add("r.yml", []byte(file)) != nil {
			return
		}
		var read struct {
			Contexts map[string]struct{ Settings map[string]any }
		}
		if err := yaml.Unmarshal(im.File(), &read); err != nil {
			t.Fatalf("%v in\n%s", err, im.File())
		}
		for _, c := range im.Contexts {
			if s := c.Settings[0]; c.Kind == "alert" && read.Contexts[c.Path].Settings[s.Name] != s.Value().Text() {
				t.Errorf("%q became %q", s.Value().Text(), read.Contexts[c.Path].Settings[s.Name])
			}
		}
	})
}
