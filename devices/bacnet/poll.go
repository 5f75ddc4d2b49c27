package bacnet

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"banyan/devices"
	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
	"banyan/model"
)

const (
	// verifyEvery is the time within which all properties of each object are read, subscribed or not.
	verifyEvery = time.Minute
	// firstCatalog is how long the first poll describes objects before it leaves that to the stream.
	firstCatalog = 3 * time.Second
)

var errSessionEnded = model.Errorf(model.KindUnavailable, "the device has stopped answering")

// Poll checks that the device is there, and reads the objects that are due.
func (d *device) Poll(ctx context.Context, publish devices.Publisher) error {
	// The poll's timeout applies to each request, from the moment that it leaves its network's queue.
	pace := devices.PaceOf(ctx)
	if deadline, set := ctx.Deadline(); set && pace != nil {
		d.timeout.Store(int64(max(time.Until(deadline), time.Millisecond)))
	}
	interval := pace.Interval()
	pace.Pause() // before mu, whose holder may wait for the disk
	d.locked(func() { d.interval = interval })

	out := publisher{publish, scopePoll}
	s, err := d.connect(ctx, out)
	if err != nil {
		return err
	}

	err = d.poll(client.AsPoll(ctx, s.pollEnded), out, s, interval)
	s.pollEnded = time.Now()
	if err != nil && !errors.Is(err, context.Canceled) {
		d.locked(func() { d.session = nil })
	}
	return s.classify(err)
}

// Repeatable is true: a poll only reads.
func (*device) Repeatable() bool { return true }

