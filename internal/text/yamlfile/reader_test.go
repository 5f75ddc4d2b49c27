package yamlfile

import (
	"strings"
	"testing"
)

func TestDidYouMean(t *testing.T) {
	there := []string{"berlin", "hamburg", "hq"}
	for name, want := range map[string]string{
		"berln": "did you mean berlin?", "Hamburg": "did you mean hamburg?", "qh": "did you mean hq?", "elsewhere": "there are berlin, hamburg, hq",
	} {
		if got := DidYouMean(name, there); got != want {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
	}
}

func TestNearest(t *testing.T) {
	long := strings.Repeat("x", 64)
	for _, c := range []struct {
		name, candidate string
		edits           int
		want            bool
	}{
		{"tema", "team", 1, true},
		{"tmae", "team", 1, false},
		{"压力", "温度", 2, false},
		{"湿度", "温度", 2, true},
		{long, long, 1, true},
		{long + "x", long, 1, false},
		{long, long + "x", 1, false},
		{long + long + long, "team", 64, false},
	} {
		if _, found := Nearest(c.name, []string{c.candidate}, c.edits); found != c.want {
			t.Errorf("%s is within %d edits of %s: %v, want %v", c.name, c.edits, c.candidate, found, c.want)
		}
	}
}

func TestNoBreakSpaceIsNamed(t *testing.T) {
	for source, want := range map[string]string{
		"base: a\nnames:\u00a0b":  "x.yaml:2:7: this is a no-break or other special space, U+00A0",
		"names:\n\u00a0\u00a0- a": "x.yaml:2:1: this is a no-break",
		"names:\n- a\n-\u202fb":   "x.yaml:3:2: this is a no-break",
	} {
		if r, _ := read(source); r.Good() || !strings.Contains(r.Err().Error(), want) {
			t.Errorf("%q: %v, want %s", source, r.Err(), want)
		}
	}
	if r, _ := read("nmes: 10\u00a0kV"); strings.Contains(r.Err().Error(), "no-break") {
		t.Errorf("one within a value is blamed: %v", r.Err())
	}
}

func read(source string) (*Reader, []string) {
	r := &Reader{File: "x.yaml", What: "list", Begin: "begin with `names:`", MaxBytes: 200}
	var names []string
	if root := r.Document([]byte(source)); root != nil {
		r.Fields(root, "the file", []string{"names", "base"}, func(e Entry) {
			list, _ := r.List(e.Value, e.Name)
			for _, n := range list {
				text, _ := r.Text(n, "a name")
				names = append(names, text)
			}
		})
	}
	return r, names
}

// TestProblems checks that all structural errors in a file are reported, each with its location and a
// hint.
func TestProblems(t *testing.T) {
	for source, want := range map[string]string{
		"":                                     "x.yaml:1:1: the file is empty (begin with `names:`)",
		"names: [a\n":                          "x.yaml:2:1: this is not YAML",
		"nmes: [a]\nnames: {b: 1}\n":           "x.yaml:1:1: the file has no key \"nmes\" (did you mean names?)\nx.yaml:2:8: names is a list, not keys with values",
		"names: a\nnames: b\n":                 "x.yaml:2:1: \"names\" appears twice in the file; the first is on line 1 (remove one of them)",
		"names: a\n---\nnames: b\n":            "x.yaml:1:1: the file holds several documents",
		"names: \xff\n":                        "x.yaml:1:1: this line is not UTF-8 text",
		"names: [" + strings.Repeat("a,", 100): "x.yaml:1:1: the file has 208 bytes, at most 200 are read (split the list into several files)",
		"base: &a [*a]\nnames: *a\n":           "x.yaml:1:",
	} {
		r, _ := read(source)
		if err := r.Err(); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: %v, want %s", source, err, want)
		}
	}
	r, names := read("names: [a, b]\n")
	if err := r.Err(); err != nil || len(names) != 2 || names[1] != "b" {
		t.Errorf("a good file: %v, %v", names, err)
	}
}

func TestSurrogatePairsAreCharactersInDoubleQuotesOnly(t *testing.T) {
	r := &Reader{}
	root := r.Document([]byte(`["\ud83d\ude00 \u00e4", '\ud83d\ude00', \ud83d\ude00, "\\\uD83E\uDDCA"]`))
	if root == nil {
		t.Fatal(r.Err())
	}
	for i, want := range []string{"😀 ä", `\ud83d\ude00`, `\ud83d\ude00`, `\🧊`} {
		if got := root.Content[i].Value; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
