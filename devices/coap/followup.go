package coap

import (
	"context"
	"errors"
	"sync"
	"time"

	"banyan/devices"
	"banyan/model"
)

// followUp is a request that a notification makes necessary: reading its other blocks, or renewing
// the observation. The notification's handler cannot send it, because the handler would block the
// responses to a poll that holds connLock.
type followUp struct {
	due         time.Time
	observation *observation
	first       *answer // the block to complete; nil to read the resource and register again
}

// followUps holds the latest follow-up of each resource.
type followUps struct {
	wake chan struct{} // capacity 1

	mu      sync.Mutex // guards pending
	pending map[string]*followUp
}

func newFollowUps() *followUps {
	return &followUps{wake: make(chan struct{}, 1), pending: map[string]*followUp{}}
}

// set replaces the follow-up of a resource; nil cancels it.
func (q *followUps) set(resource string, f *followUp) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.pending[resource] = f
	select {
	case q.wake <- struct{}{}:
	default:
	}
}

// finish replaces done with next, unless a newer notification has already replaced done. It returns
// the follow-up that was pending.
func (q *followUps) finish(resource string, done, next *followUp) *followUp {
	q.mu.Lock()
	defer q.mu.Unlock()
	pending := q.pending[resource]
	if pending == done {
		q.pending[resource] = next
	}
	return pending
}

// earliest returns the follow-up that is due first, or nil.
func (q *followUps) earliest() (resource string, first *followUp) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for name, f := range q.pending {
		if f != nil && (first == nil || f.due.Before(first.due)) {
			resource, first = name, f
		}
	}
	return resource, first
}

// Stream makes its publisher available to the notification handlers, and runs follow-ups until ctx
// ends. It is Poll that registers the observations.
func (d *device) Stream(ctx context.Context, publish devices.Publisher) error {
	d.stream.Store(&publish)
	defer d.stream.Store(nil)

	for ctx.Err() == nil {
		var due <-chan time.Time
		resource, f := d.followUps.earliest()
		if f != nil {
			due = time.After(time.Until(f.due))
		}

		select {
		case <-due:
			d.runAndAck(ctx, publish, resource, f)
		case <-d.followUps.wake:
		case <-ctx.Done():
		}
	}
	return nil
}

// runAndAck runs a follow-up, and acknowledges its notification once the values are stored or
// reported as lost.
func (d *device) runAndAck(ctx context.Context, publish devices.Publisher, resource string, f *followUp) {
	if !f.observation.acks.holds(resource) {
		d.runFollowUp(ctx, publish, resource, f, nil)
		return
	}

	var delivery devices.Delivery
	done := d.runFollowUp(ctx, publish, resource, f, &delivery)
	d.report(resource, delivery.Wait(ctx))
	if done && ctx.Err() == nil {
		f.observation.acks.release(resource, f.due)
	}
}

// runFollowUp runs a follow-up. It returns false if a newer one supersedes it, or if it is stopped.
// Unlike a poll, it keeps the connection after a failure, so that the other observations survive.
func (d *device) runFollowUp(running context.Context, publish devices.Publisher, resource string, f *followUp, delivery *devices.Delivery) bool {
	select {
	case d.connLock <- struct{}{}:
		defer func() { <-d.connLock }()
	case <-running.Done():
		return false
	}
	ctx, cancel := context.WithTimeout(running, d.timeout)
	defer cancel()

	asked := time.Now()
	a, err := d.fetch(ctx, resource, f.first)
	next := d.expiryOf(f.observation, a)
	if err != nil && delivery != nil {
		next = f // retry, since the device may not answer until it has the acknowledgement
	}

	pending := d.followUps.finish(resource, f, next)
	superseded := pending != f
	switch {
	case running.Err() != nil:
		return false
	case superseded && (pending == nil || pending.first == nil): // a newer state has been published
		return false
	case err != nil:
		d.view.Mark(publish, resource, model.QualityNoReply)
		d.report(resource, devices.NetworkError("asking "+d.target.endpoint.String(), err))
	case superseded && a.etag == "" && a.isPartial(): // the blocks may mix two versions of the resource
		d.view.Mark(publish, resource, model.QualityStale)
		return false
	case f.first != nil:
		f.observation.lastPayload.Store(string(a.body))
		d.report(resource, d.publishAnswer(publish, resource, a, f.due, delivery))
	default:
		d.report(resource, d.publishAnswer(publish, resource, a, asked, delivery))
		if a.problem == nil {
			d.register(ctx, resource)
		}
	}
	return true
}

// fetch reads a resource. first is its first block if that is known. The caller holds connLock.
func (d *device) fetch(ctx context.Context, resource string, first *answer) (answer, error) {
	if err := d.connect(ctx); err != nil {
		return answer{}, err
	}
	if first != nil {
		if a, err := d.getRest(ctx, resource, *first); err != nil || !errors.Is(a.problem, errChanged) {
			return a, err
		}
	}
	return d.get(ctx, resource)
}

// expiryOf returns the renewal that is due if no notification follows an answer within its Max-Age
// (RFC 7641, 3.3.1), or nil. The default of 60 s is not applied: it would wake devices on batteries.
func (d *device) expiryOf(o *observation, a answer) *followUp {
	if a.maxAge == 0 {
		return nil
	}
	return &followUp{due: time.Now().Add(a.maxAge + d.grace), observation: o}
}

// report stores a problem, which the next poll publishes.
func (d *device) report(resource string, err error) {
	if err != nil {
		d.unstored.Store(resource + ": " + err.Error())
	}
}
