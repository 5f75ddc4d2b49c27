package bacnet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
)

// registerEvery is how often the node adds itself to the recipient lists again, since a download of the
// device's program may have removed the entry.
const registerEvery = 10 * time.Minute

// register keeps the node in the recipient lists of all notification classes, if it should be there,
// and removes the address that it had in an earlier run.
func (d *device) register(ctx context.Context, out publisher, s *session) {
	var old storedAddress
	var classes []wire.Object
	due := false
	d.locked(func() {
		old = d.state.Recipient
		classes = d.listing.ofType(wire.NotificationClass)
		if due = time.Since(d.alarms.registered) > registerEvery; due {
			d.alarms.registered = time.Now()
		}
	})
	if !due {
		return
	}

	own, err := d.recipient(ctx, s)
	if old != own && old.IP.IsValid() {
		if failure := s.editRecipients(ctx, wire.RemoveListElement, classes, old); !client.IsAnswer(failure) {
			return // a refusal would mean that the entry is not there
		}
	}
	d.locked(func() { d.state.Recipient = own })

	if own.IP.IsValid() {
		d.recordEvents(ctx, out) // so that it can be removed after a crash
		err = s.editRecipients(ctx, wire.AddListElement, classes, own)
	}
	d.warn("registering for alarms", err)
}

// recipient returns the node's address as the device must use it, or none.
func (d *device) recipient(ctx context.Context, s *session) (own storedAddress, err error) {
	if d.alarmMode != alarmsRegister {
		return own, nil
	}

	if s.Network != 0 {
		if s.ownNetwork = cmp.Or(d.localNetwork, s.ownNetwork); s.ownNetwork == 0 {
			s.ownNetwork = s.Socket.NetworkNumber(ctx, s.IP, d.requestTimeout()/3)
		}
		if own.Network = s.ownNetwork; own.Network == 0 {
			return own, errors.New("the router does not say which number its BACnet/IP network has: set local_network to it")
		}
	}

	if own.IP, err = s.Socket.LocalFor(s.IP); err != nil {
		return storedAddress{}, err
	}
	return own, nil
}

// unregister removes the node from the recipient lists, so that the device stops notifying it.
func (d *device) unregister(ctx context.Context) {
	var own storedAddress
	var classes []wire.Object
	d.locked(func() { own, classes = d.state.Recipient, d.listing.ofType(wire.NotificationClass) })
	if s := d.currentSession(); s != nil && own.IP.IsValid() {
		_ = s.editRecipients(ctx, wire.RemoveListElement, classes, own) // the next run tries again
	}
}

func (s *session) editRecipients(ctx context.Context, service byte, classes []wire.Object, recipient storedAddress) (failure error) {
	const everyDay, everyTransition = 0x7f, 0x07
	destination := wire.Group(3,
		wire.Bits(7, everyDay), wire.Primitive(wire.TagTime, 0, 0, 0, 0), wire.Primitive(wire.TagTime, 23, 59, 59, 99),
		wire.Group(1, wire.Unsigned(uint64(recipient.Network)), wire.Primitive(wire.TagOctets, wire.MACOf(recipient.IP)...)),
		wire.Unsigned(processID), wire.Bool(true), wire.Bits(3, everyTransition))

	for _, class := range classes {
		list := client.Ref{Object: class, Property: wire.RecipientList}
		err := s.Request(ctx, service, list.With(destination)...).Err
		if errors.Is(err, wire.ErrUnknownService) {
			err = s.rewriteRecipients(ctx, list, destination.List, service == wire.AddListElement)
		}

		switch {
		case !client.IsAnswer(err):
			return err
		case err != nil:
			failure = cmp.Or(failure, fmt.Errorf("%s: %w", class, err))
		}
	}
	return failure
}

// rewriteRecipients is the fallback for AddListElement and RemoveListElement. It writes only if the list
// has to change, because a write would undo what another workstation changes at the same moment.
func (s *session) rewriteRecipients(ctx context.Context, list client.Ref, own wire.List, wanted bool) error {
	before := s.Get(ctx, list)
	switch {
	case before.Err != nil:
		return before.Err
	case len(before.Value)%len(own) != 0:
		return s.Mismatch()
	}

	const recipient, process = 3, 4
	var after wire.List
	for entry := range slices.Chunk(before.Value, len(own)) {
		if entry[recipient:process+1].String() != own[recipient:process+1].String() {
			after = append(after, entry...)
		}
	}
	if wanted {
		after = append(after, own...)
	}

	switch {
	case len(after) == len(before.Value):
		return nil
	case len(wire.Encode(after...))+writeOverhead > s.APDU():
		return wire.ErrNoSpace
	}
	return s.Request(ctx, wire.WriteProperty, list.With(wire.Group(3, after...))...).Err
}