func (d *device) poll(ctx context.Context, out publisher, s *session, interval time.Duration) error {
	began, pace := time.Now(), devices.PaceOf(ctx)
	now, err := s.readHeartbeat(ctx)
	if err != nil {
		return err
	}
	d.confirmTwin(out, s, began)

	var all, first bool
	d.locked(func() {
		all = d.noteHeartbeat(now) || !pace.Routine() || !s.polled
		first = d.listing == nil
		d.lastHeard = time.Now()
	})

	if first {
		err = d.updateCatalog(ctx, out, s, firstCatalog)
	} else {
		err = d.refresh(ctx, out, s, d.dueReads(s, all, interval))
	}
	if err != nil {
		return err
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	if first && !s.Multiple { // describing can take many minutes
		d.publishPending(out)
	}
	s.polled = true
	d.lastPoll = began
	d.publishStatus(out, s)
	d.wake(jobEvents, jobCatalog, jobAlarms, jobTrends)
	return nil
}

// objectRead is a read of some properties of an object, with its results.
type objectRead struct {
	object  *object
	list    []wire.Property
	results []client.Result
}

// dueReads chooses what a poll reads.
func (d *device) dueReads(s *session, all bool, interval time.Duration) []objectRead {
	d.mu.Lock()
	defer d.mu.Unlock()

	// Each poll verifies its share, so that lost subscriptions are soon noticed and the load is even.
	oldestFirst := slices.Clone(d.order)
	slices.SortStableFunc(oldestFirst, func(a, b *object) int { return a.lastFullRead.Compare(b.lastFullRead) })
	lean := s.Multiple && d.allowance(s).crowded
	share, outOfTurn := d.verifications(interval, lean)

	reads := make([]objectRead, 0, len(d.order))
	for _, o := range oldestFirst {
		if all {
			o.published = published{}
		}
		if !o.isReadable() || o.unresponsive {
			if all && !o.isPending() {
				reads = append(reads, objectRead{object: o}) // only to publish it again
			}
			continue
		}

		verify := true // not by age, which would add load where polls are late
		switch {
		case o.verified.IsZero() && outOfTurn > 0:
			outOfTurn--
		case share > 0:
			share--
		default:
			verify = false
		}

		switch {
		case all || verify:
			reads = append(reads, objectRead{object: o, list: o.desc.reads})
		case o.isCoveredByCOV() && (!lean || time.Since(o.confirmed) < verifyEvery):
		case s.Multiple && !lean:
			reads = append(reads, objectRead{object: o, list: o.desc.reads})
		default:
			reads = append(reads, objectRead{object: o, list: o.desc.reads[:o.desc.quickCount]})
		}
	}
	return reads
}

// verifications returns how many objects a poll reads in full: those whose turn it is, and those that
// are read early because they have changed. On a crowded network both are fewer, since values come first.
func (d *device) verifications(interval time.Duration, lean bool) (inTurn, outOfTurn int) {
	polls := max(int(verifyEvery/max(interval, time.Millisecond)), 1)
	if !lean {
		return 1 + len(d.order)/polls, len(d.order)
	}
	if slices.ContainsFunc(d.order, (*object).isPending) {
		return 1, 1
	}
	inTurn = 1 + len(d.order)/(2*polls)
	return inTurn, 1 + inTurn/4
}

// isCoveredByCOV reports whether notifications bring all that a poll would read of an object.
// On a busy network, a subscription may be in doubt or wait for its renewal for a long time.
func (o *object) isCoveredByCOV() bool {
	reliable := o.cov.isLive() && o.cov.missedAt.IsZero() && time.Until(o.cov.expires) > minAge
	return reliable && !o.stale && len(o.desc.extra) == 0
}

// refresh reads objects and publishes them.
func (d *device) refresh(ctx context.Context, out publisher, s *session, reads []objectRead) error {
	for chunk := range slices.Chunk(reads, s.chunkSize()) {
		err := fetch(ctx, &s.valueReader, chunk)
		if err != nil {
			return err
		}
		devices.PaceOf(ctx).Answered()
		devices.PaceOf(ctx).Pause()

		d.locked(func() {
			err = errSessionEnded
			if d.session == s {
				err = d.applyAll(out, chunk)
			}
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// fetch performs the reads, and fills in their results.
func fetch(ctx context.Context, reader *client.Reader, reads []objectRead) error {
	var refs []client.Ref
	for _, r := range reads {
		refs = append(refs, client.Refs(r.object.id, r.list...)...)
	}

	results, err := reader.All(ctx, refs)
	if err != nil {
		return err
	}
	for i, r := range reads {
		reads[i].results = results[:len(r.list)]
		results = results[len(r.list):]
	}
	return nil
}

// applyAll applies and publishes what was read. The caller holds mu.
func (d *device) applyAll(out publisher, reads []objectRead) (err error) {
	for _, r := range reads {
		o := r.object
		if d.objects[o.id] != o {
			continue // removed meanwhile
		}

		if o.isReadable() && len(r.list) > 0 {
			d.checkOvertaken(r)
			d.apply(r)
			d.checkSubscription(o)
			d.checkAnswered(r)
		}
		err = cmp.Or(err, d.publishObject(out, o))
	}
	d.announceExpiry()
	return err
}

// apply updates an object with properties that were read or notified.
func (d *device) apply(r objectRead) {
	o, before := r.object, r.object.reading
	o.update(r.list, r.results)
	d.noteFresh(o)
	d.noteAccess(o, &before)
	if o.redefined && !before.redefined {
		o.describeDue, d.pausedUntil = time.Time{}, time.Time{}
		d.wake(jobCatalog)
	}

	mayHaveOtherPriority := o.desc.commandable && !o.value.Equal(before.value)
	switch {
	case r.isFull() && r.results[0].Seq >= before.Seq:
		o.verified = time.Now()
		o.lastFullRead = o.verified
	case o.flags != before.flags, mayHaveOtherPriority, o.healthProblem != problem{}:
		o.verified = time.Time{} // the next poll reads the rest
	}
	if (o.flags^before.flags)&wire.FlagAlarm != 0 {
		d.wake(jobAlarms)
	}
}

func (r *objectRead) isFull() bool {
	return !slices.ContainsFunc(r.object.desc.reads, func(p wire.Property) bool { return !slices.Contains(r.list, p) })
}

// checkAnswered takes an object that has not answered out of the polls, whose other objects would wait
// for it each time. Describing it again brings it back.
func (d *device) checkAnswered(r objectRead) {
	o := r.object
	for i, property := range r.list {
		if errors.Is(r.results[i].Err, client.ErrSilent) && slices.Contains(o.desc.reads, property) {
			o.failures++
			o.describeDue = time.Now().Add(retryBackoff.Exact(o.failures))
			o.valueProblem = problemOf(client.ErrSilent)
			o.unresponsive = true
			return
		}
	}
	o.failures, o.unresponsive = 0, false
}
