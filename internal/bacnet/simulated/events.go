package simulated

import (
	"maps"
	"slices"

	"banyan/internal/bacnet/wire"
)

// Event states.
const (
	Normal = iota
	Fault
	Offnormal
	AboveLimit
	BelowLimit
	LifeSafetyAlarm
)

// Kinds of transitions, as they index time stamps, priorities and bits.
const (
	toOffnormal = iota
	toFault
	toNormal
	transitions

	allTransitions = 1<<transitions - 1
)

// Values of NotifyType.
const (
	notifyAlarm = iota
	notifyEvent
	notifyAcknowledgement
)

// never is the time stamp of a transition that has not happened.
var never = wire.Group(2, wire.Primitive(wire.TagDate, 255, 255, 255, 255), wire.Primitive(wire.TagTime, 255, 255, 255, 255))

// ReportsTo gives an object its notification class. Without it, that is notification-class-1.
func ReportsTo(class wire.Object) Properties {
	return Properties{
		notificationClass:     {wire.Unsigned(uint64(class.Instance()))},
		NotifyType:            {wire.Enum(notifyAlarm)},
		wire.AckedTransitions: {wire.Bits(transitions, allTransitions)},
		wire.EventTimeStamps:  {never, never, never},
	}
}

// Transition changes an object's event state, and notifies subscribers and the recipients of its class.
// By default, alarms and faults have priority 100 and need an acknowledgement, and normal does not.
func (d *Device) Transition(id wire.Object, state uint64, message string) {
	d.withObject(id, func(o *object) { d.transition(o, state, message) })
}

// Access reports a key of wire.AccessEvents at an access point, to subscribers and recipients.
func (d *Device) Access(point wire.Object, event uint64, credential wire.Object) {
	d.withObject(point, func(o *object) {
		o.set(wire.AccessEvent, wire.Enum(event))
		o.increment(wire.AccessEventTag)
		o.set(accessEventTime, d.timeStamp())
		o.set(wire.AccessEventCredential, wire.ID(credential).In(1))
		o.set(NotifyType, wire.Enum(notifyEvent))
		d.transition(o, Normal, "")
	})
}

// Acknowledge acknowledges the last transition to a state, as another workstation would.
func (d *Device) Acknowledge(id wire.Object, state uint64, source string) {
	d.withObject(id, func(o *object) { d.acknowledge(o, transitionTo(state), source) })
}

// AcknowledgedBy returns the source of the last acknowledgement since the object's last alarm or fault.
func (d *Device) AcknowledgedBy(id wire.Object) (source string) {
	d.withObject(id, func(o *object) { source = o.acknowledgedBy })
	return source
}

func transitionTo(state uint64) int {
	switch state {
	case Normal:
		return toNormal
	case Fault:
		return toFault
	}
	return toOffnormal
}

func (d *Device) classOf(o *object) *object {
	id := wire.NotificationClass.Instance(uint32(number(o.first(notificationClass))))
	if class := d.objects[id]; class != nil {
		return class
	}
	return &object{id: id, properties: defaultClass}
}

func (d *Device) transition(o *object, state uint64, message string) {
	reporting := ReportsTo(wire.NotificationClass.Instance(1))
	maps.Copy(reporting, o.properties)
	o.properties = reporting

	from := number(o.first(wire.EventState))
	kind := transitionTo(state)
	stamp := d.timeStamp()
	needsAck := d.classOf(o).bits(AckRequired)&(1<<kind) != 0

	o.set(wire.EventState, wire.Enum(state))
	o.setAt(wire.EventTimeStamps, kind, stamp)
	o.setBit(wire.AckedTransitions, transitions, 1<<kind, !needsAck)
	o.announced[kind] = state
	if state != Normal {
		o.acknowledgedBy = ""
	}
	d.notifySubscribers(o)

	var text wire.Element
	if message != "" {
		text = wire.Text(message).In(7)
	}
	values := o.eventValues(from, state)
	d.announce(o, kind, stamp, wire.List{
		wire.Enum(uint64(values.Tag)).In(6), text, o.first(NotifyType).In(8), wire.Bool(needsAck).In(9),
		wire.Enum(from).In(10), wire.Enum(state).In(11), wire.Group(12, values),
	})
}

// announce sends an event notification (clause 13.8). rest holds its fields from number 6 on.
func (d *Device) announce(o *object, kind int, stamp wire.Element, rest wire.List) {
	class := d.classOf(o)
	d.distribute(class, kind, append(wire.List{
		wire.ID(d.id).In(1), wire.ID(o.id).In(2), wire.Group(3, stamp),
		o.first(notificationClass).In(4), class.properties[Priority].At(kind).In(5),
	}, rest...))
}

