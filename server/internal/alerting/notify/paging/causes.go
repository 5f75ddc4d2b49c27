package paging

import (
	"time"

	"banyan/fault"
	"banyan/model"
)

const (
	// causeGrace is how long an alert stays hidden after its root cause has ended, while it waits for
	// its first input. Otherwise all that is about to clear would be announced first.
	causeGrace = time.Minute
	// maxCauses bounds a walk from cause to cause, which a misconfiguration can make circular.
	maxCauses = 8
)

// causes is what a tracker knows of root causes. A root cause hides an alert only on a route that
// reports that cause, and the cause is then reported with the severity of the worst that it hides.
type causes struct {
	consequences map[string]*Entry         // the alerts that have a root cause
	urgency      map[string]model.Severity // by the ID of a cause
	dark         map[model.Path]darkness   // the trees below the links that were reported as down
}

func newCauses() causes {
	return causes{consequences: map[string]*Entry{}, urgency: map[string]model.Severity{}, dark: map[model.Path]darkness{}}
}

// explanation returns the root cause that stands in for an alert on this route, or nil.
func (t *Tracker) explanation(e *Entry) *Entry {
	c := e
	for range maxCauses {
		c = t.entries[c.Cause]
		if c == nil || !c.live() {
			return nil
		}

		switch {
		// It was reported urgently enough.
		case c.Told() && c.Sent.Severity >= e.Alert.Level():
			return c
		// A further cause may stand in for both.
		case c.Hiding == BehindCause && c.Cause != "":
			continue
		// It will not be reported, or not again.
		case c.held(), c.Phase == PhaseHandled, c.Told() && c.acknowledged(), !c.Told() && c.doubtful():
			return nil
		}
		return c
	}
	return nil
}

// updateHiding decides whether a root cause hides an alert. When that ends, an alert that was sent
// before is repeated only after the single outage of a device. A link's outage changes nothing at its
// site, and whatever flaps would repeat it each time.
func (t *Tracker) updateHiding(e *Entry, now time.Time) {
	if t.entries[e.Alert.ID] != e {
		return
	}
	was := e.Hiding

	switch cause := t.explanation(e); {
	case cause != nil:
		e.Hiding = BehindCause
		e.hiddenBy = cause.Alert.ID
		e.repeatAfterCause = !cause.ofLink() && !t.flaps[cause.Alert.Series()].recurring()
	case e.Cause != "" && fault.Planted(fault.UntoldCauseSuppresses):
		e.Hiding = BehindCause
	case was == BehindCause && e.Blind:
		e.Hiding = AwaitingInput
		e.causeEnded = now
	case was == AwaitingInput && e.Blind && now.Sub(e.causeEnded) < causeGrace:
	case was != Shown:
		e.Hiding = Shown
		if e.repeatAfterCause {
			e.outdate(ReasonSuppressionEnded)
		}
	}

	if e.Hiding != was {
		t.touch(e)
	}
}

// weigh finds for each root cause the worst alert that it hides and that needs attention.
func (t *Tracker) weigh() {
	clear(t.urgency)
	for _, e := range t.consequences {
		if !e.live() || e.held() || e.acknowledged() {
			continue
		}
		if c := t.explanation(e); c != nil {
			t.urgency[c.Alert.ID] = max(t.urgency[c.Alert.ID], e.Alert.Level())
		}
	}
}

// severityOf is the severity with which an alert is reported.
func (t *Tracker) severityOf(e *Entry) model.Severity {
	return max(e.Alert.Level(), t.urgency[e.Alert.ID])
}
