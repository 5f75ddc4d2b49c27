package bacnet

import (
	"context"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"
	"time"

	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
	"banyan/model"
)

// access holds the details of the last event of an access point.
type access struct {
	tag        uint64 // counts the transactions
	credential string
	torn       bool // another event came while it was read

	noted [2]uint64 // the event and the tag from the last read that was not torn
	known bool
}

func credentialOf(reference wire.List) string {
	if id, ok := reference.Field(1).Object(); ok && id.Instance() != wire.AnyInstance {
		return id.String()
	}
	return ""
}

// noteAccess records an event for each change of a door or an access point. The caller holds mu.
func (d *device) noteAccess(o *object, before *reading) {
	for i, now := range o.door {
		if was := before.door[i]; now != was && now != "" && was != "" {
			severity := model.SeverityInfo
			if objectDoor+i == objectDoorAlarm && now != "normal" {
				severity = model.SeverityWarning
			}
			name := objectVariables[objectDoor+i].Name
			d.queueEvent(o.id, &eventDoor, severity, o.label+": "+now, model.String(name), model.String(was), model.String(now))
		}
	}

	a := &o.access
	if o.id.Type() != wire.AccessPoint || a.torn || o.valueProblem != (problem{}) {
		return
	}
	now := [2]uint64{o.value.Bits(), a.tag}
	if a.known && now != a.noted {
		d.noteTransaction(o.id, now[0], a.tag, a.credential)
	}
	a.noted, a.known = now, true
}

// noteTransaction records an access event once, though a poll, a COV notification and an event
// notification may all bring it. The caller holds mu.
func (d *device) noteTransaction(point wire.Object, event, tag uint64, credential string) {
	name := wire.AccessEvents.Of(event, "event")
	key := maphash.Comparable(seed, [3]uint64{uint64(point), event, tag})
	if name == "none" || tag != 0 && d.journal.seen.repeats(key, time.Hour) {
		return
	}

	severity := model.SeverityInfo
	switch {
	case name == "duress":
		severity = model.SeverityCritical
	case strings.HasPrefix(name, "denied"):
		severity = model.SeverityNotice
	}

	message := d.title(point, "") + ": " + name
	if credential != "" {
		message += ", " + credential
	}
	d.queueEvent(point, &eventAccess, severity, message, model.String(name), model.String(credential))
}

// findDoorMembers finds the objects through which a door could be opened without commanding it.
func (s *session) findDoorMembers(ctx context.Context, l *listing) error {
	var refs []client.Ref
	for _, door := range l.ofType(wire.AccessDoor) {
		refs = append(refs, client.Ref{Object: door, Property: wire.DoorMembers})
	}

	results, err := s.textReader.All(ctx, refs)
	for _, r := range results {
		l.doorsUnread = l.doorsUnread || r.Err != nil && !isMissingProperty(r.Err)
		owner := s.Device
		for _, e := range r.Value {
			id, _ := e.Object()
			if e.IsField(0) {
				owner = id
				continue
			}
			t := objectTypes[id.Type()]
			isCommandable := t != nil && t.role >= settable
			if s.isOwn(owner) {
				owner = s.Device
				l.doorMembers = append(l.doorMembers, id)
			} else if isCommandable {
				l.otherLocks += lockName(owner.Instance(), id)
			}
			if isCommandable {
				l.locks = append(l.locks, lockID{owner.Instance(), id})
			}
			owner = s.Device
		}
	}
	return err
}

// isOwn reports whether the device in a reference is this one.
func (s *session) isOwn(device wire.Object) bool {
	return device == s.Device || device.Instance() == wire.AnyInstance
}

func lockName(device uint32, id wire.Object) string { return fmt.Sprintf("(%d %d)", device, id) }

// isDoor reports whether commanding an object may open a door of any of the node's devices. The caller holds mu.
func (d *device) isDoor(id wire.Object) bool {
	if d.driver.known.has(lockID{d.instance, id}) {
		return true
	}

	name := lockName(d.instance, id)
	for _, locks := range d.driver.locks.Range {
		if strings.Contains(locks.(string), name) {
			return true
		}
	}

	mayBeLock := d.listing.doorsUnread && id.Type() == wire.BinaryOutput
	return id.Type() == wire.AccessDoor || mayBeLock || slices.Contains(d.listing.doorMembers, id)
}