// eventValues returns the parameters of a notification, whose tag is the event type (clause 13.3).
func (o *object) eventValues(from, to uint64) wire.Element {
	const changeOfState, outOfRange, changeOfLifeSafety, accessEvent, changeOfReliability = 1, 5, 8, 13, 19
	const binaryValue, unsignedValue, doorAlarmState = 1, 11, 15

	value := o.first(wire.PresentValue)
	flags := wire.Bits(4, o.bits(wire.StatusFlags)).In(1)
	switch t := o.id.Type(); {
	case from == Fault, to == Fault:
		return wire.Group(changeOfReliability, o.first(wire.Reliability).In(0), flags, wire.Group(2))
	case t == wire.AccessPoint:
		return wire.Group(accessEvent, o.first(wire.AccessEvent).In(0), flags, o.first(wire.AccessEventTag).In(2),
			wire.Group(3, o.first(accessEventTime)), wire.Group(4, o.properties[wire.AccessEventCredential]...))
	case t == wire.AccessDoor:
		return wire.Group(changeOfState, wire.Group(0, o.first(wire.DoorAlarmState).In(doorAlarmState)), flags)
	case t == wire.LifeSafetyPoint, t == wire.LifeSafetyZone:
		const modeOn, noOperation = 1, 0
		return wire.Group(changeOfLifeSafety, value.In(0), wire.Enum(modeOn).In(1), flags.In(2), wire.Enum(noOperation).In(3))
	case value.Is(wire.TagReal):
		limit, _ := o.first(HighLimit).Float()
		if to == BelowLimit || from == BelowLimit && to == Normal {
			limit, _ = o.first(LowLimit).Float()
		}
		return wire.Group(outOfRange, value.In(0), flags, wire.Real(0).In(2), wire.Real(float32(limit)).In(3))
	case value.Is(wire.TagEnum):
		return wire.Group(changeOfState, wire.Group(0, value.In(binaryValue)), flags)
	}
	return wire.Group(changeOfState, wire.Group(0, wire.Unsigned(number(value)).In(unsignedValue)), flags)
}

// serveAcknowledge is AcknowledgeAlarm (clause 13.5).
func (d *Device) serveAcknowledge(r Request) *wire.APDU {
	o := d.objectAt(r.Args.Field(1))
	state := number(r.Args.Field(2))
	kind := transitionTo(state)
	switch {
	case o == nil:
		return r.Refuse(wire.ErrUnknownObject)
	case !o.has(wire.EventTimeStamps):
		return r.Refuse(errNoAlarm)
	case !equal(r.Args.Field(3).List, wire.List{o.properties[wire.EventTimeStamps].At(kind)}):
		return r.Refuse(wire.ErrTimeStamp)
	case state != o.announced[kind] && state != Offnormal: // Offnormal stands for any off-normal state
		return r.Refuse(errEventState)
	}

	source, _ := r.Args.Field(4).Text()
	d.acknowledge(o, kind, source)
	return r.Ack()
}

func (d *Device) acknowledge(o *object, kind int, source string) {
	o.setBit(wire.AckedTransitions, transitions, 1<<kind, true)
	o.acknowledgedBy = source

	state := o.announced[kind]
	d.announce(o, kind, d.timeStamp(), wire.List{
		wire.Enum(uint64(o.eventValues(Normal, state).Tag)).In(6), wire.Enum(notifyAcknowledgement).In(8), wire.Enum(state).In(11),
	})
}

// serveEventInformation is GetEventInformation (clause 13.12). A page is what fits into one APDU.
func (d *Device) serveEventInformation(r Request) *wire.APDU {
	const overhead = ackHeader + 4

	last := slices.Index(d.order, d.objectAt(r.Args.Field(0)))
	if last < 0 && present(r.Args.Field(0)) {
		return r.Refuse(wire.ErrUnknownObject)
	}

	var page wire.List
	space := d.answerSize(r) - overhead
	for _, o := range d.order[last+1:] {
		settled := number(o.first(wire.EventState)) == Normal && o.bits(wire.AckedTransitions) == allTransitions
		if settled || !o.has(wire.AckedTransitions) {
			continue
		}

		summary := wire.List{
			wire.ID(o.id).In(0), o.first(wire.EventState).In(1), o.first(wire.AckedTransitions).In(2),
			wire.Group(3, o.properties[wire.EventTimeStamps]...), o.first(NotifyType).In(4),
			wire.Bits(transitions, allTransitions).In(5), wire.Group(6, d.classOf(o).properties[Priority]...),
		}
		space -= len(wire.Encode(summary...))
		if space < 0 && len(page) > 0 {
			return r.Ack(wire.Group(0, page...), wire.Bool(true).In(1))
		}
		page = append(page, summary...)
	}
	return r.Ack(wire.Group(0, page...), wire.Bool(false).In(1))
}
