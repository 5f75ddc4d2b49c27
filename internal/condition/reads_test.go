package condition

import (
	"slices"
	"strings"
	"testing"
)

func TestReadsAndSubstrings(t *testing.T) {
	for text, want := range map[string]struct{ reads, substrings string }{
		`message.contains("a") && severity > info && message.endsWith("b")`: {"severity message", "a b"},
		`message.contains("a") || message.contains("b")`:                    {"message", ""},
		`!message.contains("a") && source.contains("b")`:                    {"message source", ""},
		`message != "a" && message == "b"`:                                  {"message", "b"},
		`message.matches("port [0-9]+") && message.matches("(?i)x|y")`:      {"message", "port"},
		`message.contains(source) && has(fields.level)`:                     {"message source fields", ""},
		`[1, 2].exists(n, count == n) && time.getHours() < 6`:               {"count time", ""},
	} {
		c, err := Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		var reads []string
		for _, n := range Names {
			if c.Reads(n.Name) {
				reads = append(reads, n.Name)
			}
		}
		substrings := strings.Fields(strings.Join(c.Substrings(), " "))
		if !slices.Equal(reads, strings.Fields(want.reads)) || !slices.Equal(substrings, strings.Fields(want.substrings)) {
			t.Errorf("%s reads %v and needs %q", text, reads, substrings)
		}
	}
}

func TestIgnoresDigits(t *testing.T) {
	for text, want := range map[string]bool{
		`source == "1"`: true, `!message.contains("a") || message.endsWith("b")`: true, `message.contains("a") && message.contains("0")`: false,
		`message.matches("\\d")`: false, `"a".contains(message)`: false, `message.contains(source)`: false, `[message].exists(m, m.contains("1"))`: false,
	} {
		if c, err := Parse(text); err != nil || c.IgnoresDigits() != want {
			t.Errorf("%s: not %v: %v", text, want, err)
		}
	}
}
