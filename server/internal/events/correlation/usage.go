package correlation

import (
	"fmt"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// A rule or processor is stopped if it exceeds both maxBusyPerCheck per check and maxPerEvent per event,
// in slowChecksToStop consecutive checks. Otherwise it would starve the others of CPU.
const (
	maxBusyPerCheck  = 250 * time.Millisecond
	maxPerEvent      = 100 * time.Microsecond
	slowChecksToStop = 3
)

// cpuUsage tracks the time that a rule or processor takes per event between checks.
type cpuUsage struct {
	events uint64        // total at the last check
	took   time.Duration // total at the last check
	slow   int           // consecutive checks at which it was too slow
}

// check takes the running totals of events and time, and returns the reason to stop, or "".
func (p *cpuUsage) check(events uint64, took time.Duration) (why string) {
	count, spent := events-p.events, took-p.took
	if count == 0 {
		return "" // no event finished; its time counts at a later check
	}
	p.events, p.took = events, took
	if spent < maxBusyPerCheck || spent/time.Duration(count) < maxPerEvent {
		p.slow = 0
		return ""
	}
	p.slow++
	if p.slow < slowChecksToStop {
		return ""
	}
	return fmt.Sprintf("it takes %s for each event, which is too long: simplify `when` or `pattern`", (spent / time.Duration(count)).Round(time.Microsecond))
}

// publishedStats holds a context's last published statistics. They are published on change, and
// periodically.
type publishedStats struct {
	Values []model.Value
	at     model.Time
}

// republishAfter is how often unchanged statistics are published again.
const republishAfter = 30 * time.Second

// publish publishes values as the variables of a context, unless they are unchanged and recent.
func (f *publishedStats) publish(t *tree.Tree, id model.ContextID, schema *model.Schema, now model.Time, values []model.Value) {
	same := len(f.Values) == len(values)
	for i := range f.Values {
		same = same && f.Values[i] == values[i]
	}
	if same && now < f.at+model.Time(republishAfter) {
		return
	}
	for _, path := range t.ByID(id) {
		c, exists := t.Lookup(path)
		if !exists || !controller.Own(&c) || len(c.Schema.Variables) != len(schema.Variables) {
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
