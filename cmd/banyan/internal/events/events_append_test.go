package events

import (
	"bufio"
	"strings"
	"testing"

	"banyan/proto/apiv1"
)

func TestWindowsLineEndsAreNotPartOfTheMessage(t *testing.T) {
	events, _, err := readLines(bufio.NewReader(strings.NewReader("door opened\r\n")), &apiv1.Event{})
	if err != nil || len(events) != 1 || events[0].GetMessage() != "door opened" || string(events[0].GetRaw()) != "door opened\r" {
		t.Errorf("got %v, %v", events, err)
	}
}

// FuzzLines checks that each line of standard input is preserved byte for byte, in the message or
// beside it.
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
