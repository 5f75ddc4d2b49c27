package bacnet

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"banyan/devices"
	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
)

const (
	describeEvery = time.Hour
	// removeAfter keeps the contexts of a controller that lists nothing while it loads a program.
	removeAfter = 10 * time.Minute
	// pauseFactor is the pause after describing, as a multiple of its duration. Some devices change
	// their database revision all the time.
	pauseFactor = 4
)

// catalog holds the objects of a device.
type catalog struct {
	objects map[wire.Object]*object
	order   []*object // by identifier; replaced, never modified

	listing     *listing // nil until the object list has been read
	listDue     time.Time
	pausedUntil time.Time // the catalog job does nothing before this time
}

// listing is a device's object list. It is not modified.
type listing struct {
	ids     []wire.Object // sorted
	partial error         // why the list is incomplete, or nil
	leftOut []wire.Object // objects of unsupported types

	doorMembers []wire.Object
	locks       []lockID // the door members that can be commanded, of any device
	otherLocks  string   // door members that are objects of other devices; see lockName
	doorsUnread bool     // the door members could not be read, so any binary output may be a lock
}

func (l *listing) ofType(t wire.Type) []wire.Object {
	if l == nil {
		return nil
	}
	from, _ := slices.BinarySearch(l.ids, t.Instance(0))
	to, _ := slices.BinarySearch(l.ids, t.Instance(wire.AnyInstance))
	return l.ids[from:to]
}

// internalTypes are the object types that the driver uses without giving them contexts.
var internalTypes = []wire.Type{wire.Device, wire.NotificationClass, wire.TrendLog, wire.EventEnrollment}

// restoreChildren creates objects for the contexts of an earlier run, so that they keep their labels
// and units until they are described.
func (d *device) restoreChildren(children []devices.StoredChild) {
	for _, child := range children {
		if id, ok := wire.ObjectNamed(child.Segment); ok && d.shows(id) {
			d.objects[id] = &object{id: id, label: child.Label, layout: newLayout(child.Schema)}
		}
	}
}

func (d *device) addObject(id wire.Object) {
	d.objects[id] = &object{id: id, label: id.String(), layout: d.driver.layoutOf(shape{typ: id.Type()})}
}

// invalidateCatalog causes the object list and all descriptions to be read again. The caller holds mu.
func (d *device) invalidateCatalog() {
	d.listDue = time.Time{}
	for _, o := range d.objects {
		o.describeDue = time.Time{}
	}
	d.wake(jobCatalog)
}

// maintainCatalog continues where the first poll has stopped, so that describing never delays values.
func (d *device) maintainCatalog(ctx context.Context, out publisher) time.Duration {
	var s *session
	var rest time.Duration
	d.locked(func() {
		if d.listing != nil {
			s, rest = d.session, time.Until(d.pausedUntil)
		}
	})
	switch {
	case s == nil:
		return idle
	case rest > 0:
		return rest
	}

	began := time.Now()
	d.warn("describing objects", d.updateCatalog(ctx, out, s, idle))
	d.locked(func() { d.pausedUntil = time.Now().Add(min(pauseFactor*time.Since(began), removeAfter)) })
	d.stayRegistered(ctx, s)
	return time.Minute
}

// updateCatalog reads the object list and the descriptions that are due. It stops after the first chunk
// that ends beyond the time limit.
func (d *device) updateCatalog(ctx context.Context, out publisher, s *session, limit time.Duration) error {
	if err := d.cataloguing.Take(ctx); err != nil {
		return err
	}
	defer d.cataloguing.Free()

	began, listDue := time.Now(), false
	d.locked(func() { listDue = d.listing == nil || !began.Before(d.listDue) })
	if listDue {
		if err := d.refreshListing(ctx, out, s); err != nil {
			d.locked(func() { d.listDue = time.Time{} })
			return err
		}
	}

	for chunk := range slices.Chunk(d.undescribed(), s.describeAtOnce()) {
		if err := d.describeAll(ctx, out, s, chunk); err != nil || time.Since(began) > limit {
			return err
		}
	}
	return nil
}

// chunkSize is how many objects are read before they are published.
func (s *session) chunkSize() int {
	if s.Multiple {
		return 10 + s.APDU()/10
	}
	return 1
}

func (d *device) refreshListing(ctx context.Context, out publisher, s *session) error {
	d.locked(func() { d.listDue = time.Now().Add(describeEvery) })
	s.valueReader.Reset()
	l, err := s.readListing(ctx)
	if err != nil {
		return err
	}
	d.warn("the object list is incomplete", l.partial)

	p, err := s.readDevice(ctx, nameplateProperties...)
	if err != nil {
		return err
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	if p[wire.ObjectName].Err == nil {
		d.setNameplate(nameplateOf(p, d.encoding))
	}
	return d.applyListing(out, l)
}

func (s *session) readListing(ctx context.Context) (*listing, error) {
	array, err := s.textReader.Array(ctx, client.Ref{Object: s.Device, Property: wire.ObjectList})
	if err != nil {
		return nil, err
	}
	if array.Err != nil && len(array.Value) == 0 {
		return nil, fmt.Errorf("the object list cannot be read: %v", array.Err) //nolint:errorlint // the device is not gone
	}

	l := &listing{partial: array.Err}
	for _, e := range array.Value {
		if id, ok := e.Object(); !ok {
			l.partial = errWrongType
		} else if id.Instance() != wire.AnyInstance {
			l.ids = append(l.ids, id)
		}
	}
	slices.Sort(l.ids)
	l.ids = slices.Compact(l.ids)

	for _, id := range l.ids {
		if objectTypes[id.Type()] == nil && !slices.Contains(internalTypes, id.Type()) {
			l.leftOut = append(l.leftOut, id)
		}
	}
	return l, s.findDoorMembers(ctx, l)
}

// applyListing adds the objects that a listing has, and marks the others as missing or, after
// removeAfter, removes them. The caller holds mu.
func (d *device) applyListing(out publisher, l *listing) (err error) {
	d.listing = l
	d.driver.members.Store(d, l.locks)
	d.driver.known.add(l.locks)
	d.wake(jobEvents)
	if !l.doorsUnread || l.otherLocks != "" {
		d.state.Locks = l.otherLocks
		d.driver.locks.Store(d, l.otherLocks)
	}

	for _, id := range l.ids {
		if d.objects[id] == nil && d.shows(id) {
			d.addObject(id)
		}
	}

	now := time.Now()
	var segments []string
	for id, o := range d.objects {
		switch _, listed := slices.BinarySearch(l.ids, id); {
		case listed || l.partial != nil:
			o.missingSince = time.Time{}
		case o.missingSince.IsZero():
			*o = object{id: id, label: o.label, layout: o.layout, missingSince: now}
			o.valueProblem = problem{qualityUnsupported, "the device no longer lists it"}
			err = cmp.Or(err, d.publishObject(out, o))
		case now.Sub(o.missingSince) >= removeAfter:
			delete(d.objects, id)
			continue
		}

		segments = append(segments, id.String())
		unsettled := !o.missingSince.IsZero() || l.partial != nil || l.doorsUnread
		if soon := now.Add(time.Minute); unsettled && soon.Before(d.listDue) {
			d.listDue = soon
		}
	}

	d.order = slices.SortedFunc(maps.Values(d.objects), func(a, b *object) int { return cmp.Compare(a.id, b.id) })
	out.Keep(segments)
	return err
}
