package notify

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"banyan/internal/backoff"
	"banyan/server/internal/alerting/notify/transport"
)

// attempted records the result of the lane's attempt. refused is nil if it succeeded.
func (q *queue) attempted(l *lane, answer string, refused *failure, now time.Time) {
	sent := l.inFlight
	l.inFlight = nil
	if refused == nil || refused.Partial {
		l.countSent(now)
	}
	q.settle(l, sent, l.audience, l.succeeded, answer, refused, now)
}

// settle applies the result of an attempt to the lane and its deliveries. audience is the channel's
// recipients when the attempt began. For proven, see refused.
func (q *queue) settle(l *lane, sent *delivery, audience []string, proven bool, answer string, refused *failure, now time.Time) {
	l.attempted = sent.Attempted
	later, partly := l.recipientsToRetry(sent, audience, refused)
	permanent := permanentRefusals(refused, partly)
	if partly {
		refused = nil // the others have it, and the deferred recipients get copies
	}

	l.recordResult(answer, refused, now)
	l.problem = cmp.Or(permanent, l.problem)
	l.noteReach(refused, now)

	switch {
	case sent.key == "" && sent.covers == nil: // a refresh
	case sent.Alerts == nil: // it was superseded, and is finished
	case refused == nil:
		q.delivered(l, sent, answer, later, now)
	case refused.Permanent:
		q.refused(l, sent, refused, proven, now)
	default:
		q.postponed(l, sent, refused.Text, now)
	}
	q.store(l)
}

// permanentRefusals returns the problem text for an attempt that some recipients refused
// permanently while others accepted or deferred it. It is empty for any other attempt.
func permanentRefusals(refused *failure, partly bool) string {
	switch {
	case refused == nil || refused.Refused == "":
		return ""
	case refused.Partial:
		return transport.Accepted + transport.NotDeliveredTo + refused.Refused
	case partly:
		return refused.Refused
	}
	return ""
}

// recordResult updates the lane's health and backoff after an attempt.
func (l *lane) recordResult(answer string, refused *failure, now time.Time) {
	if l.problem == "" {
		l.failingSince = l.attempted
	}

	switch l.succeeded = refused == nil; {
	case refused == nil:
		l.failures = 0
		l.problem = ""
		l.undeliveredRetryAt = time.Time{}
		if strings.Contains(answer, transport.NotDeliveredTo) {
			l.problem = answer
		}
	case refused.Permanent:
		l.failures = 0
		l.problem = refused.Text
		l.undeliveredRetryAt = now.Add(undeliveredRetry)
	default:
		l.failures, l.problem = l.failures+1, refused.Text
		l.notBefore = now.Add(max(refused.RetryAfter, backoff.Policy{First: firstBackoff, Max: maxBackoff}.Delay(l.failures)))
	}
}

// carries reports whether the digest d includes what the delivery part says about an alert.
func (d *delivery) carries(part *delivery, id string) bool { return part.order() <= d.covers[id] }

// carried returns the waiting deliveries that an attempt included, oldest first. One that a digest
// included only in part is split, and the rest keeps its place in the lane.
func (q *queue) carried(l *lane, sent *delivery) []*delivery {
	if sent.covers == nil {
		sent.Attempts++
		return []*delivery{sent}
	}
	var all []*delivery
	for _, d := range l.waiting {
		in := func(id string) bool { return sent.carries(d, id) }
		if !slices.ContainsFunc(d.AlertIDs, in) {
			continue
		}
		d = q.detach(l, d, in, sent.ID)
		d.Attempts++
		all = append(all, d)
	}
	return all
}

// detach takes the alerts selected by in out of a waiting delivery, and returns them as a new
// delivery whose ID depends on salt. If all are selected, it returns the delivery itself.
func (q *queue) detach(l *lane, d *delivery, in func(id string) bool, salt string) *delivery {
	rest := d.narrowed(func(id string) bool { return !in(id) })
	if len(rest.Alerts) == 0 {
		return d
	}

	part := d.narrowed(in)
	part.ID = derivedID(d.ID, salt)
	l.bytes = l.bytes - d.size + rest.size
	*d, q.journal[d.key] = *rest, marshal(rest)
	return part
}

// delivered finishes the deliveries of a successful attempt. The recipients in later have not
// received it yet.
func (q *queue) delivered(l *lane, sent *delivery, answer string, later map[string]string, now time.Time) {
	undelivered := l.undeliveredIn(sent)
	parts := q.carried(l, sent)
	for _, d := range undelivered {
		q.forgetUndelivered(l, d.AlertIDs[0])
	}
	if sent.covers == nil {
		undelivered = nil // the delivery is newer than they are
	}

	if len(later) > 0 {
		q.copyToRecipients(l, slices.Concat(undelivered, parts), later, now)
		return
	}
	l.endedFailure = cmp.Or(sent.endsFailure, l.endedFailure)
	if len(undelivered) > 0 {
		late := sent.narrowed(func(id string) bool {
			return slices.ContainsFunc(undelivered, func(d *delivery) bool { return d.AlertIDs[0] == id })
		})
		late.Attempts = 1
		q.finish(l, late, outcomeDelivered, answer+"; the latest state, after a failure", now)
	}

	if sent.covers != nil {
		answer += "; merged into " + sent.ID
	}
	for _, d := range parts {
		q.finish(l, d, outcomeDelivered, answer, now)
	}
}

// refused fails the deliveries that the receiver has refused permanently. proven means that it
// accepted the previous attempt, so the fault may lie in the message and not in the channel.
func (q *queue) refused(l *lane, sent *delivery, refused *failure, proven bool, now time.Time) {
	for _, d := range l.undeliveredIn(sent) {
		d.blocks = sent.blocks
		if proven && sent.covers != nil {
			d.Attempts++
		}
		if d.Attempts >= maxUndeliveredRefusals || refused.Partial {
			q.forgetUndelivered(l, d.AlertIDs[0])
		}
	}
	for _, d := range q.carried(l, sent) {
		if !refused.Partial {
			q.recordUndelivered(l, d)
		}
		q.finish(l, d, outcomeFailed, refused.Text, now)
	}
}

// postponed marks the deliveries that will be retried. For a digest, only the first is stored again
// each time, which is enough to keep the backoff across a restart.
func (q *queue) postponed(l *lane, sent *delivery, reason string, now time.Time) {
	parts := l.waiting
	if sent.covers == nil {
		parts = []*delivery{sent}
	}
	for i, d := range parts {
		d.Attempts++
		d.Outcome = outcomeRetrying
		d.Detail = l.describe(reason)
		d.Updated, d.NotBefore = now.UTC(), l.notBefore
		if i == 0 || d.Attempts == 1 {
			q.journal[d.key] = marshal(d)
		}
		if d.Attempts == 1 {
			q.report(d)
		}
	}
}
