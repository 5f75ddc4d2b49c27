package relabeling

import (
	"fmt"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
)

func outcome(text string) string {
	rules, err := Parse(text)
	if err != nil {
		return err.Error()
	}

	set := labels.NewBuilder(labels.FromStrings("a", "x:1", "b", "y"))
	keep, err := Apply(set, rules)
	switch {
	case err != nil:
		return err.Error()
	case !keep:
		return "dropped"
	}
	return set.Labels().String()
}

func TestRules(t *testing.T) {
	var doubling strings.Builder
	for i := range 20 {
		fmt.Fprintf(&doubling, "- {action: labelmap, replacement: '${1}_%d'}\n", i)
	}

	for _, c := range []struct{ rules, want string }{
		{" \n", `{a="x:1", b="y"}`},
		{"- {source_labels: [a, b], target_label: c}", `c="x:1;y"`},
		{`[{"source_labels": ["a"], "regex": "(.*):.*", "target_label": "a"}]`, `{a="x", b="y"}`},
		{"- {source_labels: [b], target_label: a, replacement: }", `{b="y"}`},
		{"- {source_labels: [b], regex: y, action: Drop}", "dropped"},
		{"- {source_labels: [b], target_label: a, action: keepequal}", "dropped"},
		{"- {source_labels: [b], target_label: a, action: hashmod, modulus: 1}", `a="0"`},

		{"action: drop", "is a list"},
		{"- action: drop\n- action: dorp", `rules:2:11: unknown relabel action "dorp"`},
		{"- source_label: [a]", "did you mean source_labels?"},
		{"- source_labels: a, b", "source_labels is a list"},
		{"- {action: drop, regex: '('}", "missing closing )"},
		{"- {action: hashmod, target_label: a}", "non-zero modulus"},
		{"- null", "requires 'target_label'"},

		{strings.Repeat("#", maxTextBytes+1), "the limit is 65536"},
		{strings.Repeat("- action: keep\n", maxRules+1), "the limit is 200"},
		{"- source_labels: [" + strings.Repeat("a,", 33) + "]", "the limit is 32"},
		{"- replacement: " + strings.Repeat("$1", 33), "32 references"},
		{"- regex: " + strings.Repeat("x{1000}", 101), "expand to more than"},
		{strings.Repeat("- {source_labels: [a], target_label: a, replacement: $1$1}\n", 20), "rule 14 leaves more than"},
		{strings.Repeat("- {source_labels: [a, a], target_label: a}\n", 20), "rule 13 leaves more than"},
		{strings.Repeat("- {source_labels: [a, a, a], target_label: a}\n", 12), "rule 9 reads more than"},
		{doubling.String(), "rule 8 leaves more than"},
	} {
		if got := outcome(c.rules); !strings.Contains(got, c.want) {
			t.Errorf("%.80q: got %.200s, want %s", c.rules, got, c.want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("- {source_labels: [a, b], regex: '(.*);y', target_label: c$1, action: replace}")
	f.Fuzz(func(_ *testing.T, text string) { outcome(text) })
}
