package snmptrap

import (
	"context"
	"sync"
	"time"

	"banyan/devices"
	"banyan/internal/backoff"
	"banyan/model"
)

const (
	shutdownTimeout = 150 * time.Millisecond // time to store queued datagrams when stopping
	retryAfter      = time.Second            // delay after events could not be stored
	countEvery      = time.Second
	maxUndecoded    = 100 // events for undecodable datagrams per batch; the last one counts the rest
)

// Stream stores incoming traps until ctx ends. It uses three goroutines: one only reads the socket,
// so that the kernel drops little; one decodes and stores; one watches the MIB folder.
func (d *device) Stream(ctx context.Context, publish devices.Publisher) error {
	s, err := d.open(ctx)
	if err != nil {
		return err
	}
	defer d.closeSocket(s)
	if ctx.Err() != nil {
		return nil
	}
	ctx, cancel := context.WithCancel(ctx)
	var others sync.WaitGroup
	defer others.Wait()
	defer cancel()
	defer context.AfterFunc(ctx, s.interrupt)()

	var readErr error
	ended := make(chan struct{})
	others.Go(func() { readErr = d.read(ctx, s); close(ended) })
	publish.Publish(nil) // tells the node that it listens
	d.reloadMIBs(ctx)    // load the MIBs first, so that the first event has names
	others.Go(func() { d.watch(ctx) })

	storeCtx, end := withGracePeriod(ctx, shutdownTimeout)
	defer end()
	d.process(storeCtx, ended, publish, s)
	<-ended
	return readErr
}

// withGracePeriod returns a context that ends a given time after ctx.
func withGracePeriod(ctx context.Context, by time.Duration) (context.Context, context.CancelFunc) {
	longer, end := context.WithCancel(context.WithoutCancel(ctx))
	unwatch := context.AfterFunc(ctx, func() { time.AfterFunc(by, end) })
	return longer, func() { unwatch(); end() }
}

// read moves datagrams from the socket into the inbox until ctx ends, or the socket breaks.
func (d *device) read(ctx context.Context, s *socket) error {
	var received []datagram
	for {
		var dropped int64
		var err error
		received, dropped, err = s.read(received[:0])
		d.lostByKernel.Add(dropped)
		if lost := int64(d.inbox.put(received)); lost > 0 {
			d.received.Add(lost)
			d.lost.Add(lost)
		}
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return model.Errorf(model.KindUnavailable, "the socket cannot be read: %w", err)
		}
	}
}

// watch reloads the MIB folder when it changes.
func (d *device) watch(ctx context.Context) {
	ticker := time.NewTicker(reloadEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			d.reloadMIBs(ctx)
		case <-ctx.Done():
			return
		}
	}
}

func (d *device) reloadMIBs(ctx context.Context) {
	if l := d.folder.reload(ctx); l != nil {
		d.library.Store(l)
	}
}

// process converts queued datagrams to events and stores them, until reading has ended and the inbox
// is empty, or ctx ends.
func (d *device) process(ctx context.Context, ended <-chan struct{}, publish devices.Publisher, s *socket) {
	var known *library
	var counted time.Time
	for readingEnded := false; ctx.Err() == nil; {
		if l := d.library.Load(); l != known {
			known, d.receiver.names = l, newNames(l.objects)
		}
		if received := d.inbox.take(); len(received) > 0 {
			d.processBatch(ctx, publish, s, received)
			if now := time.Now(); now.Sub(counted) >= countEvery {
				counted = now
				d.publishCounters(publish, s)
			}
			continue
		}
		if readingEnded {
			return
		}
		select {
		case <-d.inbox.wake:
		case <-ended:
			readingEnded = true
		}
	}
}

// answer is the response to an inform, sent once its event is stored.
type answer struct {
	to      *datagram
	message []byte
}

func (d *device) processBatch(ctx context.Context, publish devices.Publisher, s *socket, received []datagram) {
	events, answers := d.decode(s, received)
	if r := d.receiver; r.undecodable != "" {
		devices.ReportUndecodable(publish, r.undecodable)
		r.undecodable = ""
	}
	devices.Prompt(publish, changedAgents(events))
	if len(events) > 0 && !d.record(ctx, publish, events) {
		return
	}
	for _, a := range answers {
		_ = s.answer(a.to, a.message) // the sender retries if it is lost
	}
}

// decode converts datagrams to events, and returns the responses to send once they are stored. It
// answers engine discovery and refused messages at once.
func (d *device) decode(s *socket, received []datagram) (events []model.Event, answers []answer) {
	events = make([]model.Event, 0, len(received))
	undecoded, last := 0, 0 // number of undecodable datagrams, and the index of the last one
	for i := range received {
		from := &received[i]
		t := d.receiver.handle(from)
		if t.outcome != outcomeDiscovery {
			d.received.Add(1)
		}
		switch t.outcome {
		case outcomeDiscovery, outcomeRefused:
			if t.outcome == outcomeRefused {
				d.refused.Add(1)
				text := from.sender.Addr().Unmap().String() + ": " + t.refusal
				d.refusal.Store(&text)
			}
			if t.answer != nil {
				_ = s.answer(from, t.answer)
			}
			continue
		case outcomeRepeated:
			d.repeated.Add(1)
		case outcomeUndecoded:
			d.unparsed.Add(1)
			undecoded++
			if undecoded > maxUndecoded {
				events[last].Count = max(events[last].Count, 1) + 1
				break
			}
			last = len(events)
			events = append(events, t.event)
		default:
			events = append(events, t.event)
		}
		if t.answer != nil {
			answers = append(answers, answer{from, t.answer})
		}
	}
	return events, answers
}

// record stores events, and retries for as long as it takes; new datagrams queue in the inbox
// meanwhile. It returns false if the events are lost.
func (d *device) record(ctx context.Context, publish devices.Publisher, events []model.Event) bool {
	for {
		err := publish.Record(ctx, events, nil)
		if err == nil {
			d.storeErr.Store(nil)
			d.stored.Add(countOf(events))
			return true
		}
		if ctx.Err() != nil || model.KindOf(err) == model.KindInvalid {
			d.lost.Add(countOf(events))
			d.receiver.duplicates.forget() // a resent inform must not count as a duplicate
			return false
		}
		d.storeErr.Store(&err)
		backoff.Sleep(ctx, retryAfter)
	}
}

// countOf returns the number of datagrams that the events represent.
func countOf(events []model.Event) (n int64) {
	for i := range events {
		n += int64(max(events[i].Count, 1))
	}
	return n
}
