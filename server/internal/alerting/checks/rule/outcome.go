package rule

import (
	"math"
	"time"
)

// Outcome is what a reading means for the alert of a check, apart from the checks on which it depends and the
// start of its device. The alert engine and replays both decide by it.
type Outcome int

// The outcomes.
const (
	Failing       Outcome = iota // it reaches a level
	DeviceDown                   // it would, but the device is not ok, which says more
	Unmeasurable                 // there is no longer anything to measure, which withdraws the alert
	CountingAnew                 // the device has not been up for a whole window yet
	AwaitingClear                // only time ends its alert
	Passing
)

// Outcome judges a reading that has a level. active says whether the check has an alert. The state of the
// device, and for how long it has had that, are asked for only where they matter.
func (r *Rule) Outcome(reading *Reading, level Level, active bool, deviceIsDown func() bool, stateAge func() time.Duration) Outcome {
	switch {
	case level > OK && deviceIsDown():
		return DeviceDown
	case level > OK:
		return Failing
	case active && math.IsNaN(reading.Measure) && r.Warning.When+r.Critical.When == "":
		return Unmeasurable
	case active && r.Window > 0 && stateAge() < r.Window:
		return CountingAnew
	case r.ClearAfter > 0:
		return AwaitingClear
	}
	return Passing
}
