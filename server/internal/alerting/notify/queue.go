package notify

import (
	"cmp"
	"crypto/rand"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/model"
)

// Outcomes of a delivery.
const (
	outcomeQueued    = "queued"
	outcomeRetrying  = "retrying"
	outcomeDelivered = "delivered"
	outcomeFailed    = "failed"
	outcomeSkipped   = "skipped" // quiet hours held it until its alert had ended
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
	Recipient    string    `json:"recipient,omitempty"` // the only one who gets it; empty for all
	Tenant       string    `json:"tenant,omitempty"`    // ID of the channel's tenant, whose name can be reused
	Fallback     string    `json:"fallback,omitempty"`  // cleared once the fallback channel has a copy
	Copy         bool      `json:"copy,omitempty"`      // it is the fallback channel's copy
	FallbackAt   time.Time `json:"fallback_at,omitzero"`
	NotBefore    time.Time `json:"not_before,omitzero"`
	Attempts     int       `json:"attempts"`
	Outcome      string    `json:"outcome"`
	Detail       string    `json:"detail,omitempty"`
	Updated      time.Time `json:"updated"`

	// These are set if it is for a user.
	Rota       string    `json:"rota,omitempty"`       // for which they were on call
	Introduces []string  `json:"introduces,omitempty"` // the alerts that are new to them
	Held       bool      `json:"held,omitempty"`       // by quiet hours
	Released   time.Time `json:"released,omitzero"`    // when those ended

	// These are set for an undelivered state: see undelivered.go.
	Of     string `json:"of,omitempty"`     // the key of the delivery that failed
	Untold bool   `json:"untold,omitempty"` // the notification that raised the alert failed too

	key     string // of its record; empty for a refresh or a digest, which are not stored
	size    int
	urgency model.Severity
	blocks  string            // for an undelivered state: the key of the delivery that it was last sent ahead of
	covers  map[string]string // of a digest: the order of the newest delivery in it, by alert

	endsFailure string // of a digest: the ID of the channel's own failure, which it shows as ended
}

// order returns a key that sorts the deliveries of a lane by the time at which they were queued.
func (d *delivery) order() string { return cmp.Or(d.Of, d.key) }

func (d *delivery) troubled() bool { return d.Outcome == outcomeFailed || d.Outcome == outcomeRetrying }

// series returns the series of d's alerts. A series is one alert across its occurrences.
func (d *delivery) series() map[string]bool {
	all := map[string]bool{}
	for i := range d.Alerts {
		all[d.Alerts[i].Series()] = true
	}
	return all
}

// about reports whether d has an alert of one of the series.
func (d *delivery) about(series map[string]bool) bool {
	for i := range d.Alerts {
		if series[d.Alerts[i].Series()] {
			return true
		}
	}
	return false
}

// narrowed returns a copy of d with those of its alerts for which keep is true.
func (d *delivery) narrowed(keep func(id string) bool) *delivery {
	part := *d
	part.Alerts, part.AlertIDs = nil, nil
	for i := range d.Alerts {
		if a := &d.Alerts[i]; keep(a.ID) {
			part.Alerts = append(part.Alerts, *a)
			part.AlertIDs = append(part.AlertIDs, a.ID)
		}
	}
	if n := len(part.Alerts); n > 0 && n < len(d.Alerts) {
		part.Severity = part.Alerts[0].Severity
		part.urgency = part.Alerts[0].Level()
		part.size = d.size * n / len(d.Alerts)
	}
	return &part
}

// logged is the record of a finished delivery.
type logged struct {
	key  string
	size int
}

// queue holds the deliveries of all channels. It has no clock and does no I/O: what must be stored
// goes into the journal, and the caller makes the attempts.
//
// A receiver gets the notifications about one alert in order. If one is given up, because it was
// refused, expired or found the queue full, the lane keeps the alert's latest state and sends that
// once the channel works again.
type queue struct {
	cutoff func(age time.Duration) time.Time // as in controller.Env; optional

	journal  journal
	lanes    map[string]*lane // by the channel's path; see also recipientLane
	sequence uint64
	log      []logged // oldest first
	logBytes int

	report   func(d *delivery)               // called for the first failed attempt and for the outcome
	sendCopy func(d delivery, now time.Time) // queues the copy for a fallback, which is its Channel
}

func (q *queue) lane(path string) *lane {
	l := q.lanes[path]
	if l == nil {
		l = &lane{path: path, unusable: "there is no such channel"}
		q.lanes[path] = l
	}
	return l
}

func (q *queue) nextKey(prefix string) string {
	q.sequence++
	return sequenceKey(prefix, q.sequence)
}

func newID() string { return strings.ToLower(rand.Text()[:20]) }

// split makes deliveries like d, as many as the channel needs to take all of d's alerts. Their IDs
// are derived from d's, or are random if it has none.
func (l *lane) split(d delivery) []*delivery {
	batch := maxAlerts
	if l.channel != nil {
		batch = l.channel.batch
		if l.channel.kind == KindAlertmanager {
			d.Alerts = withoutExternal(d.Alerts)
		}
	}
	var parts []*delivery
	for rest, id := d.Alerts, cmp.Or(d.ID, newID()); len(rest) > 0; {
		part := d
		part.ID = derivedID(id, d.Channel, strconv.Itoa(len(parts)))
		part.AlertIDs = nil
		part.Severity = rest[0].Severity
		part.size = 0
		for n := 0; n < min(len(rest), batch) && part.size < maxNotificationBytes; n++ {
			part.AlertIDs = append(part.AlertIDs, rest[n].ID)
			part.size += len(marshal(&rest[n]))
		}
		part.Alerts = slices.Clone(rest[:len(part.AlertIDs)])
		rest = rest[len(part.AlertIDs):]
		parts = append(parts, &part)
	}
	return parts
}

