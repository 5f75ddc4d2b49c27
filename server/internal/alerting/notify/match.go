package notify

import (
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/notify/paging"
)

// observed is the current state of an alert, with what each route needs to match it.
type observed struct {
	paging.Observation
	path, definition model.Path
	original         model.Path // the definition that its own is a copy of, if any
	severity, peak   model.Severity

	visibility func(*route) visibility
	affected   func(*route) int     // as the route's author may know it; nil if the alert has no count
	mask       func(*route, *Alert) // removes what is hidden from the route's author; nil if the alert has no sources
	// reaches reports whether a route selects anything for which this alert is the root cause. It
	// may be nil.
	reaches func(*route) bool
	limits  []*observed // for a blind-limit alert: the alerts that cannot be raised
}

// offer matches an alert with a route, and passes it to the route's tracker. For adopted, see
// paging.Observation.
func (r *activeRoute) offer(state *observed, adopted bool, now time.Time) {
	seen := state.visibility(r.route)
	if seen == alertHidden {
		r.tracker.Conceal(state.Alert.ID, reasonHidden, now)
		return
	}

	o := *state
	o.Adopted = adopted
	if o.affected != nil && r.route.author != nil {
		o.Alert.Affected = o.affected(r.route)
	}
	r.route.match(&o, r.tracker.Entry(o.Alert.ID))
	if seen == alertOwnFailure {
		o.Match = paging.Direct
	}
	if o.mask != nil && r.route.author != nil {
		o.mask(r.route, &o.Alert)
	}
	r.tracker.Observe(o.Observation, now)
}

// match sets o.Match. known is the route's entry for the alert, or nil. An alert that was sent
// keeps the tags by which it was routed, so that its end is sent even if its context is gone.
func (r *route) match(o *observed, known *paging.Entry) {
	if known != nil && known.Told() {
		o.severity = max(o.severity, o.peak) // or a value around a threshold would leave and enter the route each time
		o.Alert.Tags = known.Alert.Tags
		if !r.labels.Matches(o.Alert.Labels) { // another system can change them
			o.Alert.Labels = known.Alert.Labels
		}
	}

	switch {
	case r.matches(o), r.takesForLimit(o):
		o.Match = paging.Direct
	case known != nil && known.Match == paging.Reached && !o.Adopted:
		o.Match = paging.Reached
	case o.reaches != nil && r.admits(o) && o.reaches(r):
		o.Match = paging.Reached
	default:
		o.Match = paging.Unmatched
	}
}
