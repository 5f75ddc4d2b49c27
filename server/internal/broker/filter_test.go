package broker

import (
	"testing"

	"banyan/model"
)

func TestFilters(t *testing.T) {
	for _, test := range []struct {
		filter, path string
		matches      bool
	}{
		{"#", "/a/b", true}, {"a/#", "/a", true}, {"a/+/#", "/a/b", true}, {"+/b", "/a/b", true},
		{"a/+", "/a", false}, {"a", "/a/b", false}, {"a/b", "/a/c", false},
	} {
		f, err := parseFilter(test.filter)
		if err != nil || f.matches(model.MustPath(test.path)) != test.matches {
			t.Errorf("%s and %s: want %v (%v)", test.filter, test.path, test.matches, err)
		}
	}
	for _, bad := range []string{"a/#/b", "a+", "a/b#"} {
		if _, err := parseFilter(bad); err == nil {
			t.Errorf("%s is accepted", bad)
		}
	}
}

func FuzzFilter(f *testing.F) {
	f.Add("a/+/#", "/a/b/c")
	f.Fuzz(func(t *testing.T, text, at string) {
		levels, err := parseFilter(text)
		path, notPath := model.ParsePath(at)
		if err != nil || notPath != nil || !levels.matches(path) {
			return
		}
		if root, err := levels.root(len(levels)); err != nil || !root.Contains(path) {
			t.Errorf("%s matches %s, which is not below its root %s (%v)", text, path, root, err)
		}
	})
}

func FuzzSet(f *testing.F) {
	for _, seed := range []string{"", "21.5\n", `{"value": null}`, `{"other": 1}`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, payload []byte) {
		if q, err := decodeSet(payload); err == nil && (q.GetValue() == nil) == (q.GetText() == "") {
			t.Errorf("%q must give either a value or a text: %v", payload, q)
		}
	})
}
