package main

import (
	"bufio"
	"slices"
	"strings"
	"testing"

	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

// FuzzArguments: no words of a command line make a command panic, and what they are read as says the same when it is written.
func FuzzArguments(f *testing.F) {
	for _, seed := range []string{"a=b", "a:=1", "a:={\"b\":[1e999,null]}", "/devices/**=view", "/** administer", "65535d", "-1h", "/a/b:c", "9007199254740993", "=", ":=", "[[[["} {
		f.Add(seed)
	}
	cmd := &cobra.Command{Use: "x"}
	f.Fuzz(func(t *testing.T, text string) {
		words := strings.Split(text, "\n")
		if n, err := parseNamed(words); err == nil {
			for name := range n.texts {
				if _, twice := n.values[name]; twice {
					t.Errorf("%s is there as text and as JSON", name)
				}
			}
		}
		if rules, err := parseRules(words); err == nil {
			for _, r := range rules {
				again, err := parseRules([]string{r.Pattern.String() + "=" + r.Right.String()})
				if err != nil || len(again) != 1 || !again[0].Pattern.Equal(r.Pattern) || again[0].Right != r.Right {
					t.Errorf("%v came back as %v, %v", r, again, err)
				}
			}
		}
		if v, err := parseJSON(text); err == nil {
			if raw, err := v.MarshalJSON(); err != nil {
				t.Errorf("%q was read and cannot be written: %v", text, err)
			} else if _, err := parseJSON(string(raw)); err != nil {
				t.Errorf("%q was written as %s, which cannot be read: %v", text, raw, err)
			}
		}
		if d, err := parseDays(text); err == nil && strings.HasSuffix(text, "d") && d < 0 {
			t.Errorf("%q is %s", text, d)
		}
		if a, err := parseAddress(cmd, text); err == nil && a.Name == "" {
			t.Errorf("%q names nothing of a context", text)
		}
		if p, err := parsePath(cmd, []string{text}); err == nil && p.String() != text {
			t.Errorf("%q was read as %s", text, p)
		}
		if url, err := apiURL(text); err == nil && !strings.HasPrefix(url, "https://") {
			t.Errorf("%q leads to %s", text, url)
		}
	})
}

// FuzzSelection: a value from standard input never counts as one of the command line, and every other does.
func FuzzSelection(f *testing.F) {
	f.Add("/sites/**\n/a\npoll_interval=1s\nkey:=null", "s3cret\n")
	f.Add("/a:b\npassword=x", "")
	f.Fuzz(func(t *testing.T, line, piped string) {
		cmd := &cobra.Command{Use: "x"}
		_, pairs, err := parseSelection(cmd, strings.Split(line, "\n"))
		if err != nil {
			return
		}
		c := &cli{in: strings.NewReader(piped)}
		given, exposed, err := c.readSelectionValues(cmd, pairs, &namedFlags{secret: "password"}, "")
		if err != nil {
			return
		}
		for name := range given.texts {
			if slices.Contains(exposed, name) == (name == "password") {
				t.Errorf("of %q, these count as arguments: %q", given.names(), exposed)
			}
		}
	})
}

func TestWindowsLineEndsAreNotPartOfTheMessage(t *testing.T) {
	events, _, err := readLines(bufio.NewReader(strings.NewReader("door opened\r\n")), &apiv1.Event{})
	if err != nil || len(events) != 1 || events[0].GetMessage() != "door opened" || string(events[0].GetRaw()) != "door opened\r" {
		t.Errorf("got %v, %v", events, err)
	}
}

// FuzzLines: whatever comes on the standard input is there line by line, byte for byte, in the message or beside it.
func FuzzLines(f *testing.F) {
	for _, seed := range []string{"a\nb", "", "\n\n", "\xff\n\x00", "a\r\n"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		from, got := bufio.NewReader(strings.NewReader(text)), ""
		for ended := false; !ended; {
			var events []*apiv1.Event
			var err error
			if events, ended, err = readLines(from, &apiv1.Event{}); err != nil {
				t.Fatal(err)
			}
			for _, e := range events {
				if raw := string(e.GetRaw()); raw != "" {
					got += raw + "\n"
				} else {
					got += e.GetMessage() + "\n"
				}
			}
		}
		want := ""
		for line := range strings.SplitSeq(text, "\n") {
			if line != "" {
				want += line + "\n"
			}
		}
		if got != want {
			t.Errorf("%q came as %q", want, got)
		}
	})
}
