package eventlog

import (
	"strings"
	"testing"
	"unsafe"

	"banyan/model"
)

// TestNothingOfEventsIsHeld checks that the log retains no memory of appended events, since a device
// reuses it, strings included.
func TestNothingOfEventsIsHeld(t *testing.T) {
	l := openEvents(t, Config{})
	memory := make([]byte, 4)
	lent := unsafe.String(&memory[0], len(memory))
	for range 2 {
		for _, text := range []string{"east", "west"} {
			copy(memory, text)
			l.mustWrite(model.Event{Name: lent, Source: lent, Message: lent, Severity: model.SeverityInfo, Fields: []model.Argument{{Name: lent, Value: model.String(lent)}}})
		}
	}
	copy(memory, "gone")
	if _, known := l.active.ids["east"]; !known {
		t.Error("a word has changed with the memory that it came in")
	}
	var got string
	for _, e := range l.all(Query{}) {
		got += e.Name + e.Source + e.Message + e.Fields[0].Name + e.Fields[0].Value.Text()
	}
	if want := strings.Repeat(strings.Repeat("east", 5)+strings.Repeat("west", 5), 2); got != want {
		t.Errorf("kept is %s", got)
	}
}
