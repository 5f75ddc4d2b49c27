package correlation

import (
	"context"
	"fmt"
	"hash/fnv"
	"time"

	"banyan/model"
	"banyan/server/internal/events/rules"
	"banyan/store/eventlog"
)

// storedFindings holds the findings stored after a position in the logs, which a replay will produce
// again. They are recognized by content, because their numbers can differ if rules now see some
// events differently, such as those of a removed device.
type storedFindings struct {
	last   map[model.ContextID]uint64 // the highest number, by rule
	hashes map[uint64]bool            // the hash of each finding
}

// hashOf identifies a finding by its rule, name, group and start time.
func hashOf(f *model.Event) uint64 {
	sum := fnv.New64a()
	fmt.Fprintf(sum, "%s %s %d", f.Context, f.Name, f.First)
	for i := range f.Fields {
		if name := f.Fields[i].Name; name != FieldProvisional && !rules.IsAbout(name) {
			fmt.Fprintf(sum, " %q %q", name, f.Fields[i].Value.Text())
		}
	}
	return sum.Sum64()
}

func (t *storedFindings) has(f *model.Event) bool { return len(t.hashes) > 0 && t.hashes[hashOf(f)] }

// renumber gives a new finding the next free number if its own is taken, and reports whether it did.
func (t *storedFindings) renumber(f *model.Event) bool {
	last := t.last[f.Context]
	if NumberOf(f) > last {
		return false
	}
	t.last[f.Context] = last + 1
	for i := range f.Fields {
		if f.Fields[i].Name == rules.FieldFinding {
			f.Fields[i].Value = model.Int64(int64(last + 1))
		}
	}
	return true
}

// findingsSince returns the findings stored after a key of the event log. For the alert log, that key
// gives only an approximate time, so it starts a minute earlier.
func (r *RuleRunner) findingsSince(ctx context.Context, at model.EventKey) (storedFindings, error) {
	stored := storedFindings{map[model.ContextID]uint64{}, map[uint64]bool{}}
	if len(r.Rules) == 0 {
		return stored, nil
	}
	for of, log := range r.logs {
		after := at
		if model.Log(of) != model.LogEvent {
			after = model.EventKeyAt(at.Time()-model.Time(time.Minute)) - 1
			if r.logs[model.LogEvent].Ahead() > 0 { // the key gives no time at all
				after = 0
			}
		}
		q := eventlog.Query{After: after, Wanted: func(e *model.KeptEvent) bool {
			if number := NumberOf(&e.Event); r.Rules[e.Context] != nil && number > 0 {
				stored.last[e.Context] = max(stored.last[e.Context], number)
				stored.hashes[hashOf(&e.Event)] = true
			}
			return false
		}}
		if _, err := log.Kept.Read(ctx, q); err != nil {
			return stored, err
		}
	}
	return stored, nil
}

// lastNumbers raises each rule's entry in last to the greatest number among its findings in the logs. It
// reads all events, and is for when the saved state is gone, as after a restore from a backup.
func (r *RuleRunner) lastNumbers(ctx context.Context, last map[model.ContextID]uint64) error {
	if len(r.Rules) == 0 {
		return nil
	}
	for _, log := range r.logs {
		// Read newest first: damage ends the scan, and the highest numbers are among the newest.
		_, err := log.Kept.Read(ctx, eventlog.Query{Newest: true, Wanted: func(e *model.KeptEvent) bool {
			if r.Rules[e.Context] != nil {
				last[e.Context] = max(last[e.Context], NumberOf(&e.Event))
			}
			return false
		}})
		if err != nil && model.KindOf(err) != model.KindCorrupt {
			return err
		}
	}
	return nil
}
