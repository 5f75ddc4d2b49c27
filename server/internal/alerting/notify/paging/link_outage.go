package paging

import (
	"cmp"
	"maps"
	"time"

	"banyan/model"
)

// darkness is an outage of a link that the route has reported. It is remembered for causeGrace.
type darkness struct {
	cause *Entry
	until time.Time
}

// noteDark remembers what a reported link covers.
func (t *Tracker) noteDark(e *Entry, now time.Time) {
	if !e.Told() || !e.live() || !e.ofLink() {
		return
	}
	for _, cover := range e.Covers {
		t.dark[cover] = darkness{e, now}
	}
}

func (t *Tracker) forgetDark(now time.Time) {
	maps.DeleteFunc(t.dark, func(_ model.Path, d darkness) bool { return now.Sub(d.until).Abs() > causeGrace })
}

// darknessOf returns the latest outage of the site that has a definition, if there is one.
func (t *Tracker) darknessOf(definition string) (latest darkness) {
	if len(t.dark) == 0 {
		return latest
	}
	path, _ := model.ParsePath(definition) // the root if it is none
	for ; !path.IsRoot(); path = path.Parent() {
		if d := t.dark[path]; d.until.After(latest.until) {
			latest = d
		}
	}
	return latest
}

// endedInTheDark reports whether an alert is from a site whose outage the route has reported, and
// ended during that outage. The outage did not cause it: what it causes is raised above the link.
func (t *Tracker) endedInTheDark(o *Observation) bool {
	d := t.darknessOf(o.Alert.Definition)
	return d.cause != nil && !o.Alert.Ended.After(d.until.Add(ScanInterval))
}

// miss decides whether an untold alert is mentioned that ended while its owner was unreachable.
func (t *Tracker) miss(e *Entry, o *Observation) {
	unreachable := e.Doubted
	if d := t.darknessOf(o.Alert.Definition); d.cause != nil && d.cause.Alert.Since.Before(unreachable) {
		unreachable = d.cause.Alert.Since
	}

	switch {
	case e.held() || o.Silenced != "":
		e.skip(cmp.Or(e.Hold, o.Silenced))
	case o.Quiet:
		e.skip(ReasonSuppressed)

	// An old mirror can show what was sent, closed and forgotten long ago, or has recurred since.
	case e.doubtful() && !o.Unseen && o.Alert.Ended.Before(unreachable.Add(-together)), t.superseded(o):
		e.skip(ReasonUnconfirmed)
	default:
		e.Phase = PhaseMissed
	}
}
