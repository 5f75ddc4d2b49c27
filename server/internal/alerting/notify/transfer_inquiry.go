package notify

import (
	"context"
	"slices"
	"sync"
	"time"
)

// askAgainAfter is the minimum time between two inquiries about one channel. The leader's own attempts,
// which back off, space them further.
const askAgainAfter = 10 * time.Second

// inquiry is one round of asking the voters about a channel.
type inquiry struct {
	began     time.Time
	done      chan struct{}
	successor string // set before done is closed; empty if no voter would do better
}

// step is what a leader does next about a silent channel.
type step int

const (
	stepWait step = iota
	stepAsk
	stepRetry
	stepTransfer
)

// next decides on a silent channel. The inquiry is its latest, or nil.
func (q *inquiry) next(s silence, now time.Time) step {
	if q == nil {
		return stepAsk
	}
	select {
	case <-q.done:
	default:
		return stepWait
	}

	failedSince := s.attempted.After(q.began)
	switch {
	// No member reaches the receiver, but it may come back for the others only.
	case q.successor == "" && failedSince && now.Sub(q.began).Abs() >= askAgainAfter:
		return stepAsk
	case q.successor == "":
		return stepWait

	// The receiver may just have come back for all members.
	case !failedSince:
		return stepRetry
	case s.cutOff:
		return stepTransfer
	}
	return stepWait
}

// findSuccessor asks all voters at once, and returns the first that gets an answer. If none does, it
// returns one that could not be asked, such as an older member, or else "".
func findSuccessor(ctx context.Context, voters []string, ask func(ctx context.Context, member string) (bool, error)) string {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	answered := make(chan string, len(voters))
	unasked := make([]bool, len(voters))
	var asking sync.WaitGroup
	for i, member := range voters {
		asking.Go(func() {
			reached, err := ask(ctx, member)
			unasked[i] = err != nil
			if reached {
				answered <- member
				cancel()
			}
		})
	}
	asking.Wait()

	if len(answered) > 0 {
		return <-answered
	}
	if at := slices.Index(unasked, true); at >= 0 {
		return voters[at]
	}
	return ""
}
