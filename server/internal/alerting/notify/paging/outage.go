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
	// together is how close in time outages begin if they are taken to have one cause.
	together = 2 * time.Minute
	// massOutage is how many devices of a site must fail together for that to be one outage.
	massOutage = 3
	// maxGatherings limits the wait for a summary, in units of Policy.Gather.
	maxGatherings = 3
	// startUp is how long after a restart a device's new alerts belong to it. Checks of ports and
	// neighbours begin to judge some minutes after a boot.
	startUp = 7 * time.Minute
	// aftermath is how long late recoveries and restarts still belong to an outage.
	aftermath = 30 * time.Minute
)

// outage is the end of an outage of links, or the beginning or end of one of many devices. While it
// gathers, people are not sent the messages in its scope: they get one summary when it is quiet.
type outage struct {
	ID     string       `json:"id"`
	Site   model.Path   `json:"site"` // the root of the node that owns its root causes
	Links  bool         `json:"links,omitempty"`
	Covers []model.Path `json:"covers"`
	Since  time.Time    `json:"since"` // of its first root cause

	// Back has the root causes that have ended since the last summary, by their keys.
	Back map[string]message.Return `json:"back,omitempty"`
	// Passed counts the errors that have not waited for the next summary.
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
// all known, so the scope of devices has every outage and restart of a device at their site.
func (o *outage) includes(e *Entry) bool {
	if o.ofDevicesAt(e.Site) && (e.ofDevice() || e.restart()) {
		return true
	}

	subject, _ := model.ParsePath(e.Alert.Path) // the root if it is none
	return slices.ContainsFunc(o.Covers, func(cover model.Path) bool {
		return cover.Contains(subject) || slices.Contains(e.Covers, cover)
	})
}

// ofLink reports whether the alert is the root cause for another node's tree.
func (e *Entry) ofLink() bool {
	return len(e.Covers) > 0 && e.Covers[0].String() != e.Alert.Path
}

// ofDevice reports whether the alert is the root cause for its own subject.
func (e *Entry) ofDevice() bool { return len(e.Covers) > 0 && !e.ofLink() }

// restart reports whether the alert only says that a device has restarted.
func (e *Entry) restart() bool { return e.Alert.Labels["check"] == "reboot" }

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
		joins := other.Links && cause.ofLink() && other.Site == cause.Site
		if o == nil && joins && other.Since.Sub(cause.Alert.Since).Abs() <= together {
			o = other
		}
	}
	if o == nil {
		o = &outage{ID: cause.Alert.ID, Site: cause.Site, Links: cause.ofLink(), Since: cause.Alert.Since, Expires: now.Add(aftermath)}
		t.outages[o.ID] = o
	}

	for _, cover := range cause.Covers {
		if !slices.ContainsFunc(o.Covers, func(known model.Path) bool { return known.Contains(cover) }) {
			o.Covers = append(o.Covers, cover)
		}
	}
	if cause.ofLink() {
		o.Expires = now.Add(aftermath)
	}
	t.touchOutage(o)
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
	t.touchOutage(o)
}

// limit makes an outage gather for a fixed time, unless it gathers already.
func (t *Tracker) limit(o *outage, until time.Time) {
	if !o.gathering() {
		o.Due = until
		o.Deadline = until
		t.touchOutage(o)
	}
}

// noteRecovery takes the end of a reported alert. That of a root cause starts gathering, unless it is
// of a single device.
func (t *Tracker) noteRecovery(e *Entry, now time.Time) {
	if e.Alert.Active || !t.gathers() {
		return
	}
	f := t.flaps[e.Alert.Series()]
	if f != nil {
		f.Changed = now
		t.touchFlap(f)
	}

	switch {
	case f.flapping(), len(e.Covers) == 0:
	case e.ofLink(), e.Alert.Affected > 0, f.recurring(), t.outageOf(e) != nil, t.failedTogether(e):
		o := t.outageFor(e, now)
		o.noteReturn(e, message.Return{Since: cmp.Or(e.Began, e.Alert.Since), Ended: e.Alert.Ended})
		t.prolong(o, now)
	}
}

// noteReturn completes and remembers the end of a root cause, which may have ended before.
func (o *outage) noteReturn(cause *Entry, r message.Return) {
	r.Name = cmp.Or(cause.Alert.Label, path.Base(cause.Alert.Path))
	r.Site = cause.Alert.Site
	r.Link = cause.ofLink()
	r.Alert = cause.Alert.ID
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
	count := 0
	for _, other := range t.entries {
		sibling := other.Told() && other.ofDevice() && other.Site == e.Site
		if sibling && other.Alert.Since.Sub(e.Alert.Since).Abs() <= together {
			count++
		}
	}
	return count >= massOutage
}

// noteFailure starts gathering when the devices of a site fail one after the other, since polls are
// spread over their interval. The first messages have gone out by then.
func (t *Tracker) noteFailure(e *Entry, now time.Time) {
	if o := t.outageOf(e); o != nil && o.gathering() {
		return
	}

	sent := slices.DeleteFunc(t.failures[e.Site], func(at time.Time) bool { return now.Sub(at).Abs() > together || at.Equal(now) })
	t.failures[e.Site] = append(sent, now)
	if len(sent)+1 >= massOutage {
		t.limit(t.outageFor(e, now), now.Add(t.policy.Gather))
	}
}
