package notify

import (
	"cmp"
	"crypto/rand"
	"fmt"
	mathrand "math/rand/v2"
	"slices"
	"strings"
	"time"
)

// Outcomes of a delivery.
const (
	outcomeQueued    = "queued"
	outcomeRetrying  = "retrying"
	outcomeDelivered = "delivered"
	outcomeFailed    = "failed"
)

// Limits of the queue and the log. A delivery that is pushed out of a queue is logged as failed.
const (
	maxQueued            = 10_000 // deliveries of one channel
	maxQueuedBytes       = 32 << 20
	maxLogged            = 10_000 // finished deliveries of all channels
	maxLoggedBytes       = 32 << 20
	maxNotificationBytes = 512 << 10
	firstBackoff         = time.Second
	maxBackoff           = time.Minute
)

// delivery is one notification on its way to one channel.
type delivery struct {
	Notification           // without its alerts once it is finished
	AlertIDs     []string  `json:"alert_ids"`
	Channel      string    `json:"channel"`
	Tenant       string    `json:"tenant,omitempty"`   // ID of the channel's tenant, whose name can be reused
	Fallback     string    `json:"fallback,omitempty"` // cleared once the fallback channel has a copy
	FallbackAt   time.Time `json:"fallback_at,omitzero"`
	NotBefore    time.Time `json:"not_before,omitzero"`
	Attempts     int       `json:"attempts"`
	Outcome      string    `json:"outcome"`
	Detail       string    `json:"detail,omitempty"`
	Updated      time.Time `json:"updated"`

	key  string // of its record; empty for a refresh, which is neither stored nor logged
	size int
}

// lane is the queue of one channel. It makes one attempt at a time, the oldest delivery first, so
// that a receiver never hears of an alert's end before its start.
type lane struct {
	channel  *channel // nil if it cannot be used
	unusable string   // why
	tenant   string   // as in delivery

	waiting   []*delivery
	bytes     int
	busy      *delivery
	notBefore time.Time
	failures  int // temporary ones in a row

	refreshes []*delivery
	refreshAt time.Time

	problem           string // of the latest attempt
	delivered, failed int64
	last              time.Time
}

type logged struct {
	key  string
	size int
}

// queue holds the deliveries of all channels. It has no clock and does no I/O: what must be stored
// goes into the journal, and the caller makes the attempts.
type queue struct {
	journal  journal
	lanes    map[string]*lane // by the channel's path
	sequence uint64
	log      []logged // oldest first
	logBytes int

	report   func(d *delivery) // is told of the first failed attempt and of the outcome
	fellBack func(d *delivery) // is told before d is copied to d.Fallback
}

func (q *queue) lane(path string) *lane {
	l := q.lanes[path]
	if l == nil {
		l = &lane{unusable: "there is no such channel"}
		q.lanes[path] = l
	}
	return l
}

func (q *queue) nextKey(prefix string) string {
	q.sequence++
	return fmt.Sprintf("%s%016x", prefix, q.sequence)
}

func newID() string { return strings.ToLower(rand.Text()[:20]) }

// split makes deliveries like d, as many as the channel needs to take all of d's alerts.
func (l *lane) split(d delivery) []*delivery {
	batch := maxAlerts
	if l.channel != nil {
		if batch = l.channel.batch; l.channel.kind == KindAlertmanager {
			d.Alerts = withoutExternal(d.Alerts)
		}
	}
	var parts []*delivery
	for rest := d.Alerts; len(rest) > 0; {
		part := d
		part.ID, part.AlertIDs, part.Severity, part.size = newID(), nil, rest[0].Severity, 0
		for n := 0; n < min(len(rest), batch) && part.size < maxNotificationBytes; n++ {
			part.AlertIDs = append(part.AlertIDs, rest[n].ID)
			part.size += len(marshal(&rest[n]))
		}
		part.Alerts, rest = slices.Clone(rest[:len(part.AlertIDs)]), rest[len(part.AlertIDs):]
		parts = append(parts, &part)
	}
	return parts
}

// add queues a notification.
func (q *queue) add(d delivery, now time.Time) {
	d.Tenant = cmp.Or(d.Tenant, q.lane(d.Channel).tenant)
	l := q.laneOf(&d)
	d.Time, d.Updated, d.Outcome = now.UTC(), now.UTC(), outcomeQueued
	for _, part := range l.split(d) {
		part.key = q.nextKey(queuePrefix)
		q.journal[part.key] = marshal(part)
		l.waiting, l.bytes = append(l.waiting, part), l.bytes+part.size
	}
	for len(l.waiting) > maxQueued || l.bytes > maxQueuedBytes {
		oldest := l.waiting[0]
		if oldest == l.busy {
			oldest = l.waiting[1]
		}
		q.finish(l, oldest, outcomeFailed, "dropped: the channel's queue is full", now)
	}
}

