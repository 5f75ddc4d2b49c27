package model

import (
	"math"
	"slices"
	"strings"
	"unicode/utf8"
)

// Event is an event as its producer reported it. KeptEvent adds what the event gets when it is
// stored: its number and commit time.
type Event struct {
	Time     Time      // when it happened, by the producer's clock; zero if not given
	Context  ContextID // the context that it belongs to
	Source   string    // what it is about: a host name, an address, a serial number
	Name     string    // the event type in the context's schema: "message", "trap"
	Severity Severity
	Message  string     // human-readable, valid UTF-8
	Fields   []Argument // structured data; names are unique
	Raw      []byte     // the bytes as received; empty if there were none or they equal Message

	// For an event that aggregates several: their number, and the times of the first and the last.
	// A Count of 0 means 1.
	Count       uint64
	First, Last Time
}

// Limits of an event.
const (
	MaxEventBytes  = 256 << 10 // total of all its strings, bytes and values
	MaxEventFields = 256
	MaxEventSource = 255 // bytes
)

// Clone copies the event with its strings, fields and raw bytes, for callers that retain it after
// the producer has reused its buffers. Table and bytes values in fields are shared.
func (e *Event) Clone() Event {
	c := *e
	c.Name = strings.Clone(e.Name)
	c.Source = strings.Clone(e.Source)
	c.Message = strings.Clone(e.Message)
	c.Fields = slices.Clone(e.Fields)
	c.Raw = slices.Clone(e.Raw)
	for i, f := range c.Fields {
		c.Fields[i].Name = strings.Clone(f.Name)
		if f.Value.Type() == TypeString {
			c.Fields[i].Value = String(strings.Clone(f.Value.Text()))
		}
	}
	return c
}

// Size estimates the size of the event's strings, bytes and values, in bytes.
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

// KeptEvent is a stored event. Origin and Position identify it on every node; Key is its position
// in this node's log only.
type KeptEvent struct {
	Event
	Key       EventKey
	Origin    NodeID   // the node that first stored and numbered it
	Position  Position // its number in that node's log
	Committed Time     // when that node wrote it to disk
}

// EventKey orders the events of one node's log by arrival. Keys increase and are never reused.
type EventKey int64

// eventKeyCounter is the number of low bits of a key that count events within one microsecond.
const eventKeyCounter = 11

// EventKeyAt returns the lowest key for an instant.
func EventKeyAt(t Time) EventKey {
	const last = math.MaxInt64 >> eventKeyCounter
	return EventKey(min(max(int64(t)/1000, 0), last) << eventKeyCounter)
}

// Time returns when the event arrived at the node, in whole microseconds. It is later than the true
// time after a burst of events, or after the clock was set back.
func (k EventKey) Time() Time { return Time(int64(k) >> eventKeyCounter * 1000) }

// EventSource is one epoch of a node's log. Numbers are unique only within a source: after a
// rollback, another epoch can reuse them.
type EventSource struct {
	Origin NodeID
	Epoch  Epoch
}

// EventRange is a range of event numbers of one source, from First to Last inclusive.
type EventRange struct {
	EventSource
	First, Last uint64
	Least       Severity // covers only events of this severity and above
	Choice      uint64   // identifies the filter that selected the events; 0 if unfiltered
	Lost        bool     // the node that reported the range will never deliver these events
}

// CountedRange is a range with the number of events of each severity that its source had numbered
// before First, and up to Last. The counts are zero if unknown.
type CountedRange struct {
	EventRange
	Before, Through SeverityCounts
}