// add queues a notification.
func (q *queue) add(d delivery, now time.Time) {
	d.Tenant = cmp.Or(d.Tenant, q.lane(d.Channel).tenant)
	l := q.laneOf(&d)
	if d.Event == eventDigest && l.channel != nil && l.channel.stateful {
		for _, single := range d.singles() {
			q.add(*single, now)
		}
		return
	}

	d.Alerts = l.withoutRepeatedEnd(&d)
	d.Time = now.UTC()
	d.Updated = now.UTC()
	d.Outcome = outcomeQueued
	for _, part := range l.split(d) {
		for i := range part.Alerts {
			if a := &part.Alerts[i]; a.Current != "" && a.CurrentAt.IsZero() {
				a.CurrentAt = d.Time
			}
			if a := &part.Alerts[i]; a.Introduced && l.user != "" {
				part.Introduces = append(part.Introduces, a.ID)
			}
		}
		q.push(l, part, now)
	}
}

// push appends a delivery to a lane. A full lane gives up the oldest of its least severe ones.
func (q *queue) push(l *lane, d *delivery, now time.Time) {
	d.key = q.nextKey(queuePrefix)
	q.journal[d.key] = marshal(d)
	l.append(d)
	for len(l.waiting) > maxQueued || l.bytes > maxQueuedBytes {
		var leastSevere *delivery
		for _, d := range l.waiting {
			if d != l.inFlight && (leastSevere == nil || d.urgency < leastSevere.urgency) {
				leastSevere = d
			}
		}
		if leastSevere == nil {
			return // the rest is being sent
		}
		q.giveUp(l, leastSevere, "dropped: the channel's queue is full", now)
	}
}

// remove takes a delivery out of its lane, if it is there: a part of one is not.
func (q *queue) remove(l *lane, d *delivery) {
	switch at := slices.Index(l.waiting, d); at {
	case -1:
		return
	case 0:
		l.waiting[0], l.waiting = nil, l.waiting[1:]
	default:
		l.waiting = slices.Delete(l.waiting, at, at+1)
	}
	l.bytes -= d.size
	q.journal[d.key] = nil
}

// giveUp fails a delivery that nobody has received.
func (q *queue) giveUp(l *lane, d *delivery, detail string, now time.Time) {
	q.recordUndelivered(l, d)
	q.finish(l, d, outcomeFailed, detail, now)
}

// finish moves a delivery from the queue to the log.
func (q *queue) finish(l *lane, d *delivery, outcome, detail string, now time.Time) {
	if channelLane := cmp.Or(l.parent, l); outcome == outcomeDelivered {
		channelLane.delivered = channelLane.delivered + 1
		channelLane.lastDelivered = now
	} else if outcome == outcomeFailed {
		channelLane.failed++
		q.fallBack(l, d, now)
	}
	q.remove(l, d)
	d.Outcome = outcome
	d.Detail = l.describe(detail)
	d.Updated = now.UTC()
	q.report(d)

	d.Alerts = nil
	key, record := q.nextKey(logPrefix), marshal(d)
	q.journal[key] = record
	q.log = append(q.log, logged{key, len(record)})
	q.logBytes = q.logBytes + len(record)
	for len(q.log) > maxLogged || q.logBytes > maxLoggedBytes {
		q.journal[q.log[0].key] = nil
		q.log, q.logBytes = q.log[1:], q.logBytes-q.log[0].size
	}
}

// expire fails the deliveries that cannot succeed any more, and passes overdue ones to their
// fallback channel. Those stay in their own queue, too.
func (q *queue) expire(now time.Time) {
	for _, l := range q.lanes {
		l.inherit()
		l.followClock(now)
		q.fallBackUnconfirmed(l, now)
		for _, d := range slices.Clone(l.waiting) {
			switch {
			case d.Alerts == nil: // pushed out by a copy for this channel
			case d != l.inFlight && l.channel == nil:
				q.giveUp(l, d, l.unusable, now)
			case d.Held && d.urgency >= minUrgentSeverity && d.Urgent():
				q.fallBack(l, d, now)
			case d.Held: // it is not late
			case d != l.inFlight && l.failures > 0 && q.isOlder(d, l.channel.retryFor, now):
				q.giveUp(l, d, "gave up after "+l.channel.retryFor.String()+": "+l.problem, now)
			case d.Fallback != "" && !now.Before(d.FallbackAt):
				q.fallBack(l, d, now)
			}
		}
	}
}

// isOlder reports whether a delivery has waited for some time. A jump of the clock does not count.
func (q *queue) isOlder(d *delivery, age time.Duration, now time.Time) bool {
	since := cmp.Or(d.Released, d.Time)
	return now.Sub(since) >= age && (q.cutoff == nil || !since.After(q.cutoff(age)))
}

// restore puts a stored delivery back into its queue, and keeps any backoff that it had.
func (q *queue) restore(key string, d *delivery, size int) {
	l := q.laneOf(d)
	d.key, d.size = key, size
	l.append(d)
	if d.Attempts > 0 && d.NotBefore.After(l.notBefore) {
		l.notBefore = d.NotBefore
		l.problem = cmp.Or(l.problem, d.Detail)
	}
}
