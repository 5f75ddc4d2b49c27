package rules

import (
	"container/heap"

	"banyan/model"
)

// Away is a period in which no events were received, for example while the node was down.
type Away struct{ From, Until model.Time }

// Touches reports whether a finding's time range overlaps the period.
func (a Away) Touches(f *model.Event) bool { return a.From < f.Last && f.First < a.Until }

// downtimeFactor is the factor by which a short downtime extends deadlines.
const downtimeFactor = 20

// Away extends the deadlines of Unless rules, because an expected event may have been missed during
// a downtime. Call it after all events from before the downtime, and before any later ones.
//
// A periodic event will come again, so rules wait for up to a full window from the end of the
// downtime. A short downtime extends the deadline only a little. Otherwise a node that restarts
// every night would never report a daily backup that has been failing for days.
func (e *Engine) Away(a Away) {
	if a.From == 0 || a.Until <= a.From {
		return
	}
	for _, r := range e.rules {
		if r.Unless == "" {
			continue
		}
		gap, window := a.Until-a.From, model.Time(r.Window)
		for _, g := range r.groups {
			if g.phase != waiting {
				continue
			}
			due := a.Until + window
			if gap < window/downtimeFactor {
				due = min(due, g.due+downtimeFactor*gap)
			}
			g.due = max(g.due, due)
			heap.Fix(&r.due, g.heapIndex)
		}
	}
}
