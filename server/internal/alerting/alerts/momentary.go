package alerts

import (
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/alerts/series"
)

// A momentary alert only remembers an event, such as a reboot, and ends by itself. If that event
// happened in a maintenance window, the alert stays in maintenance when the window ends, until the
// event happens again.

// uptimeJitter is how much the boot time computed from an uptime may vary between polls.
const uptimeJitter = model.Time(30 * time.Second)

// isMomentary reports whether a definition's alerts on events stand for no lasting state.
func (s *spec) isMomentary() bool { return s.policy.ClearAfter > 0 && s.clearEvent == nil }

// followEvent updates when the event of a momentary alert on a variable last happened.
func (e *engine) followEvent(in *instance) {
	if !in.Active() || in.Verdict() == lifecycle.Unknown || in.Verdict() == lifecycle.Clear {
		return
	}
	e.setHappened(in, e.timeOfEvent(in))
}

// timeOfEvent returns when the event of a momentary alert last happened, or 0 if the alert stands
// for a lasting state.
func (e *engine) timeOfEvent(in *instance) model.Time {
	c, known := in.check, in.Record.Happened
	holds := in.Verdict() == lifecycle.Raise

	switch {
	case in.missing:
		return 0
	// The measure is the age of the event.
	case c != nil && c.measuresAge() && c.reading.Measure >= 0:
		if at := in.lastGoodAt - model.Time(c.reading.Measure*float64(time.Minute)); known == 0 || at > known+uptimeJitter {
			return at
		}
		return known
	// The value counts recent events. Without new ones, it would have fallen by the end of its period.
	case c != nil && c.Window > 0:
		rose := c.reading.Measure > c.lastCount
		c.lastCount = c.reading.Measure
		if known == 0 || rose || !e.within(known, c.Window+c.Window/4) {
			return in.lastGoodAt
		}
		return known
	case in.policy().ClearAfter == 0:
		return 0
	// Each sample for which the condition holds is a change.
	case holds && in.comparesSamples():
		return in.lastGoodAt
	case holds:
		return 0
	// The condition has just stopped holding, and clear_after begins.
	case known == 0:
		return in.Timer.Since
	}
	return known
}

// countJitter is the factor by which a query's count may rise without an event, as PromQL extrapolates.
const countJitter = 1.02

// followCount updates when the event of an alert on a query last happened, if that query counts events.
// Without new ones, the count neither rises nor outlasts the query's range.
func (e *engine) followCount(in *instance, rule *series.Rule, count float64) {
	rose := in.lastCount != 0 && count > in.lastCount*countJitter // it is 0 after a restart
	if rose || in.lastCount == 0 || count < in.lastCount {
		in.lastCount = count
	}

	switch known := in.Record.Happened; {
	case rule.Counts == 0:
		e.setHappened(in, 0)
	case known == 0, rose, !e.within(known, rule.Counts+rule.Every):
		e.setHappened(in, e.now)
	}
}

// setHappened notes the time of an active alert's latest event, and the window that covered it then.
func (e *engine) setHappened(in *instance, at model.Time) {
	r := in.Record
	if at == r.Happened {
		return
	}

	r.Happened = at
	e.markDirtyDeferred(in)
	window := model.Root
	if at != 0 {
		window = e.windowsAt(at).Covering(e.decider, in.context(), in.path, r.Related())
	}
	e.setExpectedIn(in, window)
}

func (e *engine) setExpectedIn(in *instance, window model.Path) {
	if window != in.Record.ExpectedIn {
		in.Record.ExpectedIn = window
		e.markDirty(in)
		e.applyWindows(in)
	}
}
