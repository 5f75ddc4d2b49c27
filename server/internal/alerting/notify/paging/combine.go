package paging

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/internal/text/clip"
	"banyan/server/internal/alerting/notify/message"
)

const (
	// powerCutWithin is how long after a UPS has reported a power cut the failures at its site are
	// attributed to it.
	powerCutWithin = time.Hour
	// maxCombined is how many alerts one incident lists. Further ones get another incident.
	maxCombined = 500
	// maxListedBytes limits the message of each alert in that list.
	maxListedBytes = 200
)

// Deferral records that an alert was not sent to a pager, so that an outage opens few incidents
// there.
type Deferral struct {
	Channel string    `json:"channel"`
	Since   time.Time `json:"since"`            // when it began to wait
	Lead    string    `json:"lead,omitempty"`   // the alert whose incident covers it; empty while it waits
	Listed  bool      `json:"listed,omitempty"` // that incident names it
	// Ended is the lead alert once it has recovered. Its incident stays open until all the alerts
	// that it lists have recovered too.
	Ended *message.Alert `json:"ended,omitempty"`
}

func (s *Sent) deferralAt(channel string) int {
	return slices.IndexFunc(s.Deferred, func(d Deferral) bool { return d.Channel == channel })
}

func (s *Sent) endDeferral(channel string) {
	s.Deferred = slices.DeleteFunc(slices.Clone(s.Deferred), func(d Deferral) bool { return d.Channel == channel })
}

// combine takes a raise, escalation or reminder that was just recorded, and returns the channels to
// send it to now. informed are the channels that already knew of the alert.
func (t *Tracker) combine(e *Entry, why Reason, to, informed []string, s Situation) (now []string) {
	for _, channel := range to {
		if slices.Contains(informed, channel) || !t.defers(e, why, channel, s) {
			e.Sent.endDeferral(channel)
			now = append(now, channel)
			continue
		}
		e.Sent.Channels = without(e.Sent.Channels, channel)
		t.deferred[e.Alert.ID] = e
	}
	return now
}

// defers decides whether to withhold an alert from a channel that does not know of it yet, and
// records that in the entry.
func (t *Tracker) defers(e *Entry, why Reason, channel string, s Situation) bool {
	d := Deferral{Channel: channel, Since: s.Now}
	switch {
	case !s.Combine, !t.gathers(), !t.IsPager(channel), e.Alert.Drill():
		return false

	// No incident lists it, so nobody there has heard of it.
	case why == ReasonRepeat && !e.isRestart() && !e.isListedAt(channel):
		return false
	case e.Sent.deferralAt(channel) >= 0:
		return true

	case e.isLinkCause():
		lead := t.pagedOn(channel, func(other *Entry) bool {
			return slices.Contains(e.Covers, other.Site) && other.isPowerCutBefore(e) && other.Sent.Severity >= s.Severity
		})
		if lead == nil {
			return false
		}
		d.Lead = lead.Alert.ID

	case t.isCriticalNews(e):
		return false

	// The port's switch has just booted, and the port probably leads to a device that is still down
	// from the outage.
	case e.isPortDown() && t.isStarting(e, s.Now):
		lead := t.pagedOn(channel, func(other *Entry) bool {
			return other.isDeviceCause() && other.Site == e.Site && other.Sent.Severity >= s.Severity
		})
		if lead != nil {
			d.Lead = lead.Alert.ID
		}

	case !t.belongsToOutage(e, channel):
		return false
	}
	e.Sent.Deferred = append(slices.Clip(e.Sent.Deferred), d)
	return true
}

func (e *Entry) isPortDown() bool { return e.Alert.Labels["check"] == "port-down" }

// isStarting reports whether devices at an alert's site have just restarted after an outage.
func (t *Tracker) isStarting(e *Entry, now time.Time) bool {
	for _, other := range t.deferred {
		if other.isRestart() && other.Site == e.Site && now.Sub(other.Sent.First) <= startupPeriod {
			return true
		}
	}
	return false
}

// belongsToOutage reports whether an alert is part of an outage that is known, or that has an open
// incident at the pager.
func (t *Tracker) belongsToOutage(e *Entry, channel string) bool {
	o := t.outageOf(e)
	isRecovering := o != nil && len(o.Back) > 0 && !o.brief(t.policy.Gather)
	switch {
	case o != nil && e.isRestart(), isRecovering && o.explains(e):
		return true
	case !e.isDeviceCause():
		return false
	}
	return t.pagedOn(channel, func(other *Entry) bool {
		failedWithIt := other != e && other.isDeviceCause() && other.Alert.Since.Sub(e.Alert.Since).Abs() <= sameCauseWithin
		return other.Site == e.Site && (failedWithIt || other.isPowerCutBefore(e))
	}) != nil
}

