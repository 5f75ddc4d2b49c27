package alerts

import (
	"maps"
	"time"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/releases"
)

// LabelAfterUpgrade marks an alert that could not be raised before a recent upgrade. Such an alert
// starts no task, because no task was written with it in mind.
const LabelAfterUpgrade = "after_upgrade"

// The values of LabelAfterUpgrade. Routes collect the alerts with markSummary into one message.
const (
	markSummary = "summary"
	markNew     = "true"
)

const (
	newFor = releases.NewFor
	// summarizedFor outlasts the longest delay of a built-in check.
	summarizedFor = 20 * time.Minute
)

// novelty records when an upgrade made an alert possible. The zero value means that the alert could
// always be raised.
type novelty struct {
	since  time.Time
	urgent bool // notify at once, not in the summary
}

// mark returns the value of LabelAfterUpgrade for an alert that is raised now, or "" for none.
func (n novelty) mark(now time.Time) string {
	switch {
	case n.since.IsZero(), !now.Before(n.since.Add(newFor)):
		return ""
	case now.Before(n.since.Add(-summarizedFor)): // a clock was ahead, and must not hold alerts back until then
		return ""
	case n.urgent, !now.Before(n.since.Add(summarizedFor)):
		return markNew
	}
	return markSummary
}

// noveltyOfChange returns the novelty of a change in a release, or the zero value if !found.
func (c *Config) noveltyOfChange(change releases.Change, found bool) novelty {
	if !found {
		return novelty{}
	}
	return novelty{since: c.Releases.NewSince(change), urgent: change.Row().Single}
}

// markAfterUpgrade gives the record of an alert on a variable or a query its LabelAfterUpgrade.
func (e *engine) markAfterUpgrade(in *instance, r *lifecycle.Record) {
	if mark := e.upgradeMark(in, r.Value); mark != "" {
		labels := map[string]string{LabelAfterUpgrade: mark}
		maps.Copy(labels, r.Labels)
		r.Labels = labels
	}
}

// upgradeMark returns the value of an alert's LabelAfterUpgrade, or "" for none.
func (e *engine) upgradeMark(in *instance, value string) string {
	if mark := e.noveltyOfChange(releases.OfAlert(in.def.builtin, value)).mark(e.Now()); mark != "" {
		return mark
	}
	return e.noveltyOf(in).mark(e.Now())
}

// externalMark is upgradeMark for an alert that another module passes to a built-in definition. had
// is the alert's previous mark, or "".
func (c *Config) externalMark(definition, had string) string {
	mark := c.noveltyOfChange(releases.OfAlert(definition, "")).mark(c.Now())
	if mark != "" && had != "" {
		return had
	}
	return mark
}

// noveltyOf returns the novelty of an MQTT device's outage, of a check, or of a user's definition.
func (e *engine) noveltyOf(in *instance) novelty {
	switch {
	case in.kind == devices.KindAvailability:
		failedSinceUpgrade := e.latest(in.path, devices.VariableWasSteady).Value.Equal(model.Bool(true))
		return novelty{since: e.Releases.NewSince(releases.MQTTDevicesDown), urgent: failedSinceUpgrade}
	case in.check != nil && in.check.Detected:
		return novelty{since: e.Releases.NewSince(releases.DetectedProfiles)}
	case in.check != nil:
		return e.noveltyOfChange(releases.OfCheck(in.check.Name))
	case in.sample != nil:
		return novelty{since: in.inputsAdded}
	case in.onVariable() && in.def.builtin == "":
		if added := e.addedVariables()(model.Address{Path: in.path, Name: in.variable}); !added.IsZero() {
			return novelty{since: added}
		}
	}

	// A condition stored before the upgrade may only now be able to hold, because durations can now
	// be compared as seconds.
	seconds := novelty{since: e.Releases.NewSince(releases.DurationsInSeconds)}
	when := in.def.when
	mayHaveWoken := in.def.loaded && when != nil && seconds.mark(e.Now()) != ""
	if mayHaveWoken && when.NeedsSeconds(e.inputOf(in, when.Vars, when.Settings)) {
		return seconds
	}
	return novelty{}
}
