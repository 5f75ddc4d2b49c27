package notify

import (
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"time"
)

// When a delivery is given up, the receiver's last message about its alerts is out of date. So for
// each alert the lane keeps the newest undelivered state, as a delivery of that one alert, until it
// or something newer gets through. Stored names call such a state "owed".
const (
	undeliveredPrefix = "o/" // + the lane's name + the alert's ID
	// undeliveredRetry is the pause after a permanent refusal. It is long because servers lock an
	// account after a few wrong passwords.
	undeliveredRetry = 10 * time.Minute
	// maxUndeliveredRefusals ends the attempts to send what a receiver refuses while it accepts the rest.
	maxUndeliveredRefusals = 3
)

// hasUndeliveredDue reports whether there are undelivered states that may be sent now.
func (l *lane) hasUndeliveredDue(now time.Time) bool {
	return len(l.undelivered) > 0 && !now.Before(l.undeliveredRetryAt)
	// recordUndelivered keeps the state of each alert of a delivery that is given up. Their number is
	// bounded by the alerts that are open or that the receiver believes to be, plus maxQueued that
	// began and ended unreported.
}

// recordUndelivered remembers the alerts of a delivery that is given up. What is owed is bounded by
// the alerts that are open or that the receiver believes to be, plus maxQueued that came and went.
func (q *queue) recordUndelivered(l *lane, failed *delivery) {
	for i := range failed.Alerts {
		a := &failed.Alerts[i]
		before := l.undelivered[a.ID]
		if before != nil && before.Of > failed.key || a.Restart {
			continue
		}
		untold := cmp.Or(a.Event, failed.Event) == eventRaised && a.Since.After(cmp.Or(l.parent, l).lastDelivered) && !l.mentions(a.ID, failed.key)
		d := &delivery{
			Notification: failed.single(*a), AlertIDs: []string{a.ID}, Channel: failed.Channel, Recipient: failed.Recipient, Tenant: failed.Tenant,
			Rota: failed.Rota, Of: failed.key, Untold: untold || a.Missed,
			key: undeliveredPrefix + l.name() + " " + a.ID, size: failed.size / len(failed.Alerts), urgency: a.Level(),
		}
		if before != nil {
			d.Untold = before.Untold
		}
		endedUnreported := d.Untold && d.Over()
		cannotKeep := l.channel == nil || len(l.undelivered) > maxQueued
		if endedUnreported && cannotKeep && !l.mentions(a.ID, failed.key) {
			q.forgetUndelivered(l, a.ID)
			continue
		}
		l.keepUndelivered(d)
		q.journal[d.key] = marshal(d)
	}
}

// mentions reports whether a delivery that is older than key, or is being attempted, has an alert.
func (l *lane) mentions(id, key string) bool {
	for _, d := range l.waiting {
		if d.key >= key {
			break
		}
		if slices.Contains(d.AlertIDs, id) {
			return true
		}
	}
	return l.inFlight != nil && slices.Contains(l.inFlight.AlertIDs, id)
}

func (l *lane) keepUndelivered(d *delivery) {
	if l.undelivered == nil {
		l.undelivered = map[string]*delivery{}
	}
	l.undelivered[d.AlertIDs[0]] = d
}

func (q *queue) forgetUndelivered(l *lane, id string) {
	if d := l.undelivered[id]; d != nil {
		q.journal[d.key] = nil
		delete(l.undelivered, id)
	}
	// undeliveredIn returns the undelivered states that an attempt has sent or made obsolete. The end
	// of an earlier occurrence must not arrive after the start of a later one, unless the receiver
	// tells occurrences apart.
}

// undeliveredIn returns what is owed and was sent, or is made obsolete, by an attempt. The end of an
// earlier occurrence must not follow the start of a later one, unless the receiver tells them apart.
func (l *lane) undeliveredIn(sent *delivery) []*delivery {
	var found []*delivery
	series := sent.series()
	mixesOccurrences := l.channel != nil && !l.channel.stateful
	for id, d := range l.undelivered {
		earlier := d.Of < sent.key && d.about(series)
		older := earlier && (slices.Contains(sent.AlertIDs, id) || mixesOccurrences)
		if older || sent.carries(d, id) {
			found = append(found, d)
		}
	}
	return found
	// catchUp returns a notification of the most severe undelivered states, or nil if the waiting
	// delivery first is more severe. It skips alerts that also have a waiting delivery.
}

// catchUp returns a notification of the most severe owed states, unless the waiting delivery first
// is more severe. An alert of which more is waiting is left to that.
func (l *lane) catchUp(first *delivery, now time.Time) *delivery {
	if !l.hasUndeliveredDue(now) {
		return nil
	}
	due := slices.Collect(maps.Values(l.undelivered))
	if first != nil && !slices.ContainsFunc(due, func(d *delivery) bool { return d.urgency >= first.urgency }) {
		return nil
	}
	waiting := l.waitingSeries()
	return l.mergeUndelivered(slices.DeleteFunc(due, func(d *delivery) bool { return d.about(waiting) }))
	// undeliveredBefore returns a notification of the undelivered states of earlier occurrences of the
	// alerts in next, or nil. If that was refused permanently, next goes ahead anyway.
}

// undeliveredBefore returns a notification of what is owed about earlier occurrences of the alerts of a
// delivery. If that is refused for good, the delivery has its turn.
func (l *lane) undeliveredBefore(next *delivery, series map[string]bool) *delivery {
	var due []*delivery
	for id, d := range l.undelivered {
		if d.Of < next.key && d.about(series) && !slices.Contains(next.AlertIDs, id) {
			if d.blocks == next.key {
				return nil
			}
			due = append(due, d)
		}
	}
	merged := l.mergeUndelivered(due)
	if merged != nil {
		merged.blocks = next.key
	}
	return merged
	// mergeUndelivered makes a notification of the oldest undelivered state of each series, limited to
	// those with the same event as the most urgent one. It returns nil if there are none.
}

// mergeUndelivered makes a notification of the oldest owed state of each series, of those that have the
// same event as the most urgent one. It returns nil if there are none.
func (l *lane) mergeUndelivered(undelivered []*delivery) *delivery {
	if len(undelivered) == 0 {
		return nil
	}
	threads := threadsOf(undelivered)
	for i := range threads {
		threads[i] = threads[i][:1]
	}
	event := threads[0][0].Event
	return l.merge(slices.DeleteFunc(threads, func(t thread) bool { return t[0].Event != event }), false)
}

func (l *lane) waitingSeries() map[string]bool {
	all := map[string]bool{}
	for _, d := range l.waiting {
		maps.Copy(all, d.series())
	}
	return all
}

func (q *queue) restoreUndelivered(key string, value []byte) error {
	d := &delivery{key: key, size: len(value)}
	if err := json.Unmarshal(value, d); err != nil {
		return err
	}
	if len(d.Alerts) != 1 || len(d.AlertIDs) != 1 {
		return errors.New("an owed notification must have one alert")
	}
	d.urgency = d.Alerts[0].Level()
	q.laneOf(d).keepUndelivered(d)
	return nil
}
