package bacnet

import (
	"cmp"
	"context"
	"slices"
	"time"

	"banyan/devices/bacnet/internal/client"
	"banyan/internal/backoff"
	"banyan/internal/bacnet/wire"
)

// maxCreating is how many devices create contexts at once. Hundreds would make all other commits of the
// node wait.
const maxCreating = 4

// retryBackoff spaces the requests for an object that fails.
var retryBackoff = backoff.Policy{First: 5 * time.Second, Max: 5 * time.Minute}

// inconclusiveBackoff spaces the descriptions of an object that works, but leaves some property
// unanswered.
var inconclusiveBackoff = backoff.Policy{First: time.Minute, Max: describeEvery}

// undescribed returns the objects whose description is due, the new ones first.
func (d *device) undescribed() []*object {
	d.mu.Lock()
	defer d.mu.Unlock()
	var pending, others []*object
	now := time.Now()
	for _, o := range d.order {
		switch {
		case o.isPending():
			pending = append(pending, o)
		case o.missingSince.IsZero() && !now.Before(o.describeDue):
			others = append(others, o)
		}
	}
	return append(pending, others...)
}

// publishPending gives the pending objects contexts, so that users see what is still to come. The
// caller holds mu.
func (d *device) publishPending(out publisher) {
	pending := slices.DeleteFunc(slices.Clone(d.order), func(o *object) bool { return !o.isPending() || o.label != o.id.String() })
	for _, o := range pending {
		_, _ = out.forObject(o) // describing reports an error
	}
	for _, o := range pending {
		_ = d.publishObject(out, o)
	}
}

// describeAtOnce is how many objects are described before they are published. Behind a router
// they are few, or their values could be stale by then.
func (s *session) describeAtOnce() int {
	if s.Network != 0 && s.Multiple {
		return 1 + s.APDU()/64
	}
	return s.chunkSize()
}

// describeAll describes objects, gives them contexts, and publishes their values.
func (d *device) describeAll(ctx context.Context, out publisher, s *session, objects []*object) error {
	reads := make([]objectRead, len(objects))
	for i, o := range objects {
		reads[i] = objectRead{object: o, list: describeProperties(o.id.Type())}
	}
	class := client.ClassOf(ctx)
	d.locked(func() {
		if !s.Multiple && objects[0].isPending() { // such polls may always be late
			class = client.Polling
		}
	})
	ctx = client.As(ctx, class) // a job of its own, whose requests stay together
	if err := fetch(ctx, &s.textReader, reads); err != nil {
		return err
	}

	dr := d.driver
	dr.once.Do(func() { dr.creating = make(client.Lock, maxCreating) })
	if err := dr.creating.Take(ctx); err != nil {
		return err
	}
	defer dr.creating.Free()

	d.mu.Lock()
	defer d.mu.Unlock()
	if d.session != s {
		return errSessionEnded
	}
	for _, r := range reads { // all before any is published, so that one commit creates them
		if err := d.applyDescription(out, r); err != nil {
			return err
		}
	}
	d.wake(jobSubscriptions)
	return d.applyAll(out, reads)
}

// applyDescription describes an object from a read, and gives its context the matching label and schema.
// If the object cannot be described, both stay as they are, and a retry is scheduled.
func (d *device) applyDescription(out publisher, r objectRead) error {
	o := r.object
	desc, err := describe(o.id, byProperty(client.Refs(o.id, r.list...), r.results), d.encoding)
	if err != nil {
		o.failures++
		o.describeDue = time.Now().Add(retryBackoff.Exact(o.failures))
		o.valueProblem = problemOf(err)
		_, err = out.forObject(o)
		return err
	}

	label := cmp.Or(desc.name, o.label)
	layout := d.driver.layoutOf(desc.shape)
	if _, err := out.Child(o.id.String(), label, layout.schema); err != nil {
		return err
	}
	d.noteChanges(o, desc)
	continues := o.desc != nil && o.desc.shape == desc.shape && slices.Equal(o.desc.reads, desc.reads)
	if !continues || o.redefined {
		o.reading = reading{}
	}
	o.desc = desc
	o.label = label
	o.layout = layout

	// A property that got no answer is taken as absent, but the packet may only have been lost.
	pause := describeEvery
	if slices.ContainsFunc(r.results, isInconclusive) {
		o.inconclusive++
		pause = inconclusiveBackoff.Exact(o.inconclusive)
	} else {
		o.inconclusive = 0
	}
	o.describeDue = time.Now().Add(pause)
	return nil
}

func isInconclusive(r client.Result) bool {
	return client.IsBusy(r.Err) || client.IsAny(r.Err, client.ErrSilent, wire.ErrConfiguring)
}
