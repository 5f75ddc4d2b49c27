package paging

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/notify/message"
)

// The end of an alert's second occurrence is held back from people while a third would make it flap.
// If that comes, what they believe is right again, and they are next sent how it settles.
const (
	// secondEndWait limits the wait, in units of Policy.Gather.
	secondEndWait = 2
	// secondEndsID begins the IDs of the pseudo-outages, without a scope, that hold such ends.
	secondEndsID = "second ends "
)

func holdsSecondEnds(outageID string) bool { return strings.HasPrefix(outageID, secondEndsID) }

// holdsEnd reports whether the end of an alert waits for a third occurrence.
func (t *Tracker) holdsEnd(e *Entry, now time.Time) bool {
	f := t.flaps[e.Alert.Series()]
	if f == nil || f.flapping() || len(f.Raises) != flapRaises-1 {
		return false
	}
	mayFlap := now.Before(f.Raises[0].Add(flapWindow))
	return mayFlap && t.policy.SendResolved && t.notes[f.Key] == nil && t.isAlone(e)
}

// holdEnd returns the pseudo-outage for an end that waits. Ends that are due together share one.
func (t *Tracker) holdEnd(e *Entry, now time.Time) *outage {
	canFlapFor := t.flaps[e.Alert.Series()].Raises[0].Add(flapWindow).Sub(now)
	due := now.Add(min(secondEndWait*t.policy.Gather, canFlapFor))
	return t.pseudoOutage(fmt.Sprint(secondEndsID, due.Truncate(settledWait).Unix()), due)
}

// pseudoOutage returns an outage without a scope, which only holds notes until it is due.
func (t *Tracker) pseudoOutage(id string, due time.Time) *outage {
	o := cmp.Or(t.outages[id], &outage{ID: id})
	t.outages[id] = o
	t.gatherUntil(o, due)
	return o
}

// longestWait returns how far ahead an outage can be due, unless the clock was set back.
func (t *Tracker) longestWait(o *outage) time.Duration {
	if holdsSecondEnds(o.ID) {
		return secondEndWait * t.policy.Gather
	}
	return max(t.policy.Gather, settledWait)
}

// markSecond makes the message about a second occurrence say so, since it may be the last for a while.
func (t *Tracker) markSecond(e *Entry, shown *message.Alert, now time.Time) {
	if t.holdsEnd(e, now) {
		shown.FlappingSince = t.flaps[e.Alert.Series()].Raises[0].UTC()
	}
}

// continueSecond lets the message about the second occurrence stand for a flap that begins, if people were
// not sent its end. It does not if they believe that somebody is handling it, nor for a critical alert.
func (f *flap) continueSecond(n *note) {
	if !holdsSecondEnds(n.Outage) || n.Alert.AcknowledgedBy != "" {
		return
	}
	f.Severity = min(n.Heard, model.SeverityError)
	f.Told = f.Raises[len(f.Raises)-2]
}
