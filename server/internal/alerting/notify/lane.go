package notify

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"banyan/store"
)

// lanePrefix + the lane's name is the key of a laneRecord.
const lanePrefix = "c/"

// lane is the delivery queue of one channel, of one user, or of one recipient whom the channel's
// server has deferred. It makes one attempt at a time, apart from those that only await their
// confirmation.
type lane struct {
	path       string   // of the channel
	channel    *channel // nil if it cannot be used
	unusable   string   // why
	wasStopped bool     // it has been unusable because of its settings or its author
	tenant     string   // as in delivery

	parent    *lane // the channel's lane, if this is a recipient's
	recipient string
	deferred  map[string]*lane // the lanes of its recipients
	audience  []string         // the channel's recipients when the attempt began
	personal

	waiting        []*delivery // oldest first
	bytes          int
	inFlight       *delivery
	unconfirmed    []*handover // oldest first
	notBefore      time.Time   // the end of the backoff
	failures       int         // consecutive temporary failures
	unreachedSince time.Time   // since when no attempt has had an answer
	attempted      time.Time   // when the latest attempt that has ended began
	sent           []time.Time // times of the latest messages, for the rate limit

	undelivered        map[string]*delivery // by alert ID; see undelivered.go
	undeliveredRetryAt time.Time            // or earlier, once something is delivered
	succeeded          bool                 // the latest attempt succeeded

	refreshes []*delivery // reposts of the active alerts to Alertmanager
	refreshAt time.Time

	problem           string    // of the latest attempt
	failingSince      time.Time // while it has a problem: when the first such attempt began, if that is known
	endedFailure      string    // as endsFailure, of a digest that was delivered
	delivered, failed int64
	lastDelivered     time.Time
	stored            string // its record, as last written
}

// laneRecord is what a lane remembers across a restart, apart from its deliveries.
type laneRecord struct {
	Channel   string      `json:"channel"`
	Recipient string      `json:"recipient,omitempty"`
	Tenant    string      `json:"tenant,omitempty"`
	Problem   string      `json:"problem,omitempty"`
	Sent      []time.Time `json:"sent,omitempty"`
	OwedAt    time.Time   `json:"owed_at,omitzero"`
}

// name is unique among the lanes of all tenants.
func (l *lane) name() string { return l.path + " " + l.tenant + " " + l.recipient }

func (l *lane) append(d *delivery) {
	d.urgency = d.Alerts[0].Level()
	l.waiting = append(l.waiting, d)
	l.bytes = l.bytes + d.size
}

// idle reports whether the lane has nothing to send, now or later.
func (l *lane) idle() bool {
	isSending := l.inFlight != nil || len(l.unconfirmed) > 0
	return !isSending && len(l.waiting) == 0 && len(l.undelivered) == 0
}

// followClock shortens the waits that would last until a clock that was set back has caught up.
func (l *lane) followClock(now time.Time) {
	isAhead := func(t time.Time) bool { return t.Sub(now) > store.ClockStep }
	l.sent = slices.DeleteFunc(l.sent, isAhead)
	l.undeliveredRetryAt = unlessAhead(l.undeliveredRetryAt, now.Add(undeliveredRetry))
	l.refreshAt = unlessAhead(l.refreshAt, now.Add(refreshInterval))

	for _, d := range l.waiting {
		if d.Attempts > 0 && isAhead(d.Updated) {
			d.Updated = now.UTC()
			d.NotBefore = time.Time{}
			l.notBefore = time.Time{}
		}
		if isAhead(d.Time) && !d.FallbackAt.Before(d.Time) {
			d.FallbackAt = now.Add(d.FallbackAt.Sub(d.Time))
		}
	}
}

// take returns the delivery to attempt now, or nil.
func (l *lane) take(now time.Time) *delivery {
	l.inherit()
	switch {
	case l.inFlight != nil || l.channel == nil || now.Before(l.notBefore), l.inQuietHours, len(l.unconfirmed) >= maxUnconfirmed:
		return nil
	case len(l.waiting) > 0 || l.hasUndeliveredDue(now):
		if l.isLimited(now) {
			return nil
		}
		// A refresh that was prepared earlier could bring back an alert that this delivery ends.
		l.inFlight = l.next(now)
		if len(l.refreshes) > 0 {
			l.refreshes, l.refreshAt = nil, now
		}
		l.inFlight.Recipients = l.recipients()
		l.inFlight.Attempted = now
		l.audience = l.channel.recipients
	case len(l.refreshes) > 0:
		l.inFlight, l.refreshes = l.refreshes[0], l.refreshes[1:]
	}
	return l.inFlight
}

