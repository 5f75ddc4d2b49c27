package devices

import (
	"time"

	"banyan/model"
)

// Origin is the message that timed readings came in. A reading with an Origin corrects the one that an
// earlier message had for the same time; those of one message are all kept. It is for one goroutine.
type Origin struct {
	// Redelivered is set if the protocol says that the message may have come before.
	Redelivered bool
	// Single promises that the message has at most one reading of each variable.
	Single bool

	records map[model.Time]int32
	counted map[moment]int32
}

type moment struct {
	context  model.ContextID
	variable int
	at       model.Time
}

func wholeMillisecond(t model.Time) model.Time { return t - t%model.Time(time.Millisecond) }

// Expect announces a record of the message, which has at most one reading of each variable. If all are
// announced, several readings with one time can correct as many earlier ones.
func (o *Origin) Expect(at model.Time) {
	if o.records == nil {
		o.records = map[model.Time]int32{}
	}
	o.records[wholeMillisecond(at)]++
}

// Count is for history. It returns how many readings of the variable with this time the message had
// before, and how many records were announced for it.
func (o *Origin) Count(context model.ContextID, u *Update) (earlier, records int32) {
	m := moment{context, u.Variable, wholeMillisecond(u.Source)}
	if o.Single || o.records[m.at] == 1 {
		return 0, 1
	}

	if o.counted == nil {
		o.counted = map[moment]int32{}
	}
	o.counted[m]++
	return o.counted[m] - 1, o.records[m.at]
}

// Corrector is a Publisher that knows which readings were corrected.
type Corrector interface {
	// WasReplaced reports whether history had this reading, and has a correction in its place.
	WasReplaced(u Update) bool
}

// WasReplaced is Corrector.WasReplaced, or false for another publisher.
func WasReplaced(p Publisher, u Update) bool {
	c, ok := p.(Corrector)
	return ok && c.WasReplaced(u)
}

func (g *gate) WasReplaced(u Update) bool { return WasReplaced(g.to, u) }
