package simulated

import (
	"encoding/binary"
	"net/netip"
	"slices"
	"time"

	"banyan/internal/bacnet/wire"
)

// The elements of one destination in a recipient list (clause 12.21.8).
const (
	validDays = iota
	fromTime
	toTime
	recipient
	processID
	issueConfirmed
	wantedTransitions
	destinationLength
)

// defaultClass has the properties of a new notification class, and stands in for a missing one.
var defaultClass = Properties{
	Priority:           {wire.Unsigned(100), wire.Unsigned(100), wire.Unsigned(200)},
	AckRequired:        {wire.Bits(transitions, 1<<toOffnormal|1<<toFault)},
	wire.RecipientList: {},
}

// Recipient returns an entry for wire.RecipientList that gets every notification. The network is 0
// for a direct device, and Server.Network for a routed one.
func Recipient(network uint16, at netip.AddrPort, confirmed bool) wire.List {
	return wire.List{
		validDays:         wire.Bits(7, 1<<7-1),
		fromTime:          wire.Primitive(wire.TagTime, 0, 0, 0, 0),
		toTime:            wire.Primitive(wire.TagTime, 23, 59, 59, 99),
		recipient:         wire.Group(1, wire.Unsigned(uint64(network)), wire.Primitive(wire.TagOctets, wire.MACOf(at)...)),
		processID:         wire.Unsigned(1),
		issueConfirmed:    wire.Bool(confirmed),
		wantedTransitions: wire.Bits(transitions, allTransitions),
	}
}

// serveListChange is AddListElement and RemoveListElement (clauses 15.1 and 15.2).
func (d *Device) serveListChange(r Request) *wire.APDU {
	o := d.objectAt(r.Args.Field(0))
	old, refusal := d.lookUp(o, r.Args.Field(1), r.Args.Field(2))
	changes := r.Args.Field(3).List
	switch {
	case refusal != nil:
		return r.Refuse(*refusal)
	case wire.Property(number(r.Args.Field(1))) != wire.RecipientList:
		return r.Refuse(errNotList)
	case len(changes)%destinationLength != 0:
		return r.Refuse(errDataType)
	}

	list := slices.Collect(slices.Chunk(old, destinationLength))
	removes := r.Is(wire.RemoveListElement)
	for change := range slices.Chunk(changes, destinationLength) {
		switch i := slices.IndexFunc(list, func(entry wire.List) bool { return equal(entry, change) }); {
		case removes && i < 0:
			return r.Refuse(errNotInList)
		case removes:
			list = slices.Delete(list, i, i+1)
		case i < 0:
			list = append(list, change)
		}
	}
	o.set(wire.RecipientList, slices.Concat(list...)...)
	return r.Ack()
}

// distribute sends an event notification to the recipients of a class. args holds its fields from
// number 1 on.
func (d *Device) distribute(class *object, transition int, args wire.List) {
	for entry := range slices.Chunk(class.properties[wire.RecipientList], destinationLength) {
		to, reachable := d.addressOf(entry.At(recipient).List)
		if !reachable || !wants(entry, transition, d.now()) {
			continue
		}

		apdu := wire.APDU{Type: wire.UnconfirmedRequest, Service: wire.UnconfirmedEvent}
		if confirmed, _ := entry.At(issueConfirmed).Bool(); confirmed {
			apdu = wire.APDU{Type: wire.ConfirmedRequest, Service: wire.ConfirmedEvent}
		}
		d.notify(to, apdu, append(wire.List{entry.At(processID).In(0)}, args...))
	}
}

func wants(entry wire.List, transition int, now time.Time) bool {
	from, _ := entry.At(fromTime).TimeOfDay()
	to, _ := entry.At(toTime).TimeOfDay()
	clock, _ := wire.DateTime(now)[1].TimeOfDay()
	days, _ := entry.At(validDays).Bits()
	onDuty := days&(1<<((now.Weekday()+6)%7)) != 0 && from <= clock && clock <= to

	wanted, _ := entry.At(wantedTransitions).Bits()
	return onDuty && wanted&(1<<transition) != 0
}

// addressOf converts a BACnet address, if it is on the IP network.
func (d *Device) addressOf(address wire.List) (netip.AddrPort, bool) {
	mac := address.At(1).Data
	if d.link == nil || len(mac) != 6 {
		return netip.AddrPort{}, false
	}

	network := number(address.At(0))
	onIP := network == uint64(d.link.port.Network) || network == 0 && d.link.station.Network == 0
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte(mac)), binary.BigEndian.Uint16(mac[4:])), onIP
}