// next chooses what to send: a digest if the lane is behind, or else what is most severe.
func (l *lane) next(now time.Time) *delivery {
	if l.needsDigest(now) {
		return l.digest(now)
	}
	first := l.mostSevere()
	if owed := l.catchUp(first, now); owed != nil {
		// An earlier delivery about one of the same alerts goes first, whatever its severity.
		return owed
	}
	// An earlier delivery about one of the same alerts goes first, however mild it is.
	series := first.series()
	for i := slices.Index(l.waiting, first) - 1; i >= 0; i-- {
		if earlier := l.waiting[i]; earlier.about(series) {
			first, series = earlier, earlier.series()
		}
	}
	return cmp.Or(l.undeliveredBefore(first, series), first)
}

// mostSevere returns the oldest of the most severe deliveries that wait, or nil.
func (l *lane) mostSevere() (first *delivery) {
	for _, d := range l.waiting {
		if first == nil || d.urgency > first.urgency {
			first = d
		}
	}
	return first
}

// retryNow ends the pauses of a channel that may have been repaired. With nothing left to retry,
// no attempt would clear its problem, so this does.
func (q *queue) retryNow(l *lane) {
	l.notBefore, l.undeliveredRetryAt = (time.Time{}), (time.Time{})
	if l.idle() {
		l.problem = ""
		q.store(l)
	}
	for _, own := range l.deferred {
		q.retryNow(own)
	}
}

// tested notes that a channel has delivered a test.
func (q *queue) tested(path string, now time.Time) {
	l := q.lane(path)
	l.lastDelivered = now
	q.retryNow(l)
}

// store writes the lane's record, if it has changed.
func (q *queue) store(l *lane) {
	var record []byte
	if l.problem != "" || len(l.sent) > 0 {
		record = marshal(laneRecord{Channel: l.path, Recipient: l.recipient, Tenant: l.tenant, Problem: l.problem, Sent: l.sent, OwedAt: l.undeliveredRetryAt})
	}
	if string(record) != l.stored {
		q.journal[lanePrefix+l.name()], l.stored = record, string(record)
	}
}

// restoreLane reads a record of a lane, or of what it owes. It returns false for a delivery's key.
func (q *queue) restoreLane(key string, value []byte) (bool, error) {
	if strings.HasPrefix(key, undeliveredPrefix) {
		return true, q.restoreUndelivered(key, value)
	}
	if !strings.HasPrefix(key, lanePrefix) {
		return key == heartbeatKey, nil
	}
	var r laneRecord
	if err := json.Unmarshal(value, &r); err != nil {
		return true, err
	}
	l := q.laneOf(&delivery{Channel: r.Channel, Recipient: r.Recipient, Tenant: r.Tenant})
	l.problem = r.Problem
	l.sent = r.Sent
	l.undeliveredRetryAt = r.OwedAt
	l.stored = string(value)
	if l.name() != strings.TrimPrefix(key, lanePrefix) { // its tenant is gone
		q.journal[key], l.stored = nil, ""
	}
	return true, nil
}

// pruneLanes drops the lanes that are not needed any more: those of channels that do not exist, once
// their deliveries have failed, and those of recipients who have caught up or were removed.
func (q *queue) pruneLanes(exists func(path string) bool) {
	for key, l := range q.lanes {
		channelLane := cmp.Or(l.parent, l)
		gone := !exists(channelLane.path) || q.lanes[channelLane.path] != channelLane || l.removedRecipient()
		rateLimited := l.user != "" && len(l.sent) > 0
		hasState := len(l.undelivered) > 0 || rateLimited
		needed := !gone && (l.parent == nil || hasState)
		sending := l.inFlight != nil || len(l.unconfirmed) > 0
		if len(l.waiting) > 0 || sending || needed {
			continue
		}
		for id := range l.undelivered {
			q.forgetUndelivered(l, id)
		}
		l.problem, l.sent = "", nil
		q.store(l)
		delete(channelLane.deferred, l.recipient)
		delete(q.lanes, key)
	}
}