// isPowerCutBefore reports whether e is the alert of a power cut within powerCutWithin of a
// failure.
func (e *Entry) isPowerCutBefore(failure *Entry) bool {
	ofPower := e.Alert.Labels["check"] == "ups-on-battery"
	return ofPower && failure.Alert.Since.Sub(e.Alert.Since).Abs() <= powerCutWithin
}

// pagedOn returns an alert that has an open incident at a pager, or nil.
func (t *Tracker) pagedOn(channel string, matches func(*Entry) bool) *Entry {
	for _, e := range t.entries {
		if e.outstandingOn(channel) && matches(e) {
			return e
		}
	}
	return nil
}

// batch is the alerts of one site that wait for one pager.
type batch struct {
	channel string
	entries []*Entry
	due     bool
}

// combined returns one message for the deferred alerts of each site, once they have waited long enough.
func (t *Tracker) combined(s Situation) (out []Message) {
	batches := map[string]*batch{}
	for id, e := range t.deferred {
		if !e.live() || len(e.Sent.Deferred) == 0 {
			delete(t.deferred, id)
			continue
		}
		for i := range e.Sent.Deferred {
			d := &e.Sent.Deferred[i]
			if !t.needsIncident(e, d, s) {
				continue
			}

			key := d.Channel + " " + e.Site.String()
			b := cmp.Or(batches[key], &batch{channel: d.Channel})
			b.entries = append(b.entries, e)
			b.due = b.due || !s.Now.Before(t.deferredUntil(e, d))
			batches[key] = b
		}
	}

	for _, key := range slices.Sorted(maps.Keys(batches)) {
		if b := batches[key]; b.due {
			slices.SortFunc(b.entries, func(x, y *Entry) int { return message.Compare(&x.Alert, &y.Alert) })
			for some := range slices.Chunk(b.entries, maxCombined) {
				out = append(out, t.incidentOf(some, b.channel, s))
			}
		}
	}
	return out
}

// needsIncident reports whether a deferred alert belongs in the next incident. If its lead's
// incident no longer covers it, its wait starts again.
func (t *Tracker) needsIncident(e *Entry, d *Deferral, s Situation) bool {
	if d.Ended != nil {
		return false
	}
	d.Since = UnlessAhead(d.Since, s.Now)
	lead := t.entries[d.Lead]
	if lead != nil && !lead.live() && !lead.Finished() {
		return false // its end has yet to be reported
	}
	if d.Lead != "" && (lead == nil || !lead.outstandingOn(d.Channel)) {
		*d = Deferral{Channel: d.Channel, Since: s.Now}
		t.markDirty(e)
	}

	asksToAct := !e.isRestart() && !e.acknowledged() && e.muted(s) == ""
	return asksToAct && d.Lead == "" && slices.Contains(s.reached(e.Sent.Steps), d.Channel)
}

// deferredUntil returns when a deferral ends. It is extended while the site's devices are still
// recovering.
func (t *Tracker) deferredUntil(e *Entry, d *Deferral) time.Time {
	until := d.Since.Add(t.policy.Gather)
	if o := t.outageOf(e); o != nil && len(o.Back) > 0 && o.Due.After(until) {
		return o.Due
	}
	return until
}

// incidentOf raises the first of some alerts at a pager, with a list of the others.
func (t *Tracker) incidentOf(entries []*Entry, channel string, s Situation) Message {
	lead := entries[0]
	var list strings.Builder
	for _, e := range entries {
		fmt.Fprintf(&list, "%s: %s\n", e.Alert.Path, clip.Marked(e.Alert.Message, maxListedBytes, "…"))
		e.Sent.Deferred[e.Sent.deferralAt(channel)] = Deferral{Channel: channel, Since: s.Now, Lead: lead.Alert.ID, Listed: true}
		t.markDirty(e)
	}
	lead.Sent.endDeferral(channel)
	lead.Sent.addRecipients(channel)
	lead.Sent.Chain = DeriveID(lead.Sent.Chain, channel)

	shown := lead.shown()
	shown.Severity = t.severityOf(lead).String()
	shown.Announced = lead.Sent.Severities
	if len(entries) > 1 {
		shown.Message = fmt.Sprintf("%d alerts in one outage; %s", len(entries), shown.Message)
		shown.Description = list.String() + shown.Description
	}
	return Message{ID: lead.Sent.Chain, Channel: channel, Fallback: s.Fallback, Event: message.EventRaised, Alerts: []message.Alert{shown}}
}
