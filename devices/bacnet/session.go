package bacnet

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
	"banyan/internal/text/charset"
	"banyan/model"
)

// session lasts from finding a device at an address until a poll fails.
type session struct {
	client.Conn
	valueReader, textReader client.Reader

	services      uint64 // the services that the device claims to support, as bits
	nameplate     nameplate
	heartbeatRefs []client.Ref

	// The device's mu guards these.
	polled bool
	cov    covState

	pollEnded    time.Time // used only by Poll
	hasEventInfo bool      // GetEventInformation has worked; used only by jobAlarms
	ownNetwork   uint16    // the number of the node's network, behind a router; used only by jobAlarms
	clockRead    time.Time // used only by jobTrends
}

// Bits of protocol-services-supported. The older services have their own numbers there.
const bitEventInformation = 39

// offers reports whether a service is worth trying. If the device does not even claim ReadProperty, its
// list of services is ignored.
func (s *session) offers(bit int) bool {
	credible := s.services&(1<<wire.ReadProperty) != 0
	return !credible || s.services&(1<<bit) != 0
}

// handshake finds out what a device can do.
func handshake(ctx context.Context, conn client.Conn, encoding charset.Encoding) (*session, error) {
	s := &session{Conn: conn}
	s.Expiry = new(atomic.Int64)
	s.valueReader.Conn, s.textReader.Conn = &s.Conn, &s.Conn
	conn.Probing = true
	if err := conn.Ping(ctx); err != nil {
		return nil, err
	}

	p, err := s.readDevice(ctx, wire.MaxAPDULengthAccepted, wire.ProtocolServicesSupported)
	if err != nil {
		return nil, err
	}
	const smallest, assumed = 50, 206
	s.MaxAPDU = assumed
	if size, _ := p.first(wire.MaxAPDULengthAccepted).Unsigned(); size >= smallest {
		s.MaxAPDU = int(min(size, wire.MaxAPDU))
	}
	s.services, _ = p.first(wire.ProtocolServicesSupported).Bits()

	// Some devices claim ReadPropertyMultiple and then fail. A lost packet looks the same, so there is a
	// second try.
	for try := 0; try < 2 && !s.Multiple && s.offers(wire.ReadPropertyMultiple); try++ {
		failure := s.GetMultiple(ctx, client.Refs(s.Device, wire.ObjectIdentifier, wire.SystemStatus), make([]client.Result, 2))
		if err := s.Gone(ctx, failure); err != nil {
			return nil, err
		}
		s.Multiple = failure == nil || client.IsBusy(failure)
	}

	if p, err = s.readDevice(ctx, slices.Concat(nameplateProperties, heartbeatProperties)...); err != nil {
		return nil, err
	}
	s.nameplate = nameplateOf(p, encoding)
	s.heartbeatRefs = slices.DeleteFunc(client.Refs(s.Device, heartbeatProperties...), func(ref client.Ref) bool { return p[ref.Property].Err != nil })
	return s, nil
}

// readDevice reads properties of the device object.
func (s *session) readDevice(ctx context.Context, list ...wire.Property) (properties, error) {
	refs := client.Refs(s.Device, list...)
	results, err := s.textReader.All(ctx, refs)
	if err != nil {
		return nil, err
	}
	return byProperty(refs, results), nil
}

// classify gives the error of a request the model.Kind that users and the manager act on.
func (s *session) classify(err error) error {
	_, known := errors.AsType[*model.Error](err)
	switch {
	case err == nil || known:
		return err
	case client.IsAny(err, client.ErrSilent, client.ErrUnreachable, client.ErrWrongDevice):
		return model.Errorf(model.KindUnavailable, "%s: %w", s.Address, err)
	}
	return err
}

