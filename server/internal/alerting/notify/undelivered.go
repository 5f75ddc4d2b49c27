package notify

import (
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"time"
)

// When a delivery is given up, the receiver's last message about its alerts is out of date. So the
// lane keeps the newest state that it could not deliver of each alert, as a delivery of that one
// alert, until that or something newer gets through.
const (
	owedPrefix = "o/" // + the lane's name + the alert's ID
	// owedRetry is the pause after a refusal for good. It is long because servers lock an account
	// after a few wrong passwords.
	owedRetry = 10 * time.Minute
	// maxOwedRefusals ends the attempts to send what a receiver refuses while it accepts the rest.
	maxOwedRefusals = 3
)

// owes reports whether owed states may be sent now.
func (l *lane) owes(now time.Time) bool { return len(l.owed) > 0 && !now.Before(l.owedAt) }

// owe remembers the alerts of a delivery that is given up. What is owed is bounded by the alerts
// that are open or that the receiver believes to be, plus maxQueued that came and went.
func (q *queue) owe(l *lane, failed *delivery) {
	for i := range failed.Alerts {
		a := &failed.Alerts[i]
		before := l.owed[a.ID]
		if before != nil && before.Of > failed.key || a.Restart {
			continue
		}
		untold := cmp.Or(a.Event, failed.Event) == eventRaised && a.Since.After(cmp.Or(l.parent, l).last) && !l.mentions(a.ID, failed.key)
		d := &delivery{
			Notification: failed.single(*a), AlertIDs: []string{a.ID}, Channel: failed.Channel, Recipient: failed.Recipient, Tenant: failed.Tenant,
			Rota: failed.Rota, Of: failed.key, Untold: untold || a.Missed,
			key: owedPrefix + l.name() + " " + a.ID, size: failed.size / len(failed.Alerts), urgency: a.Level(),
		}
		if before != nil {
			d.Untold = before.Untold
		}
		endedUnreported := d.Untold && d.Over()
		cannotKeep := l.channel == nil || len(l.owed) > maxQueued
		if endedUnreported && cannotKeep && !l.mentions(a.ID, failed.key) {
			q.settleDebt(l, a.ID)
			continue
		}
		l.keepOwed(d)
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
	return l.busy != nil && slices.Contains(l.busy.AlertIDs, id)
}

func (l *lane) keepOwed(d *delivery) {
	if l.owed == nil {
		l.owed = map[string]*delivery{}
	}
	l.owed[d.AlertIDs[0]] = d
}

func (q *queue) settleDebt(l *lane, id string) {
	if d := l.owed[id]; d != nil {
		q.journal[d.key] = nil
		delete(l.owed, id)
	}
}

// debtsIn returns what is owed and was sent, or is made obsolete, by an attempt. The end of an
// earlier occurrence must not follow the start of a later one, unless the receiver tells them apart.
func (l *lane) debtsIn(sent *delivery) []*delivery {
	var debts []*delivery
	series := sent.series()
	mixesOccurrences := l.channel != nil && !l.channel.stateful
	for id, d := range l.owed {
		earlier := d.Of < sent.key && d.about(series)
		older := earlier && (slices.Contains(sent.AlertIDs, id) || mixesOccurrences)
		if older || sent.carries(d, id) {
			debts = append(debts, d)
		}
	}
	return debts
}

// catchUp returns a notification of the most severe owed states, unless the waiting delivery first
// is more severe. An alert of which more is waiting is left to that.
func (l *lane) catchUp(first *delivery, now time.Time) *delivery {
	if !l.owes(now) {
		return nil
	}
	due := slices.Collect(maps.Values(l.owed))
	if first != nil && !slices.ContainsFunc(due, func(d *delivery) bool { return d.urgency >= first.urgency }) {
		return nil
	}
	waiting := l.waitingSeries()
	return l.mergeDebts(slices.DeleteFunc(due, func(d *delivery) bool { return d.about(waiting) }))
}

// owedBefore returns a notification of what is owed about earlier occurrences of the alerts of a
// delivery. If that is refused for good, the delivery has its turn.
func (l *lane) owedBefore(next *delivery, series map[string]bool) *delivery {
	var due []*delivery
	for id, d := range l.owed {
		if d.Of < next.key && d.about(series) && !slices.Contains(next.AlertIDs, id) {
			if d.blocks == next.key {
				return nil
			}
			due = append(due, d)
		}
	}
	merged := l.mergeDebts(due)
	if merged != nil {
		merged.blocks = next.key
	}
	return merged
}

// mergeDebts makes a notification of the oldest owed state of each series, of those that have the
// same event as the most urgent one. It returns nil if there are none.
func (l *lane) mergeDebts(debts []*delivery) *delivery {
	if len(debts) == 0 {
		return nil
	}
	threads := threadsOf(debts)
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

func (q *queue) restoreOwed(key string, value []byte) error {
	d := &delivery{key: key, size: len(value)}
	if err := json.Unmarshal(value, d); err != nil {
		return err
	}
	if len(d.Alerts) != 1 || len(d.AlertIDs) != 1 {
		return errors.New("an owed notification must have one alert")
	}
	d.urgency = d.Alerts[0].Level()
	q.laneOf(d).keepOwed(d)
	return nil
}
