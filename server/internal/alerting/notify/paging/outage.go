package paging

import (
	"cmp"
	"path"
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/notify/message"
)

const (
	// sameCauseWithin is how close in time outages must begin to be attributed to one cause.
	sameCauseWithin = 2 * time.Minute
	// massOutage is how many devices of a site must fail together for that to be one outage.
	massOutage = 3
	// maxGatherings limits the wait for a summary, in units of Policy.Gather.
	maxGatherings = 3
	// startupPeriod is how long after a device's restart its new alerts are attributed to that.
	// Checks of ports and neighbours begin only some minutes after a boot.
	startupPeriod = 7 * time.Minute
	// aftermath is how long late recoveries and restarts still belong to an outage.
	aftermath = 30 * time.Minute
)

// outage is the recovery of some links, or the failure or recovery of many devices. While it
// gathers, the messages in its scope are held back from people, who get one summary once it is
// quiet.
type outage struct {
	ID     string       `json:"id"`
	Site   model.Path   `json:"site"` // the root of the node that owns its root causes
	Links  bool         `json:"links,omitempty"`
	Covers []model.Path `json:"covers"`
	Since  time.Time    `json:"since"` // of its first root cause

	// Back has the root causes that have ended since the last summary, by their keys.
	Back map[string]message.Return `json:"back,omitempty"`
	// Passed counts the errors that were sent without waiting for the next summary.
	Passed int `json:"passed,omitempty"`

	Due      time.Time `json:"due,omitzero"`      // of the summary; zero while it does not gather
	Deadline time.Time `json:"deadline,omitzero"` // the latest that Due can become
	Starting time.Time `json:"starting,omitzero"` // until when devices that have restarted are starting up
	Expires  time.Time `json:"expires"`
}

func (o *outage) gathering() bool { return !o.Due.IsZero() }

// brief reports whether links have come back within a limit, and nothing behind them has restarted.
func (o *outage) brief(limit time.Duration) bool {
	for _, r := range o.Back {
		if r.Ended.Sub(r.Since)-r.Between >= limit {
			return false
		}
	}
	return o.Links && len(o.Back) > 0 && o.Starting.IsZero()
}

// ofDevicesAt reports whether the root causes are devices of a site, rather than links.
func (o *outage) ofDevicesAt(site model.Path) bool {
	return !o.Links && len(o.Covers) > 0 && o.Site == site
}

// includes reports whether an alert is in the outage's scope. The devices behind a dead one are not
// all known, so an outage of devices includes every restart at their site, and the devices that move with them.
func (o *outage) includes(e *Entry) bool {
	return o.ofDevicesAt(e.Site) && (e.isRestart() || e.isDeviceCause() && o.coincides(e)) || o.covers(e)
}

// coincides reports whether a device failed when the outage began, or fails or returns while its devices do.
func (o *outage) coincides(e *Entry) bool {
	movesWithThem := o.gathering() && (e.Alert.Active || len(o.Back) > 0)
	return movesWithThem || e.hiddenBy != "" || e.Alert.Since.Sub(o.Since).Abs() <= sameCauseWithin
}

// covers reports whether an alert is about one of the root causes, or about something behind them.
func (o *outage) covers(e *Entry) bool {
	subject, _ := model.ParsePath(e.Alert.Path) // the root if it is none
	return slices.ContainsFunc(o.Covers, func(cover model.Path) bool {
		return cover.Contains(subject) || slices.Contains(e.Covers, cover) || slices.Contains(e.Upstream, cover)
	})
}

// explains reports whether an alert in the outage's scope may be its consequence. A device that fails
// while others recover is a new fault, unless it lies behind one of them.
func (o *outage) explains(e *Entry) bool {
	return o.Links || !e.isDeviceCause() || e.hiddenBy != "" || slices.ContainsFunc(o.Covers, e.isBehind)
}

// isBehind reports whether a root cause is reached through another.
func (e *Entry) isBehind(cause model.Path) bool {
	return slices.Contains(e.Upstream, cause) || cause != e.Covers[0] && cause.Contains(e.Covers[0])
}

// isLinkCause reports whether the alert is the root cause for another node's tree.
func (e *Entry) isLinkCause() bool {
	return len(e.Covers) > 0 && e.Covers[0].String() != e.Alert.Path
}

// isDeviceCause reports whether the alert is the root cause for its own subject.
func (e *Entry) isDeviceCause() bool { return len(e.Covers) > 0 && !e.isLinkCause() }

// isRestart reports whether the alert only says that a device has restarted.
func (e *Entry) isRestart() bool { return e.Alert.Labels["check"] == "reboot" }

// outageOf returns the outage that has an alert in its scope, or nil. One that gathers comes first,
// then the oldest.
func (t *Tracker) outageOf(e *Entry) (found *outage) {
	for _, o := range t.outages {
		if !o.includes(e) {
			continue
		}
		switch {
		case found == nil:
			found = o
		case o.gathering() != found.gathering():
			if o.gathering() {
				found = o
			}
		case cmp.Or(o.Since.Compare(found.Since), cmp.Compare(o.ID, found.ID)) < 0:
			found = o
		}
	}
	return found
}

