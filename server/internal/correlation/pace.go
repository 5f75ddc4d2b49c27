package correlation

import (
	"fmt"
	"time"

	"banyan/model"
	"banyan/server/internal/controller"
	"banyan/tree"
)

// Who is asked about each event is stopped where it takes so much of each second, and so long for each event, at some looks one after the other: else it takes the processor
// from all others.
const (
	mostTaken     = 250 * time.Millisecond
	mostForEvent  = 100 * time.Microsecond
	looksTillStop = 3
)

// pace is how long something takes for each event, from one look to the next.
type pace struct {
	events uint64 // at the last look, of all
	took   time.Duration
	slow   int // looks one after the other at which it took too long
}

// look says why something has to be stopped that has taken so long for so many events; nothing where it need not be.
func (p *pace) look(events uint64, took time.Duration) (why string) {
	count, spent := events-p.events, took-p.took
	if count == 0 {
		return "" // nothing has ended: what is still going on is counted then
	}
	p.events, p.took = events, took
	if spent < mostTaken || spent/time.Duration(count) < mostForEvent {
		p.slow = 0
		return ""
	}
	if p.slow++; p.slow < looksTillStop {
		return ""
	}
	return fmt.Sprintf("it takes %s for each event, which is too long: make `when` or `pattern` say less", (spent / time.Duration(count)).Round(time.Microsecond))
}

// figures are the variables of a context that change all the time. They are told when they have changed, and now and then.
type figures struct {
	Values []model.Value
	at     model.Time
}

// figuresAnew is how old figures may be that stay as they are.
const figuresAnew = 30 * time.Second

func (f *figures) publish(t *tree.Tree, of model.ContextID, schema *model.Schema, now model.Time, values []model.Value) {
	same := len(f.Values) == len(values)
	for i := range f.Values {
		same = same && f.Values[i] == values[i]
	}
	if same && now < f.at+model.Time(figuresAnew) {
		return
	}
	for _, path := range t.ByID(of) {
		c, there := t.Lookup(path)
		if !there || !controller.Own(&c) || len(c.Schema.Variables) != len(schema.Variables) {
			continue
		}
		var batch tree.Batch
		for i, v := range values {
			batch.Add(c.Slots.First+tree.Slot(i), model.Sample{Value: v, Source: now})
		}
		t.Publish(&batch)
		f.Values, f.at = values, now
	}
}
