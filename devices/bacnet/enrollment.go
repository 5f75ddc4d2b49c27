package bacnet

import (
	"cmp"
	"context"
	"time"

	"banyan/devices"
	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
)

// enrollment records which object an event enrollment watches. A rule that hides that object also
// hides the enrollment's alarms and events.
type enrollment struct {
	watched string // the segment of the object; empty if the device has not told it
	read    time.Time
}

// readEnrollments asks the event enrollments what they watch, if that is due.
func (d *device) readEnrollments(ctx context.Context, s *session) error {
	began, current := time.Now(), map[wire.Object]enrollment{}
	var refs []client.Ref
	d.locked(func() {
		for _, id := range d.listing.ofType(wire.EventEnrollment) {
			if current[id] = d.alarms.enrollments[id]; began.Sub(current[id].read) > describeEvery {
				refs = append(refs, client.Ref{Object: id, Property: wire.ObjectPropertyReference})
			}
		}
	})

	results, err := s.textReader.All(ctx, refs)
	for i, r := range results {
		id := refs[i].Object
		current[id] = enrollment{cmp.Or(s.watchedIn(id, r.Value), current[id].watched), began}
	}
	d.locked(func() { d.alarms.enrollments = current })
	return err
}

// watchedIn returns the path segment of the object in an enrollment's reference. If that object is in
// another device, it returns the enrollment's own segment.
func (s *session) watchedIn(id wire.Object, reference wire.List) string {
	watched, given := reference.Field(0).Object()
	if !given {
		return ""
	}
	if owner, named := reference.Field(3).Object(); named && !s.isOwn(owner) {
		return id.String()
	}
	return watched.String()
}

// watchedBy returns the devices.Alarm.Watched of an object. The caller holds mu.
func (d *device) watchedBy(id wire.Object) string {
	if id.Type() != wire.EventEnrollment {
		return ""
	}
	return cmp.Or(d.alarms.enrollments[id].watched, devices.AnyChild)
}
