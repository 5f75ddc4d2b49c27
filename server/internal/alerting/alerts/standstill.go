package alerts

import (
	"time"

	"banyan/model"
)

// maxPassGap is the longest time between two passes on a node that is running.
const maxPassGap = 3 * sweepEvery

// skipStandstill keeps the time in which the node stood still, as a paused virtual machine does, out
// of all timers: nothing could be observed meanwhile. Each pass begins with it.
func (e *engine) skipStandstill() {
	before := e.passed
	e.passed = time.Now()
	stood := model.Time(e.passed.Sub(before) - maxPassGap)
	if before.IsZero() || stood <= 0 {
		return
	}

	for _, d := range e.definitions {
		for _, in := range d.instances {
			if in.heard != 0 {
				in.heard = min(in.heard+stood, e.now)
			}
			if in.timing() { // its old deadline finds the new one
				in.Timer.Skip(stood, e.now)
				in.critical.Skip(stood, e.now)
			}
		}
	}
}
