package simulated

import (
	"cmp"
	"net/netip"
	"slices"

	"banyan/internal/bacnet/wire"
)

// Request is an APDU of any type that a device has received.
type Request struct {
	wire.APDU
	Args wire.List // the decoded Body
	From netip.AddrPort

	malformed error
}

// Hook intercepts every APDU that a device receives, each in its own goroutine and without a lock.
// The device acts on it only if the hook calls execute, which returns its answer. What the hook
// returns is sent, in segments if need be; nil sends nothing.
type Hook func(r Request, execute func() *wire.APDU) *wire.APDU

// Is reports whether r requests this confirmed service.
func (r Request) Is(service byte) bool {
	return r.Type == wire.ConfirmedRequest && r.Service == service
}

// Ack returns a positive answer: a SimpleAck, or a ComplexAck with the results.
func (r Request) Ack(results ...wire.Element) *wire.APDU {
	answer := &wire.APDU{Type: wire.SimpleAck, Invoke: r.Invoke, Service: r.Service}
	if len(results) > 0 {
		answer.Type = wire.ComplexAck
		answer.Body = wire.Encode(results...)
	}
	return answer
}

// Refuse returns a negative answer.
func (r Request) Refuse(why wire.Refusal) *wire.APDU {
	if why.Type != wire.Error {
		return &wire.APDU{Type: why.Type, Invoke: r.Invoke, Service: byte(why.Code), FromServer: why.Type == wire.Abort}
	}

	body := classAndCode(why)
	if r.Is(wire.AddListElement) || r.Is(wire.RemoveListElement) {
		body = wire.List{wire.Group(0, body...), wire.Unsigned(0).In(1)}
	}
	return &wire.APDU{Type: wire.Error, Invoke: r.Invoke, Service: r.Service, Body: wire.Encode(body...)}
}

// Refusals that only a server needs (clause 18).
var (
	errDataType   = wire.Refusal{Type: wire.Error, Code: 9}
	errNotList    = wire.Refusal{Type: wire.Error, Code: 22}
	errNotArray   = wire.Refusal{Type: wire.Error, Code: 50}
	errEventState = wire.Refusal{Type: wire.Error, Code: 73}
	errNoAlarm    = wire.Refusal{Type: wire.Error, Code: 74}
	errNotInList  = wire.Refusal{Type: wire.Error, Code: 81}

	errInvalidTag = wire.Refusal{Type: wire.Reject, Code: 4}
	errMissing    = wire.Refusal{Type: wire.Reject, Code: 5}
	errParameter  = wire.Refusal{Type: wire.Reject, Code: 6}
)

func classAndCode(why wire.Refusal) wire.List {
	const device, object, property, resources, services = 0, 1, 2, 3, 5

	var class uint64 = property
	switch why {
	case wire.ErrConfiguring, wire.ErrDeviceBusy:
		class = device
	case wire.ErrUnknownObject, wire.ErrOptional, wire.ErrBusy, errNoAlarm:
		class = object
	case wire.ErrNoSpace:
		class = resources
	case wire.ErrTimeStamp, wire.ErrServiceDenied, errEventState, errNotInList, errNotList:
		class = services
	}
	return wire.List{wire.Enum(class), wire.Enum(why.Code)}
}

// services are the confirmed services that a device executes.
var services = map[byte]struct {
	bit      int    // in protocol-services-supported
	required []byte // fields of the request
	serve    func(*Device, Request) *wire.APDU
}{
	wire.AcknowledgeAlarm:     {0, []byte{0, 1, 2, 3, 4, 5}, (*Device).serveAcknowledge},
	wire.SubscribeCOV:         {5, []byte{0, 1}, (*Device).serveSubscribe},
	wire.AddListElement:       {8, []byte{0, 1, 3}, (*Device).serveListChange},
	wire.RemoveListElement:    {9, []byte{0, 1, 3}, (*Device).serveListChange},
	wire.ReadProperty:         {12, []byte{0, 1}, (*Device).serveRead},
	wire.ReadPropertyMultiple: {14, []byte{0, 1}, (*Device).serveReadMultiple},
	wire.WriteProperty:        {15, []byte{0, 1, 3}, (*Device).serveWrite},
	wire.ReadRange:            {35, []byte{0, 1}, (*Device).serveRange},
	wire.GetEventInformation:  {39, nil, (*Device).serveEventInformation},
}

func (o Options) servicesSupported() wire.Element {
	const whoIsBit, length = 34, 41

	var set uint64 = 1 << whoIsBit
	for number, service := range services {
		if !slices.Contains(o.Without, number) {
			set |= 1 << service.bit
		}
	}
	return wire.Bits(length, set)
}

func (d *Device) execute(r Request) *wire.APDU {
	d.mu.Lock()
	defer d.mu.Unlock()

	service, known := services[r.Service]
	lacks := func(field byte) bool { return !present(r.Args.Field(field)) }
	switch {
	case r.Type == wire.UnconfirmedRequest:
		return d.serveWhoIs(r)
	case r.Segmented:
		return r.Refuse(wire.ErrNoSegmentation)
	case len(r.Encode()) > d.options.MaxAPDU:
		return r.Refuse(wire.ErrOverflow)
	case !known, slices.Contains(d.options.Without, r.Service):
		return r.Refuse(wire.ErrUnknownService)
	case r.malformed != nil:
		return r.Refuse(errInvalidTag)
	case slices.ContainsFunc(service.required, lacks):
		return r.Refuse(errMissing)
	}
	return service.serve(d, r)
}

func (d *Device) serveWhoIs(r Request) *wire.APDU {
	instance := uint64(d.id.Instance())
	inRange := len(r.Body) == 0 || number(r.Args.Field(0)) <= instance && instance <= number(r.Args.Field(1))
	if r.Service != wire.WhoIs || !inRange {
		return nil
	}

	self := d.objects[d.id]
	size := cmp.Or(number(self.first(wire.MaxAPDULengthAccepted)), uint64(d.options.MaxAPDU))
	body := wire.Encode(wire.ID(d.id), wire.Unsigned(size), d.options.segmentation(), wire.Unsigned(exampleVendor))
	return &wire.APDU{Type: wire.UnconfirmedRequest, Service: wire.IAm, Body: body}
}

// answerSize is the largest APDU that both sides take.
func (d *Device) answerSize(r Request) int { return min(r.MaxAnswer, d.options.MaxAPDU) }

func present(e wire.Element) bool { return e.Class != wire.Absent }

// number reads an unsigned or enumerated value, or returns 0.
func number(e wire.Element) uint64 {
	n, _ := e.Unsigned()
	return n
}

func equal(a, b wire.List) bool { return slices.Equal(wire.Encode(a...), wire.Encode(b...)) }
