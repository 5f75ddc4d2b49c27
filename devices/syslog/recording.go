package syslog

import (
	"context"
	"net/netip"
	"time"

	"banyan/aside"
	"banyan/devices"
	"banyan/model"
)

// Events are recorded as soon as there are any, with all that came while the ones before were written, up to these.
const (
	maxEvents = 2000
	maxBytes  = 1 << 20
)

// manyEvents take about a millisecond to make.
const manyEvents = 500

// Pauses before events that could not be kept are tried again.
const (
	firstPause = 50 * time.Millisecond
	lastPause  = 5 * time.Second
)

// recording makes events of messages and has them kept, in the order in which they came from each sender. Events that cannot be kept are tried again until they
// are: who sends over TCP waits, and datagrams wait in the backlog and then in the kernel.
type recording struct {
	parser  Parser
	counts  *counts
	publish devices.Publisher
	report  func(devices.Publisher) // publishes the counters

	worker   aside.Worker
	events   []model.Event
	scratch  scratch // of events
	bytes    int
	waiting  []func() // whose messages are among events
	reported time.Time
	now      time.Time // of the events that are being collected

	from    netip.Addr // the last sender
	address string     // its text
}

// run records until ended is closed, which is when nobody delivers any more, and nothing is left. Once ctx has ended, what cannot be kept at once is lost.
func (r *recording) run(ctx context.Context, datagrams *backlog, streams <-chan delivery, ended <-chan struct{}) {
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
			r.take(ctx, d)
		}
	}
}

func (r *recording) take(ctx context.Context, d delivery) {
	r.now = time.Now()
	r.counts.received.Add(int64(len(d.messages)))
	if ctx.Err() != nil { // and there is no time for what comes to nothing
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

func (r *recording) event(m *message) model.Event {
	if m.split != nil && m.split.first != nil {
		return r.parser.goOn(m.split.first, m.text)
	}
	if m.from != r.from {
		r.from, r.address = m.from, m.from.String()
	}
	e, understood := r.parser.parse(m.text, r.address, r.now, &r.scratch)
	if !understood {
		r.counts.unparsed.Add(1)
	}
	if m.split != nil {
		r.counts.split.Add(1)
		first := e.Clone() // its other pieces may come after these events are kept
		m.split.first = &first
	}
	return e
}

// flush has the events kept and answers those who wait for it.
func (r *recording) flush(ctx context.Context) {
	r.worker.Busy(len(r.events) >= manyEvents)
	r.keep(ctx, r.events)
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

func (r *recording) keep(ctx context.Context, events []model.Event) {
	for pause := firstPause; len(events) > 0; pause = min(2*pause, lastPause) {
		err := r.publish.Record(ctx, events, nil)
		r.counts.refusal.Store(&err)
		switch {
		case err == nil:
			r.counts.kept.Add(int64(len(events)))
			return
		case ctx.Err() != nil, model.KindOf(err) == model.KindInvalid && len(events) == 1:
			r.counts.lost.Add(int64(len(events)))
			return
		case model.KindOf(err) == model.KindInvalid: // one of them, and the others shall not be lost with it
			half := len(events) / 2
			r.keep(ctx, events[:half])
			events, pause = events[half:], firstPause/2
			continue
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
		}
	}
}
