package syslog

import (
	"context"
	"net/netip"
	"time"

	"banyan/devices"
	"banyan/internal/backoff"
	"banyan/internal/sys/affinity"
	"banyan/model"
)

// Limits of one batch. Events are recorded without delay; a batch has what arrived while the
// previous one was written.
const (
	maxEvents = 2000
	maxBytes  = 1 << 20
)

// manyEvents is the batch size that takes about a millisecond to build.
const manyEvents = 500

// storeBackoff spaces the attempts to store events.
var storeBackoff = backoff.Policy{First: 50 * time.Millisecond, Max: 5 * time.Second}

// recorder converts messages to events and stores them, in the order in which each sender sent
// them. It retries until storing succeeds. Meanwhile TCP senders are blocked, and datagrams queue
// in the backlog and then in the kernel.
type recorder struct {
	parser  Parser
	counts  *counts
	publish devices.Publisher
	report  func(devices.Publisher) // publishes the counters

	worker   affinity.Worker
	events   []model.Event
	scratch  scratch // memory for events
	bytes    int
	waiting  []func() // done functions of the deliveries in events
	reported time.Time
	now      time.Time // arrival time of the current delivery

	from    netip.Addr // the last sender
	address string     // the last sender's address as text
}

// run records until ended is closed, which means that all inputs have stopped, and nothing is left.
// Once ctx has ended, events that cannot be stored at once are lost.
func (r *recorder) run(ctx context.Context, datagrams *backlog, streams <-chan delivery, ended <-chan struct{}) {
	defer r.worker.Done()
	for {
		var d delivery
		select {
		case d = <-streams:
		case <-datagrams.ready:
			d = datagrams.take()
		default:
			if len(r.waiting) > 0 {
				r.flush(ctx)
				continue
			}
			select {
			case d = <-streams:
			case <-datagrams.ready:
				d = datagrams.take()
			case <-ended:
				if d = datagrams.take(); d.done == nil {
					return
				}
			}
		}
		if d.done != nil {
			r.add(ctx, d)
		}
	}
}

// add converts the messages of a delivery to events, and adds them to the batch.
func (r *recorder) add(ctx context.Context, d delivery) {
	r.now = time.Now()
	r.counts.received.Add(int64(len(d.messages)))
	if ctx.Err() != nil { // they cannot be stored any more, so skip parsing them
		r.counts.lost.Add(int64(len(d.messages)))
		d.done()
		return
	}
	for i := range d.messages {
		if len(r.events) >= maxEvents || r.bytes >= maxBytes {
			r.flush(ctx)
		}
		r.events = append(r.events, r.event(&d.messages[i]))
		r.bytes += r.events[len(r.events)-1].Size()
	}
	r.waiting = append(r.waiting, d.done)
}

func (r *recorder) event(m *message) model.Event {
	if m.from != r.from {
		r.from, r.address = m.from, m.from.String()
	}
	if m.split != nil && m.split.first != nil {
		return r.parser.continuation(m.split.first, m.text, r.address)
	}
	e, understood := r.parser.parse(m.text, r.address, r.now, &r.scratch)
	if !understood {
		r.counts.unparsed.Add(1)
	}
	if m.split != nil {
		r.counts.split.Add(1)
		first := e.Clone() // later pieces may arrive after this batch is stored
		m.split.first = &first
	}
	return e
}

// flush stores the batch and completes its deliveries.
func (r *recorder) flush(ctx context.Context) {
	r.worker.Busy(len(r.events) >= manyEvents)
	r.store(ctx, r.events)
	r.scratch.reset()
	clear(r.events)
	r.events, r.bytes = r.events[:0], 0
	for _, done := range r.waiting {
		done()
	}
	clear(r.waiting)
	r.waiting = r.waiting[:0]
	if time.Since(r.reported) >= time.Second {
		r.reported = time.Now()
		r.report(r.publish)
	}
}

// store records events, and retries until that succeeds or ctx ends.
func (r *recorder) store(ctx context.Context, events []model.Event) {
	for failures := 1; len(events) > 0; failures++ {
		err := r.publish.Record(ctx, events, nil)
		r.counts.storeErr.Store(&err)
		switch {
		case err == nil:
			r.counts.stored.Add(int64(len(events)))
			return
		case ctx.Err() != nil, model.KindOf(err) == model.KindInvalid && len(events) == 1:
			r.counts.lost.Add(int64(len(events)))
			return
		case model.KindOf(err) == model.KindInvalid: // split the batch, so that only the invalid event is lost
			half := len(events) / 2
			r.store(ctx, events[:half])
			events, failures = events[half:], 0
			continue
		}
		storeBackoff.Wait(ctx, failures)
	}
}
