package client

import (
	"slices"
	"time"
)

const (
	// trunkRequests is how many requests may be in flight on a routed network. Routers have few buffers.
	trunkRequests = 2
	// replyTime is how long an MS/TP device may take to answer before it must give up the line.
	replyTime = 255 * time.Millisecond
	// trunkHold is how long an unanswered request counts as in flight.
	trunkHold = time.Second

	// commandRun is how many requests of commands may overtake in a row. Then they get every other turn.
	commandRun = 16
	// commandGap is how long the network is reserved for the next request of a command.
	commandGap = 20 * time.Millisecond
)

// entry is a request in a queue.
type entry struct {
	conn     *Conn
	class    Class
	ticket   ticket
	admitted chan struct{}

	sent  time.Time
	probe bool
}

// effectiveClass returns the request's class, or Commanding if a command is waiting for it.
func (e *entry) effectiveClass() Class {
	if blocked := e.conn.Blocked; blocked != nil && blocked.Load() > 0 {
		return Commanding
	}
	return e.class
}

// effectiveTicket returns the request's ticket, or an earlier one for a poll that can still keep a value
// from becoming stale.
func (e *entry) effectiveTicket(now time.Time) ticket {
	if e.class != Polling || e.conn.Expiry == nil {
		return e.ticket
	}
	if left := time.UnixMilli(e.conn.Expiry.Load()).Sub(now); left > 0 && left < expiresSoon {
		return ticket{e.ticket.since.Add(-pollLate), e.ticket.number}
	}
	return e.ticket
}

// queue orders the requests to a network behind a router, or to one device on IP. A device has one
// request in flight, and a routed network keeps to its rate whatever the class of the requests. A
// waiting request holds no lock, so any other can overtake it. The socket's mu guards the queue.
type queue struct {
	routed          bool
	waiting, active []*entry
	tickets         uint64
	silent          map[string]bool // by MAC: the last request got no answer

	pacedUntil    time.Time // the rate limit allows no request before this time
	reservedUntil time.Time // only commands are sent before this time
	overtaken     int       // how often commands have overtaken, less the turns that others have had since
	credits       [Commanding]int

	timer *time.Timer
}

// next admits a request. If none may go, it returns when to ask again, or zero to wait for a change.
func (q *queue) next(now time.Time) (e *entry, retry time.Time) {
	inFlight, probing, freed := q.load(now)
	switch {
	case len(q.waiting) == 0:
		return nil, time.Time{}
	case now.Before(q.pacedUntil):
		return nil, q.pacedUntil
	case inFlight >= trunkRequests:
		return nil, freed
	}

	heads := q.heads(probing, now)
	othersWait := slices.ContainsFunc(heads[:Commanding], func(e *entry) bool { return e != nil })
	mayOvertake := q.overtaken < commandRun
	switch e = heads[Commanding]; {
	case e == nil && !othersWait:
		return nil, freed
	case !othersWait:
	case e != nil && mayOvertake:
		q.overtaken++
	case now.Before(q.reservedUntil) && mayOvertake:
		return nil, q.reservedUntil
	default:
		e = heads[q.nextClass(heads, now)]
		q.overtaken = max(q.overtaken-1, 0)
	}

	q.start(e, now)
	return e, time.Time{}
}

// load counts the requests in flight, and says when the oldest of them stops counting.
func (q *queue) load(now time.Time) (inFlight int, probing bool, freed time.Time) {
	for _, e := range slices.Backward(q.active) {
		if end := e.sent.Add(trunkHold); now.Before(end) {
			inFlight++
			probing = probing || e.probe
			freed = end
		}
	}
	return inFlight, probing, freed
}

// isProbe reports whether a request is to a device that may be dead. At most one such request is in
// flight, unless another is urgent.
func (q *queue) isProbe(e *entry) bool { return e.conn.Probing || q.silent[e.conn.MAC] }

// heads returns the first request of each class that could be sent now.
func (q *queue) heads(probing bool, now time.Time) (heads [Commanding + 1]*entry) {
	for _, e := range q.waiting {
		class := e.effectiveClass()
		urgent := class == Commanding && !q.silent[e.conn.MAC]
		secondProbe := probing && q.isProbe(e) && !urgent
		if secondProbe || slices.ContainsFunc(q.active, func(other *entry) bool { return other.conn.MAC == e.conn.MAC }) {
			continue
		}
		if heads[class] == nil || e.effectiveTicket(now).before(heads[class].effectiveTicket(now)) {
			heads[class] = e
		}
	}
	return heads
}

// nextClass chooses among the waiting classes by smooth weighted round robin.
func (q *queue) nextClass(heads [Commanding + 1]*entry, now time.Time) Class {
	weights := usualWeights
	if slices.ContainsFunc(q.waiting, func(e *entry) bool { return e.class == Polling && now.Sub(e.effectiveTicket(now).since) > pollLate }) {
		weights = lateWeights
	}

	best, total := Prompt, 0
	for class := range Commanding {
		if heads[class] == nil {
			continue
		}
		q.credits[class] += weights[class]
		if total == 0 || q.credits[class] > q.credits[best] {
			best = class
		}
		total += weights[class]
	}
	q.credits[best] -= total
	return best
}

func (q *queue) start(e *entry, now time.Time) {
	q.remove(e)
	q.active = append(q.active, e)
	e.sent = now
	e.probe = q.isProbe(e)
	if !q.routed {
		return
	}

	q.pacedUntil = now.Add(time.Second / time.Duration(e.conn.Rate))
	if e.class == Commanding {
		q.reservedUntil = now.Add(replyTime) // or its next request would wait on the line for a long answer
	}
}

func (q *queue) finish(e *entry, now time.Time, silent bool) {
	q.remove(e)
	delete(q.silent, e.conn.MAC)
	if silent {
		q.silent[e.conn.MAC] = true
	}
	if e.class == Commanding {
		q.reservedUntil = now.Add(commandGap)
	}
}

func (q *queue) remove(e *entry) {
	same := func(other *entry) bool { return other == e }
	q.waiting = slices.DeleteFunc(q.waiting, same)
	q.active = slices.DeleteFunc(q.active, same)
}
