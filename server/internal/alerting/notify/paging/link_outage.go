package paging

import (
	"cmp"
	"maps"
	"time"

	"banyan/model"
)

// linkOutage is an outage of a link that the route has reported. It is remembered for causeGrace
// after its end.
type linkOutage struct {
	cause *Entry
	until time.Time
}

// noteLinkOutage records the mount points of a link that was reported as down.
func (t *Tracker) noteLinkOutage(e *Entry, now time.Time) {
	if !e.Told() || !e.live() || !e.isLinkCause() {
		return
	}
	for _, cover := range e.Covers {
		t.linkOutages[cover] = linkOutage{e, now}
	}
}

func (t *Tracker) forgetLinkOutages(now time.Time) {
	maps.DeleteFunc(t.linkOutages, func(_ model.Path, d linkOutage) bool { return now.Sub(d.until).Abs() > causeGrace })
}

// linkOutageOf returns the latest outage of the site that owns a definition, or the zero value.
func (t *Tracker) linkOutageOf(definition string) (latest linkOutage) {
	if len(t.linkOutages) == 0 {
		return latest
	}
	path, _ := model.ParsePath(definition) // the root if it is none
	for ; !path.IsRoot(); path = path.Parent() {
		if d := t.linkOutages[path]; d.until.After(latest.until) {
			latest = d
		}
	}
	return latest
}

// endedDuringLinkOutage reports whether an alert is from a site whose outage the route has
// reported, and ended during that outage. The outage did not cause it: alerts caused by an outage
// are raised above the link.
func (t *Tracker) endedDuringLinkOutage(o *Observation) bool {
	d := t.linkOutageOf(o.Alert.Definition)
	return d.cause != nil && !o.Alert.Ended.After(d.until.Add(ScanInterval))
}

// markMissed handles an alert that was never sent and ended while its owner was unreachable. It is
// either skipped, or marked to be mentioned in a digest.
func (t *Tracker) markMissed(e *Entry, o *Observation) {
	unreachable := e.Doubted
	if d := t.linkOutageOf(o.Alert.Definition); d.cause != nil && d.cause.Alert.Since.Before(unreachable) {
		unreachable = d.cause.Alert.Since
	}

	switch {
	case e.held() || o.Silenced != "":
		e.skip(cmp.Or(e.Hold, o.Silenced))
	case o.Quiet:
		e.skip(ReasonSuppressed)

	// A stale mirror can show an alert that was sent, closed and forgotten long ago, or that has
	// recurred since.
	case e.unconfirmed() && !o.Unseen && o.Alert.Ended.Before(unreachable.Add(-sameCauseWithin)), t.superseded(o):
		e.skip(ReasonUnconfirmed)
	default:
		e.Phase = PhaseMissed
	}
}
