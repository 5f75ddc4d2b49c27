package client

import (
	"cmp"
	"context"
	"time"

	"banyan/internal/command"
)

// Class says what a request is for, and so when it is sent on a busy network.
type Class int

// The classes. Commands go first, and the others share the rest by their weights.
const (
	Prompt      Class = iota // the default, for a few requests: alarms, and reads that check a notification
	Polling                  // values
	Subscribing              // subscriptions, renewals and cancellations
	Background               // descriptions and trend logs
	Commanding
)

// The shares of the classes while all have requests waiting. lateWeights apply while a poll has waited
// for pollLate. No class is ever starved.
var (
	usualWeights = [Commanding]int{Prompt: 4, Polling: 8, Subscribing: 4, Background: 8}
	lateWeights  = [Commanding]int{Prompt: 3, Polling: 16, Subscribing: 2, Background: 1}
)

const (
	pollLate     = 19 * time.Second // includes the poll's head start; values are stale after 30 s
	expiresSoon  = 8 * time.Second
	maxHeadStart = 10 * time.Second
)

// burstSize is how many requests of a job keep the place that the first had in the queue. Polls
// that took turns request by request would each last a whole round, and publish old values.
const burstSize = 16

// job is a series of requests, one after the other.
type job struct {
	class     Class
	requests  int
	headStart time.Duration
	ticket    ticket
}

type jobKey struct{}

// As returns a context whose requests are one job of a class.
func As(ctx context.Context, class Class) context.Context {
	return context.WithValue(ctx, jobKey{}, &job{class: class})
}

// AsPoll is As for a poll. It queues as if it had waited since the last one ended, so that the
// oldest values are read first.
func AsPoll(ctx context.Context, last time.Time) context.Context {
	return context.WithValue(ctx, jobKey{}, &job{class: Polling, headStart: min(time.Since(last), maxHeadStart)})
}

// ClassOf returns the class of a context's requests.
func ClassOf(ctx context.Context) Class { return jobOf(ctx).class }

func jobOf(ctx context.Context) *job {
	if command.From(ctx) != nil {
		return &job{class: Commanding}
	}
	if j, ok := ctx.Value(jobKey{}).(*job); ok {
		return j
	}
	return &job{class: Prompt}
}

// ticket is a place in a queue.
type ticket struct {
	since  time.Time
	number uint64
}

func (t ticket) before(other ticket) bool {
	return cmp.Or(t.since.Compare(other.since), cmp.Compare(t.number, other.number)) < 0
}

// nextTicket returns the ticket of the job's next request, given the one at the end of the queue.
func (j *job) nextTicket(last ticket) ticket {
	if j.requests%burstSize == 0 {
		j.ticket = ticket{last.since.Add(-j.headStart), last.number}
		j.headStart = 0
	}
	j.requests++
	return j.ticket
}
