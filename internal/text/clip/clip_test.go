package clip

import "testing"

func TestNoCharacterIsSplit(t *testing.T) {
	for _, c := range []struct {
		text           string
		limit          int
		prefix, marked string
	}{
		{"Köln", 5, "Köln", "Köln"},
		{"Köln-Süd", 7, "Köln-S", "Köl..."},
		{"Köln-Süd", 8, "Köln-S", "Köln..."},
		{"Köln-Süd", 5, "Köln", "K..."},
		{"Köln-Süd", 2, "K", "..."},
		{"a\xffb", 3, "ab", "a\xffb"},
	} {
		if got := Prefix(c.text, c.limit); got != c.prefix {
			t.Errorf("Prefix(%q, %d) = %q, want %q", c.text, c.limit, got, c.prefix)
		}
		if got := Marked(c.text, c.limit, "..."); got != c.marked {
			t.Errorf("Marked(%q, %d) = %q, want %q", c.text, c.limit, got, c.marked)
		}
	}
}