// finish moves a delivery from the queue to the log.
func (q *queue) finish(l *lane, d *delivery, outcome, detail string, now time.Time) {
	if at := slices.Index(l.waiting, d); at == 0 {
		l.waiting[0], l.waiting = nil, l.waiting[1:]
	} else {
		l.waiting = slices.Delete(l.waiting, at, at+1)
	}
	l.bytes -= d.size
	if outcome == outcomeDelivered {
		l.delivered, l.last = l.delivered+1, now
	} else {
		l.failed++
		q.fallBack(d, now)
	}
	d.Outcome, d.Detail, d.Updated = outcome, detail, now.UTC()
	q.report(d)

	d.Alerts = nil
	key, record := q.nextKey(logPrefix), marshal(d)
	q.journal[d.key], q.journal[key] = nil, record
	q.log, q.logBytes = append(q.log, logged{key, len(record)}), q.logBytes+len(record)
	for len(q.log) > maxLogged || q.logBytes > maxLoggedBytes {
		q.journal[q.log[0].key] = nil
		q.log, q.logBytes = q.log[1:], q.logBytes-q.log[0].size
	}
}

// fallBack gives the fallback channel a copy, once.
func (q *queue) fallBack(d *delivery, now time.Time) {
	if d.Fallback == "" {
		return
	}
	q.fellBack(d)
	copied := delivery{Notification: d.Notification, Channel: d.Fallback}
	if samePlace(d.Channel, d.Fallback) {
		copied.Tenant = d.Tenant
	}
	d.Fallback, d.FallbackAt = "", time.Time{}
	q.journal[d.key] = marshal(d)
	q.add(copied, now)
}

// expire fails the deliveries that cannot succeed any more, and passes overdue ones to their
// fallback channel. Those stay in their own queue, too.
func (q *queue) expire(now time.Time) {
	for _, l := range q.lanes {
		for _, d := range slices.Clone(l.waiting) {
			switch {
			case d != l.busy && l.channel == nil:
				q.finish(l, d, outcomeFailed, l.unusable, now)
			case d != l.busy && l.failures > 0 && now.Sub(d.Time) >= l.channel.retryFor:
				q.finish(l, d, outcomeFailed, "gave up after "+l.channel.retryFor.String()+": "+l.problem, now)
			case d.Fallback != "" && !now.Before(d.FallbackAt):
				q.fallBack(d, now)
			}
		}
	}
}

// take returns the delivery to attempt now, or nil.
func (l *lane) take(now time.Time) *delivery {
	switch {
	case l.busy != nil || l.channel == nil || now.Before(l.notBefore):
		return nil
	case len(l.waiting) > 0:
		// A refresh that was prepared earlier could bring back an alert that this delivery ends.
		if l.busy = l.waiting[0]; len(l.refreshes) > 0 {
			l.refreshes, l.refreshAt = nil, now
		}
	case len(l.refreshes) > 0:
		l.busy, l.refreshes = l.refreshes[0], l.refreshes[1:]
	}
	return l.busy
}

// attempted records the result of the lane's attempt.
func (q *queue) attempted(l *lane, answer string, refused *failure, now time.Time) {
	d := l.busy
	l.busy = nil
	d.Attempts++
	switch {
	case refused == nil:
		l.failures, l.problem = 0, ""
	case refused.permanent:
		l.failures, l.problem = 0, refused.text
	default:
		l.failures, l.problem = l.failures+1, refused.text
		backoff := min(firstBackoff<<min(l.failures-1, 10), maxBackoff)
		l.notBefore = now.Add(max(refused.retryAfter, backoff-mathrand.N(backoff/4)))
	}
	switch {
	case d.key == "":
	case refused == nil:
		q.finish(l, d, outcomeDelivered, answer, now)
	case refused.permanent:
		q.finish(l, d, outcomeFailed, refused.text, now)
	default:
		d.Outcome, d.Detail, d.Updated, d.NotBefore = outcomeRetrying, refused.text, now.UTC(), l.notBefore
		q.journal[d.key] = marshal(d)
		if d.Attempts == 1 {
			q.report(d)
		}
	}
}

// restore puts a stored delivery back into its queue. A pause that the receiver asked for holds.
func (q *queue) restore(key string, d *delivery, size int) {
	l := q.laneOf(d)
	d.key, d.size = key, size
	l.waiting, l.bytes = append(l.waiting, d), l.bytes+size
	if d.Attempts > 0 {
		l.notBefore, l.problem = d.NotBefore, d.Detail
	}
}
