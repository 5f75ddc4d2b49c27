package notify

import (
	"slices"
	"time"

	"banyan/model"
)

// quietHoursGrace is how long a notification has after quiet hours before it counts as late.
const quietHoursGrace = 30 * time.Second

// minUrgentSeverity is the lowest severity that goes to the fallback while quiet hours hold it.
// device-down has this severity.
const minUrgentSeverity = model.SeverityError

// applyRecipientRules applies a user's present rights and quiet hours to what waits in their lane.
func (d *dispatcher) applyRecipientRules(l *lane, now time.Time) {
	d.applyRemoteRights(l, now)
	if l.user == "" || l.inFlight != nil || l.idle() {
		return
	}
	l.inherit()
	if l.channel == nil {
		return // expire fails it all
	}

	if decider := d.cfg.Router.Decider(); decider != l.decider {
		l.decider = decider
		d.applyRights(l, d.userAsReader(l.path, l.user), mayNotView(l.user), now)
	}
	if l.inQuietHours = d.cfg.OnCall.DirectoryOf(l.path).Resting(l.user, now); l.inQuietHours {
		d.queue.hold(l, now)
	} else {
		d.queue.release(l, d.isActive, now)
	}
}

// applyRights fails the queued alerts that a reader may no longer view, and redacts the others.
func (d *dispatcher) applyRights(l *lane, r reader, why string, now time.Time) {
	for _, w := range slices.Clone(l.waiting) {
		d.queue.finishPart(l, w, d.hiddenFrom(r, w), outcomeFailed, why, now)
	}
	for id, state := range l.undelivered {
		if d.hiddenFrom(r, state)(id) {
			d.queue.forgetUndelivered(l, id)
		}
	}

	for _, w := range l.waiting {
		d.redact(w, r)
	}
	for _, state := range l.undelivered {
		d.redact(state, r)
	}
}

// isActive reports whether an alert is active. It asks the routes, which still know a mounted alert
// that is missing after a restart.
func (d *dispatcher) isActive(id string) bool {
	for _, r := range d.routes {
		if r.tracker == nil {
			continue
		}
		if e := r.tracker.Entry(id); e != nil && e.Alert.Active && !e.Closed {
			return true
		}
	}
	return isNotice(id) // which has no end
}

// hold marks what waits for the end of quiet hours.
func (q *queue) hold(l *lane, now time.Time) {
	for _, d := range l.waiting {
		if d.Held {
			continue
		}
		d.Held = true
		d.Outcome, d.Updated = outcomeQueued, now.UTC()
		d.Detail = l.describe("it waits for the end of quiet hours")
		q.journal[d.key] = marshal(d)
		q.report(d)
	}
}

// release frees the deliveries that quiet hours have held. For an alert that is over, the user gets
// only its end, and only if they were notified of it before.
func (q *queue) release(l *lane, isActive func(id string) bool, now time.Time) {
	type routedAlert struct{ route, id string }
	unheard := map[routedAlert]bool{}

	for _, d := range slices.Clone(l.waiting) {
		if !d.Held {
			continue
		}
		d.Held = false
		d.Released = now.UTC()
		if d.Fallback != "" {
			d.FallbackAt = now.Add(quietHoursGrace)
		}
		q.journal[d.key] = marshal(d)

		obsolete := map[string]bool{}
		for i := range d.Alerts {
			m := mention{d, &d.Alerts[i]}
			key := routedAlert{d.Route, m.alert.ID}
			unheard[key] = unheard[key] || m.isFirstReport() || slices.Contains(d.Introduces, key.id)
			obsolete[key.id] = !isActive(key.id) && (unheard[key] || !m.isEnd())
		}
		q.finishPart(l, d, func(id string) bool { return obsolete[id] }, outcomeSkipped, "the alert ended during quiet hours", now)
	}
}

// finishPart finishes a waiting delivery for some of its alerts. The rest keeps its place.
func (q *queue) finishPart(l *lane, d *delivery, in func(id string) bool, outcome, detail string, now time.Time) {
	if len(d.Alerts) > 0 && slices.ContainsFunc(d.AlertIDs, in) {
		q.finish(l, q.detach(l, d, in, outcome), outcome, detail, now)
	}
}

// fail logs a notification that has nobody to go to, and passes it to its fallback.
func (q *queue) fail(d delivery, detail string, now time.Time) {
	d.Time = now.UTC()
	nowhere := &lane{path: d.Channel}
	for _, part := range nowhere.split(d) {
		q.finish(nowhere, part, outcomeFailed, detail, now)
	}
}