// outageFor returns the outage of a root cause, and makes one if there is none. Links that failed
// together share one, so that a failure at the centre is not a message for each site.
func (t *Tracker) outageFor(cause *Entry, now time.Time) *outage {
	o := t.outageOf(cause)
	for _, other := range t.outages {
		joins := other.Links && cause.isLinkCause() && other.Site == cause.Site
		if o == nil && joins && other.Since.Sub(cause.Alert.Since).Abs() <= sameCauseWithin {
			o = other
		}
	}
	if o == nil {
		o = &outage{ID: cause.Alert.ID, Site: cause.Site, Links: cause.isLinkCause(), Since: cause.Alert.Since, Expires: now.Add(aftermath)}
		t.outages[o.ID] = o
	}

	for _, cover := range cause.Covers {
		if !slices.ContainsFunc(o.Covers, func(known model.Path) bool { return known.Contains(cover) }) {
			o.Covers = append(o.Covers, cover)
		}
	}
	if cause.isLinkCause() {
		o.Expires = now.Add(aftermath)
	}
	t.markOutageDirty(o)
	return o
}

// prolong makes an outage gather until it has been quiet for Policy.Gather, or until its deadline.
func (t *Tracker) prolong(o *outage, now time.Time) {
	if !o.gathering() {
		o.Deadline = now.Add(maxGatherings * t.policy.Gather)
	}
	o.Due = now.Add(t.policy.Gather)
	if o.Due.After(o.Deadline) {
		o.Due = o.Deadline
	}
	t.markOutageDirty(o)
}

// gatherUntil makes an outage gather for a fixed time, unless it gathers already.
func (t *Tracker) gatherUntil(o *outage, until time.Time) {
	if !o.gathering() {
		o.Due = until
		o.Deadline = until
		t.markOutageDirty(o)
	}
}

// noteRecovery records the end of a reported alert. The end of a root cause starts gathering,
// unless it concerns only a single device.
func (t *Tracker) noteRecovery(e *Entry, now time.Time) {
	if e.Alert.Active || !t.gathers() {
		return
	}
	f := t.flaps[e.Alert.Series()]
	if f != nil {
		f.Changed = now
		f.stored = f.stored || slices.ContainsFunc(e.Sent.Channels, t.reachesPeople) // its entry is about to go
		t.markFlapDirty(f)
	}

	if e.isDeviceCause() {
		t.returned[e.Alert.Path] = occurrence{e, now}
	}

	switch {
	case f.flapping(), len(e.Covers) == 0, t.holdsEnd(e, now):
	case e.isLinkCause(), e.Alert.Affected > 0, t.outageOf(e) != nil, t.failedTogether(e):
		o := t.outageFor(e, now)
		o.noteReturn(e, message.Return{Since: cmp.Or(e.Began, e.Alert.Start()), Ended: e.Alert.End()})
		t.prolong(o, now)
	}
}

// noteReturn fills in r and records it as the recovery of a root cause, merged with any earlier
// one.
func (o *outage) noteReturn(cause *Entry, r message.Return) {
	r.Name = cmp.Or(cause.Alert.Label, path.Base(cause.Alert.Path))
	r.Site = cause.Alert.Site
	r.Link = cause.isLinkCause()
	if r.Link && cause.Alert.Tenant != "" { // a link is named without its site
		r.Name = r.Site + " / " + r.Name
	}
	r.Alert = cause.Alert.ID
	r.Nested = !r.Link && slices.ContainsFunc(o.Covers, cause.isBehind)
	if !r.Link {
		r.Behind = cause.Alert.Affected
	}
	if before, known := o.Back[cause.Alert.Series()]; known && r.Drops == 0 {
		r.Earlier = before.Earlier
		r.Between = before.Between
		if before.Alert != r.Alert {
			r.Earlier++
			r.Between += max(r.Since.Sub(before.Ended), 0)
		}
		r.Since = before.Since
	}

	if o.Back == nil {
		o.Back = map[string]message.Return{}
	}
	o.Back[cause.Alert.Series()] = r
}

// failedTogether reports whether a device is one of many at its site that failed at about one time.
func (t *Tracker) failedTogether(e *Entry) bool {
	devices := map[string]bool{}
	for _, other := range t.entries {
		sibling := other.Told() && other.isDeviceCause() && other.Site == e.Site
		if sibling && other.Alert.Since.Sub(e.Alert.Since).Abs() <= sameCauseWithin {
			devices[other.Alert.Path] = true
		}
		if len(devices) >= massOutage {
			return true
		}
	}
	return false
}

// isAlone reports whether an alert is neither the root cause of others nor part of an outage that is going on.
func (t *Tracker) isAlone(e *Entry) bool {
	switch o := t.outageOf(e); {
	case e.isLinkCause(), e.Alert.Affected > 0:
		return false
	case o != nil && o.gathering(), t.linkOutageOf(e.Alert.Definition).cause != nil:
		return false
	}
	return !e.isDeviceCause() || !t.failedTogether(e)
}

// occurrence is the failure or the recovery of a device.
type occurrence struct {
	*Entry
	at time.Time
}

// noteFailure starts gathering when the devices of a site fail one after the other, since polls are
// spread over their interval. The first messages have gone out by then. Each device that is back already
// counts against a common cause. It returns the outage that the device has joined, or nil.
func (t *Tracker) noteFailure(e *Entry, now time.Time) *outage {
	recent := slices.DeleteFunc(t.failures[e.Site], func(f occurrence) bool { return now.Sub(f.at).Abs() > sameCauseWithin })
	t.failures[e.Site] = append(recent, occurrence{e, now})

	down := 1
	for _, f := range recent {
		switch {
		case f.at.Equal(now): // it shares this message
		case f.live():
			down++
		default:
			down--
		}
	}
	if down < massOutage {
		return nil
	}

	o, until := t.outageFor(e, now), now.Add(t.policy.Gather)
	t.gatherUntil(o, until)
	if o.Deadline.After(until) { // or further recoveries would delay it
		o.Deadline = until
	}
	return o
}
