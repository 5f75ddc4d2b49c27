package promtargets

import (
	"context"
	"fmt"
	"strings"
	"testing"
)

func targetsOf(name, source string) ([]Target, error) {
	all, err := ParserOf(name)(name, []byte(source))
	if err != nil {
		return nil, err
	}
	result, err := (&Job{Name: "node", Scheme: "http", Path: "/metrics"}).Targets(context.Background(), all)
	if len(result.Invalid) > 0 {
		err = result.Invalid[0].Err
	}
	return result.Targets, err
}

func TestBothFormatsGiveTheSameTargets(t *testing.T) {
	const want = `[{http://a:9100/metrics node a:9100  0s 0s} {http://[::1]/metrics node [::1]  0s 0s} ` +
		`{https://b:9115/probe?module=icmp&target=x%26y blackbox x {"rack":"7"} 1m0s 0s}]`
	for name, source := range map[string]string{
		"t.json": "\uFEFF[\r\n\t{\"targets\": [\"a:9100\", \"[::1]\", \"a:9100\"], \"labels\": null}, {\"targets\": []},\n" + `{"targets": ["b:9115"], "labels": {
			"job": "blackbox", "instance": "x", "rack": "7", "none": "", "__meta_a.b": "c", "__scheme__": "https", "__metrics_path__": "\/probe",
			"__param_target": "x&y", "__param_module": "icmp", "__scrape_interval__": "1m"}}]`,
		"t.yaml": `---
- targets: [a:9100, "[::1]"]
  labels:
- targets:
  - b:9115
  labels: {job: blackbox, instance: x, rack: 7, none: , __scheme__: https, __metrics_path__: probe,
    __param_target: x&y, __param_module: icmp, __scrape_interval__: 1m}
`,
	} {
		if got, err := targetsOf(name, source); fmt.Sprint(got) != want {
			t.Errorf("%s: %v, %v", name, got, err)
		}
	}
}

func TestErrorsHavePositions(t *testing.T) {
	var many strings.Builder
	for i := range MaxTargets {
		fmt.Fprintf(&many, `"h%d",`, i)
	}
	for source, want := range map[string]string{
		"":                          "t.json:1: this is not JSON",
		"[\n{\"targets\": [\"a\"":   "t.json:2: this is not JSON",
		"{}":                        "t.json:1: expected a list",
		"[{},\nnull]":               "t.json:2: a group cannot be null",
		"[{},\n\n{\"target\": []}]": `t.json:3: json: unknown field "target"`,
		`[{"labels": {"a": 1}}]`:    "t.json:1: group.labels.a cannot be a number",
		`[{"targets": [` + many.String() + `"x"]}]`:                  "t.json:1: there are more than 5000",
		strings.Repeat(" ", MaxBytes) + "[]":                         "t.json has more than",
		"# none\n":                                                   "t.yaml:1:1: the file is empty",
		"---\n":                                                      "t.yaml:1:1: the file is empty",
		"- targets: [a]\n- target: [b]":                              "t.yaml:2:3:",
		"- targets: [a]\n- targets: [http://b]":                      `t.yaml:2: the target "http://b" is not HOST:PORT`,
		"- targets: [user@a]":                                        "t.yaml:1: the target",
		"- targets: [a:99999]":                                       "t.yaml:1: the target",
		"- targets: ['a?b']":                                         "t.yaml:1: the target",
		"- targets: [a:9100.0]":                                      `t.yaml:1: the target "a:9100.0" has the port "9100.0"`,
		"- {targets: [a], labels: {'': c}}":                          `t.yaml:1: "" is not a label name`,
		"- {targets: [a], labels: {a.b: c, a_b: d}}":                 `t.yaml:1: two labels become "a_b"`,
		"- {targets: [a], labels: {__scheme__: file}}":               "t.yaml:1: __scheme__ is http or https",
		"- targets: [" + strings.Repeat("a,", maxDiscovered+1) + "]": "t.yaml:1: there are more than 50000",
	} {
		if _, err := targetsOf(want[:6], source); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.60q: %v, want %s", source, err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(`[{"targets": ["a:1"], "labels": {"__param_a": "b", "c": "d"}}]`)
	f.Fuzz(func(_ *testing.T, source string) {
		_, _ = targetsOf("t.json", source)
		_, _ = targetsOf("t.yaml", source)
		_, _ = ParseParams(source)
	})
}
