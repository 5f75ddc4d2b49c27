package broker

import (
	"strings"
	"testing"

	"banyan/model"
	"banyan/server/internal/serving/broker/packet"
)

func TestFilters(t *testing.T) {
	for _, test := range []struct {
		filter, path string
		matches      bool
	}{
		{"#", "/a/b", true}, {"a/#", "/a", true}, {"a/+/#", "/a/b", true}, {"+/b", "/a/b", true},
		{"a/+", "/a", false}, {"a", "/a/b", false}, {"a/b", "/a/c", false},
	} {
		f := filter(strings.Split(test.filter, "/"))
		if !packet.ValidFilter(test.filter) || f.matches(model.MustPath(test.path)) != test.matches {
			t.Errorf("%s and %s: want %v", test.filter, test.path, test.matches)
		}
	}
	for _, bad := range []string{"a/#/b", "a+", "a/b#"} {
		if packet.ValidFilter(bad) {
			t.Errorf("%s is accepted", bad)
		}
	}
}

func FuzzFilter(f *testing.F) {
	f.Add("a/+/#", "/a/b/c")
	f.Fuzz(func(t *testing.T, text, at string) {
		levels := filter(strings.Split(text, "/"))
		path, notPath := model.ParsePath(at)
		if !packet.ValidFilter(text) || notPath != nil || !levels.matches(path) {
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
