package failover

import (
	"context"
	"sync"
	"sync/atomic"

	"banyan/model"
	"banyan/store"
)

// Limits of a group commit and of the queue. A group is answered as a whole, so a larger one raises
// the latency of each commit.
const (
	maxGroupCommits  = 256
	maxGroupBytes    = 8 << 20
	maxQueuedCommits = 1024 // per class
)

// The states of a queued commit.
const (
	waiting int32 = iota
	taken
	withdrawn
)

// pending is a commit that has not been answered yet.
type pending struct {
	commit store.Commit
	raw    []byte // the encoded commit, in a cluster
	size   int
	state  atomic.Int32
	answer chan answer // of capacity 1
}

type answer struct {
	result store.Result
	err    error
}

// queue holds pending commits by class.
type queue struct {
	mu      sync.Mutex // guards waiting and closed
	waiting [store.ClassEvents + 1][]*pending
	closed  error

	slots [store.ClassEvents + 1]chan struct{} // semaphores with a token for each queued commit
	wake  chan struct{}
}

func newQueue() *queue {
	q := &queue{wake: make(chan struct{}, 1)}
	for class := range q.slots {
		q.slots[class] = make(chan struct{}, maxQueuedCommits)
	}
	return q
}

// add appends a commit to the queue of its class. It blocks while that queue is full.
func (q *queue) add(ctx context.Context, p *pending) error {
	select {
	case q.slots[p.commit.Class] <- struct{}{}:
	default:
		select {
		case q.slots[p.commit.Class] <- struct{}{}:
		case <-ctx.Done():
			return model.Errorf(model.KindOf(ctx.Err()), "waiting for the commits before this one: %w", ctx.Err())
		}
	}

	q.mu.Lock()
	closed := q.closed
	if closed == nil {
		q.waiting[p.commit.Class] = append(q.waiting[p.commit.Class], p)
	}
	q.mu.Unlock()
	if closed != nil {
		<-q.slots[p.commit.Class]
		return closed
	}
	select {
	case q.wake <- struct{}{}:
	default:
	}
	return nil
}

// take removes the next group, the urgent classes first. The lowest class gets at most a quarter of
// a group's capacity, so that a flood of events leaves room for users' commits. more reports that
// some commits remain queued.
func (q *queue) take() (group []*pending, more bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	bytes := 0
	for class := store.ClassPeople; class <= store.ClassEvents; class++ {
		limit, byteLimit := maxGroupCommits, maxGroupBytes
		if class == store.ClassEvents {
			limit = min(maxGroupCommits, len(group)+maxGroupCommits/4)
			byteLimit = min(maxGroupBytes, bytes+maxGroupBytes/4)
		}
		queued := q.waiting[class]
		n := 0
		hasCapacity := func() bool { return len(group) < limit && (bytes < byteLimit || len(group) == 0) }
		for ; n < len(queued) && hasCapacity(); n++ {
			<-q.slots[class]
			if queued[n].state.CompareAndSwap(waiting, taken) {
				group = append(group, queued[n])
				bytes += queued[n].size
			}
		}
		clear(queued[:n])
		q.waiting[class] = queued[n:]
		if n == len(queued) {
			q.waiting[class] = queued[:0]
		}
		more = more || n < len(queued)
	}
	return group, more
}

// close refuses all queued and future commits.
func (q *queue) close(reason error) {
	q.mu.Lock()
	q.closed = reason
	var refused []*pending
	for class, queued := range q.waiting {
		for _, p := range queued {
			<-q.slots[class]
			if p.state.CompareAndSwap(waiting, taken) {
				refused = append(refused, p)
			}
		}
		q.waiting[class] = nil
	}
	q.mu.Unlock()
	for _, p := range refused {
		p.answer <- answer{err: reason}
	}
}

// closedOr returns why the queue was closed, or else err. The store is closed after the queue, so a
// commit that was being prepared meanwhile fails for a reason that would mislead its caller.
func (q *queue) closedOr(err error) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed != nil {
		return q.closed
	}
	return err
}
