package command

import (
	"context"
	"time"

	"banyan/model"
)

// State is the result of reading a device back after a command.
type State int

// The states. Shown and Blocked are final, and end the wait.
const (
	Unseen  State = iota // there is no good reading from after the command
	Shown                // the device shows the value, within its resolution
	Differs              // it shows another value, and may still follow
	Blocked              // it will not follow, for a known reason such as a hand switch
	Moving               // it is on its way to the value, which extends the wait up to Check.Travel
)

// Observation is the result of one read-back.
type Observation struct {
	State  State
	Found  string // the value, as users write it
	Reason string // in lower case, without a full stop
}

// Check says how to verify by read-back that a device has carried out a command.
type Check struct {
	// Seen is what the driver has read since it wrote, if anything.
	Seen Observation
	// Look reads the device, or what it has reported since the command, and never writes. It is
	// called a few times after the driver's method has returned, and may use that call's publisher.
	Look func(context.Context) Observation
	// Within is how long the device may take. Zero is DefaultWait.
	Within time.Duration
	// Travel is how long it may take instead, as long as Look finds it Moving.
	Travel time.Duration
	// Settle is the time after the write during which a reading may be only an echo of the written
	// value. The outcome is decided by a later reading.
	Settle time.Duration
}

// ScanTime is the Settle of a controller's memory, which its program may overwrite in the next scan.
const ScanTime = 250 * time.Millisecond

// Expect is called by a driver once it has sent a command whose effect can be seen. It does not wait.
func Expect(ctx context.Context, check Check) {
	From(ctx).update(func(t *Tracker) {
		t.check = check
		t.observe(check.Seen)
		switch mayEcho := check.Settle > 0 && check.Seen.State == Shown; {
		case mayEcho && t.Confirm:
			t.observe(Observation{})
		case mayEcho && t.Later != nil:
			t.report.Provisional = true
		}
	})
}

// Unverifiable is called in place of Expect when nothing can show the effect, as for a pulse.
func Unverifiable(ctx context.Context, reason string) {
	From(ctx).update(func(t *Tracker) { t.report.Outcome, t.report.Reason = Sent, reason })
}

// Replaced records what the command has overwritten, such as "Off, from another workstation".
func Replaced(ctx context.Context, text string) {
	From(ctx).update(func(t *Tracker) { t.report.Replaced = text })
}

// Restores records what happens at the end of a timed override, such as "21.5 returns".
func Restores(ctx context.Context, text string) {
	From(ctx).update(func(t *Tracker) { t.report.Restores = text })
}

// Warn adds a warning to the command's report.
func Warn(ctx context.Context, text string) {
	From(ctx).update(func(t *Tracker) { t.report.Warnings = append(t.report.Warnings, text) })
}

// Compare returns the observation of a value that was read after a command. The driver decides
// whether it matches, since only it knows the resolution. Before is the earlier value, or no value.
func Compare(matches bool, before, found model.Value) Observation {
	seen := Observation{State: Differs, Found: found.String()}
	switch {
	case matches:
		seen.State = Shown
	case before.IsNone():
		seen.Reason = "it may have ignored or limited the value, or its program overwrites it"
	case before.Equal(found):
		seen.Reason = "the value has not changed, so the device ignored the command or its program overwrites it"
	default:
		seen.Reason = "it has probably limited or rounded the value, or is still moving towards it"
	}
	return seen
}
