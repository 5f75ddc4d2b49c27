package devices

import (
	"time"

	"banyan/model"
)

// Origin identifies the message that timed readings arrived in. A reading with an Origin corrects
// the reading that an earlier message had for the same time, while readings of the same message are
// all stored. It is not safe for concurrent use.
type Origin struct {
	// Redelivered is set if the protocol says that the message may have come before.
	Redelivered bool
	// Single promises that the message has at most one reading of each variable.
	Single bool

	records map[model.Time]int32 // number of announced records, by time
	counted map[readingKey]int32 // number of readings that Count has seen
}

// readingKey identifies the readings of one variable in one millisecond.
type readingKey struct {
	context  model.ContextID
	variable int
	at       model.Time
}

func wholeMillisecond(t model.Time) model.Time { return t - t%model.Time(time.Millisecond) }

// Expect announces a record of the message. A record has at most one reading of each variable. If
// all records are announced, n readings with the same time can correct n earlier ones.
func (o *Origin) Expect(at model.Time) {
	if o.records == nil {
		o.records = map[model.Time]int32{}
	}
	o.records[wholeMillisecond(at)]++
}

// Count is called by history for each reading. It returns how many readings of the same variable and
// time came earlier in the message, and how many records were announced for that time.
func (o *Origin) Count(context model.ContextID, u *Update) (earlier, records int32) {
	m := readingKey{context, u.Variable, wholeMillisecond(u.Source)}
	if o.Single || o.records[m.at] == 1 {
		return 0, 1
	}

	if o.counted == nil {
		o.counted = map[readingKey]int32{}
	}
	o.counted[m]++
	return o.counted[m] - 1, o.records[m.at]
}

// Corrector is a Publisher that knows which readings were corrected.
type Corrector interface {
	// WasReplaced reports whether history once had this reading and has replaced it by a correction.
	WasReplaced(u Update) bool
}

// WasReplaced is Corrector.WasReplaced, or false for another publisher.
func WasReplaced(p Publisher, u Update) bool {
	c, ok := p.(Corrector)
	return ok && c.WasReplaced(u)
}

func (g *guardedPublisher) WasReplaced(u Update) bool { return WasReplaced(g.to, u) }
