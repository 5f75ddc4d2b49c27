package paging

import (
	"path"
	"slices"
	"time"

	"banyan/internal/fault"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/builtin"
)

const (
	// causeGrace is how long an alert stays hidden after its root cause has ended, while it waits
	// for its first input. Otherwise alerts that are about to clear would be notified first.
	causeGrace = time.Minute
	// maxCauses bounds a walk from cause to cause, which a misconfiguration can make circular.
	maxCauses = 8
)

// causes is what a tracker knows of root causes. A root cause hides an alert only on a route that
// reports that cause. The cause is then reported with the severity of the worst alert that it
// hides.
type causes struct {
	consequences   map[string]*Entry         // the alerts that have a root cause
	hiddenSeverity map[string]model.Severity // the worst severity that each cause hides, by its ID
	linkOutages    map[model.Path]linkOutage // by the mount points of the links that were reported as down
}

func newCauses() causes {
	return causes{consequences: map[string]*Entry{}, hiddenSeverity: map[string]model.Severity{}, linkOutages: map[model.Path]linkOutage{}}
}

// rootCauseOf returns the root cause that this route reports in place of an alert, or nil.
func (t *Tracker) rootCauseOf(e *Entry) *Entry {
	c := e
	for range maxCauses {
		c = t.entries[c.Cause]
		if c == nil || !c.live() {
			return nil
		}

		switch {
		// The cause was reported with a high enough severity.
		case c.Told() && c.Sent.Severity >= e.Alert.Level():
			return c
		// The cause is itself hidden, and its own cause may explain both.
		case c.Hiding == BehindCause && c.Cause != "":
			continue
		// The cause will not be reported, or not again.
		case c.held(), c.Phase == PhaseHandled, c.Told() && c.acknowledged(), !c.Told() && c.unconfirmed():
			return nil
		}
		return c
	}
	return nil
}

// updateHiding decides whether a root cause hides an alert. When the hiding ends, an alert that was
// sent before gets a reminder only if the cause was a single outage of a device. A link's outage
// changes nothing at its site, and a flapping cause would trigger a reminder each time.
func (t *Tracker) updateHiding(e *Entry, now time.Time) {
	if t.entries[e.Alert.ID] != e {
		return
	}
	was := e.Hiding

	switch cause := t.rootCauseOf(e); {
	case cause != nil && !t.missesCause(e, cause, now):
		e.Hiding = BehindCause
		e.hiddenBy = cause.Alert.ID
		e.repeatAfterCause = !cause.isLinkCause() && !t.flaps[cause.Alert.Series()].recurring()
	case e.Cause != "" && fault.Planted(fault.UntoldCauseSuppresses):
		e.Hiding = BehindCause
	case was == BehindCause && e.Blind:
		e.Hiding = AwaitingInput
		e.causeEnded = now
	case was == AwaitingInput && e.Blind && now.Sub(e.causeEnded) < causeGrace:
	case was != Shown:
		e.Hiding = Shown
		if e.repeatAfterCause {
			e.forceReminder(ReasonSuppressionEnded)
		}
	}

	if e.Hiding != was {
		t.markDirty(e)
	}
}

// missesCause reports whether an alert is device-cut-off, and a user may be sent that but not its root cause.
func (t *Tracker) missesCause(e, cause *Entry, now time.Time) bool {
	return path.Base(e.Alert.Definition) == builtin.DeviceCutOff && slices.ContainsFunc(cause.Sent.Channels, func(channel string) bool {
		r := RecipientOf(channel)
		return r.Problem != "" && t.Resolve(r.Target, &e.Alert, now).User != ""
	})
}

// updateCauseSeverities finds, for each root cause, the worst unattended alert that it hides.
func (t *Tracker) updateCauseSeverities() {
	clear(t.hiddenSeverity)
	for _, e := range t.consequences {
		if !e.live() || e.held() || e.acknowledged() {
			continue
		}
		if c := t.rootCauseOf(e); c != nil {
			t.hiddenSeverity[c.Alert.ID] = max(t.hiddenSeverity[c.Alert.ID], e.Alert.Level())
		}
	}
}

// severityOf is the severity with which an alert is reported.
func (t *Tracker) severityOf(e *Entry) model.Severity {
	return max(e.Alert.Level(), t.hiddenSeverity[e.Alert.ID])
}