// beginSession makes a session the current one.
func (d *device) beginSession(s *session) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if before := d.state.Place.address(); before.IP.IsValid() && before != s.Address {
		d.queueDeviceEvent(model.SeverityNotice, "the device has moved from %s to %s", before, s.Address)
	}

	// Without a database revision or a restart time, nothing would show that the device was reprogrammed
	// while it was unreachable.
	tellsChanges := d.heartbeat.revision != "" || d.heartbeat.restarted != ""
	if s.nameplate != d.nameplate || !tellsChanges {
		d.invalidateCatalog()
	}

	d.session = s
	d.state.Place = storedAddressOf(s.Address)
	d.setNameplate(s.nameplate)
	d.openGap()
	d.dropSubscriptions()
	d.alarms.registered = time.Time{}
	for _, o := range d.objects {
		o.Seq, o.slotsSeq = 0, 0 // the socket may be another
		o.firstRead = time.Time{}
	}
	d.wake(jobEvents, jobOverrides)
}

// nameplate holds the properties that identify a device.
type nameplate struct {
	name, vendor, model, firmware, serial string
	undecodable                           bool // one of them is not valid in its encoding
}

var nameplateProperties = []wire.Property{wire.ObjectName, wire.VendorName, wire.ModelName, wire.FirmwareRevision, wire.SerialNumber}

func nameplateOf(p properties, encoding charset.Encoding) nameplate {
	text := func(property wire.Property) string { return p.text(property, encoding) }
	return nameplate{
		text(wire.ObjectName), text(wire.VendorName), text(wire.ModelName), text(wire.FirmwareRevision), text(wire.SerialNumber),
		p.hasUndecodable(encoding),
	}
}

func (n nameplate) identity() string {
	return fmt.Sprintf("%q", []string{n.name, n.vendor, n.model, n.serial})
}

// setNameplate is called with mu held.
func (d *device) setNameplate(n nameplate) {
	d.nameplate = n
	d.state.Identity = n.identity()
}

// heartbeat is what each poll reads from the device object. A property that the device lacks is empty.
type heartbeat struct{ status, revision, restarted string }

var heartbeatProperties = []wire.Property{wire.SystemStatus, wire.DatabaseRevision, wire.TimeOfDeviceRestart}

// isHalted reports whether the device says that its program is not running.
func (p heartbeat) isHalted() bool {
	return p.status == "non-operational" || p.status == "download-required" || p.status == "download-in-progress"
}

// readHeartbeat reads the heartbeat, which also proves that the right device is at the address.
func (s *session) readHeartbeat(ctx context.Context) (heartbeat, error) {
	results, err := s.valueReader.All(ctx, s.heartbeatRefs)
	if err == nil && !slices.ContainsFunc(results, func(r client.Result) bool { return r.Err == nil }) {
		err = s.Ping(ctx)
	}
	if err != nil {
		return heartbeat{}, err
	}

	p := byProperty(s.heartbeatRefs, results)
	return heartbeat{
		status:    nameOf(p.first(wire.SystemStatus), wire.SystemStatuses, "status"),
		revision:  p[wire.DatabaseRevision].Value.String(),
		restarted: string(wire.Encode(p[wire.TimeOfDeviceRestart].Value...)),
	}, nil
}

// noteHeartbeat acts on a restart or a new database revision. It reports whether the system status has
// changed, which concerns all objects. The caller holds mu.
func (d *device) noteHeartbeat(now heartbeat) bool {
	before := d.heartbeat
	d.heartbeat = now
	differs := func(a, b string) bool { return a != b && a != "" && b != "" }

	if differs(before.restarted, now.restarted) {
		d.noteRestart()
	}
	if differs(before.revision, now.revision) {
		d.invalidateCatalog()
	}
	return before.status != now.status
}

// noteRestart resets what a restart of the device invalidates. The caller holds mu.
func (d *device) noteRestart() {
	d.queueDeviceEvent(model.SeverityNotice, "the device has restarted")
	for _, o := range d.objects {
		o.trust.newest = stamp{} // its invoke IDs start over
	}
	d.journal.seen = recentHashes{}
	d.alarms.registered = time.Time{}
	d.dropSubscriptions()
	d.invalidateCatalog()
}
