package model

import (
	"math"
	"slices"
	"strings"
	"unicode/utf8"
)

// Event is something that happened, as whoever saw it tells it. What it gets when it is kept (its number, when it was committed) is not in it.
type Event struct {
	Time     Time      // when it happened, by the clock of who told it; zero where it does not say
	Context  ContextID // whose event it is
	Source   string    // what in the world it is about: a host name, an address, a serial number
	Name     string    // which sort of event, as the context's schema declares it: "message", "trap"
	Severity Severity
	Message  string     // for people: valid UTF-8
	Fields   []Argument // what else was told, by name; a name comes once
	Raw      []byte     // as it came in, byte for byte; empty where those bytes are those of Message, or where there were none

	// Where one event stands for several: how many, and when the first and the last of them happened. A count of 0 is 1.
	Count       uint64
	First, Last Time
}

// Limits of an event.
const (
	MaxEventBytes  = 256 << 10 // of all its texts, bytes and values together
	MaxEventFields = 256
	MaxEventSource = 255 // bytes
)

// Clone is the event with texts, fields and raw bytes of its own, for who keeps it longer than its maker lends them. Tables and bytes in fields are shared.
func (e *Event) Clone() Event {
	c := *e
	c.Name, c.Source, c.Message = strings.Clone(e.Name), strings.Clone(e.Source), strings.Clone(e.Message)
	c.Fields, c.Raw = slices.Clone(e.Fields), slices.Clone(e.Raw)
	for i, f := range c.Fields {
		c.Fields[i].Name = strings.Clone(f.Name)
		if f.Value.Type() == TypeString {
			c.Fields[i].Value = String(strings.Clone(f.Value.Text()))
		}
	}
	return c
}

// Size is how many bytes the event's texts, bytes and values have, about.
func (e *Event) Size() int {
	size := 64 + len(e.Source) + len(e.Name) + len(e.Message) + len(e.Raw)
	for i := range e.Fields {
		size += 8 + len(e.Fields[i].Name) + e.Fields[i].Value.Size()
	}
	return size
}

// Validate checks names, texts and limits.
func (e *Event) Validate() error {
	if err := CheckName(e.Name); err != nil {
		return invalidf("an event's name: %w", err)
	}
	switch {
	case e.Severity == 0 || e.Severity > SeverityCritical:
		return invalidf("event %s has no severity", e.Name)
	case len(e.Source) > MaxEventSource:
		return invalidf("the source of event %s has %d bytes, at most %d are allowed", e.Name, len(e.Source), MaxEventSource)
	case !utf8.ValidString(e.Source) || !utf8.ValidString(e.Message):
		return invalidf("source and message of event %s are not valid UTF-8", e.Name)
	case len(e.Fields) > MaxEventFields:
		return invalidf("event %s has %d fields, at most %d are allowed", e.Name, len(e.Fields), MaxEventFields)
	case e.Count > math.MaxInt64:
		return invalidf("event %s stands for too many others", e.Name)
	}
	if size := e.Size(); size > MaxEventBytes {
		return invalidf("event %s has %d bytes, at most %d are allowed", e.Name, size, MaxEventBytes)
	}
	for i := range e.Fields {
		if err := e.checkField(i); err != nil {
			return err
		}
	}
	return nil
}

func (e *Event) checkField(at int) error {
	f := &e.Fields[at]
	if f.Name == "" || len(f.Name) > MaxEventSource || !utf8.ValidString(f.Name) {
		return invalidf("field %s of event %s: a name has 1 to %d bytes of UTF-8", quoted(f.Name), e.Name, MaxEventSource)
	}
	if f.Value.IsNone() {
		return invalidf("field %s of event %s has no value", quoted(f.Name), e.Name)
	}
	for i := range at {
		if e.Fields[i].Name == f.Name {
			return invalidf("event %s has two fields %s", e.Name, quoted(f.Name))
		}
	}
	return nil
}

// KeptEvent is an event as a node keeps it. Origin and Position name it on every tier; Key is its place in the log of this node only.
type KeptEvent struct {
	Event
	Key       EventKey
	Origin    NodeID   // the node that numbered it
	Position  Position // its number there, within its log
	Committed Time     // when it was on that node's disk
}

// EventKey is the place of an event in a node's log: in the order in which events came to it. Greater is later, and none is given twice.
type EventKey int64

// eventKeyCounter is how many bits of a key count events of one microsecond.
const eventKeyCounter = 11

// EventKeyAt is the least key of an instant.
func EventKeyAt(t Time) EventKey {
	const last = math.MaxInt64 >> eventKeyCounter
	return EventKey(min(max(int64(t)/1000, 0), last) << eventKeyCounter)
}

// Time is when the event came to the node, in whole microseconds. It is later than that where many came at once or the clock went back.
func (k EventKey) Time() Time { return Time(int64(k) >> eventKeyCounter * 1000) }

// EventSource is one life of a node's log. Its numbers are its own: another life that gives the same ones, as after a rollback, is another source.
type EventSource struct {
	Origin NodeID
	Epoch  Epoch
}

// EventRange is numbers of a source, First to Last.
type EventRange struct {
	EventSource
	First, Last uint64
	Least       Severity // of this one and above, where there are no others
	Choice      uint64   // stands for the conditions that chose among them; 0 where none did
	Lost        bool     // they will never come from where this was said
}

// CountedRange is a range with how many events of each severity its source had numbered before First, and through Last; nothing where nobody knows.
type CountedRange struct {
	EventRange
	Before, Through SeverityCounts
}
