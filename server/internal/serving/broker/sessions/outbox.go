package sessions

import (
	"cmp"
	"maps"
	"slices"

	"banyan/server/internal/serving/broker/packet"
)

// origin is why a message is sent to a client.
type origin byte

const (
	originPublished origin = iota
	originRetained         // the client has just subscribed
	originDirect           // the application sends it, checks the rights, and repeats it if need be
)

// delivery is a message on its way to one client.
type delivery struct {
	message      *Message
	to           *Session
	identifiers  string // the subscription identifiers, as encoded properties
	group        string // the filter of a shared subscription
	acknowledged func()
	order        uint64 // sequence number of the send, or of its PUBREC
	id           uint16 // once it is sent at QoS 1 or 2
	qos          byte
	origin       origin
	retain       bool
	received     bool // PUBREC has come, and PUBCOMP has not
	onWire       bool // it was sent over the current connection
}

// volatile reports whether the delivery ends with the connection.
func (d *delivery) volatile() bool { return d.qos == 0 || d.origin == originDirect }

func (d *delivery) stored() bool { return !d.volatile() && d.to.Persistent() }

// outbox holds the messages that wait for one client.
type outbox struct {
	queue    []*delivery          // not yet sent, oldest first
	inflight map[uint16]*delivery // sent, and not yet acknowledged
	resend   []*delivery          // those in inflight that must still be resent over the current connection
	onWire   int                  // how many in inflight were sent over the current connection
	lastID   uint16

	bytes            int64
	replayed, direct int // numbers of deliveries with originRetained and originDirect, in queue and inflight
}

func (o *outbox) waiting() int { return len(o.queue) + len(o.inflight) }

// backlog returns the number of messages that count towards MaxQueued.
func (o *outbox) backlog() int { return o.waiting() - o.replayed - o.direct }

func (s *Session) full() bool { return s.backlog() >= s.state.cfg.MaxQueued }

// account counts a delivery in (1) or out (-1). A message counts once, however many queues it is in.
func (s *Session) account(d *delivery, sign int) {
	switch d.origin {
	case originDirect:
		s.direct += sign
	case originRetained:
		s.replayed += sign
	}

	m, counts := d.message, &s.state.counts
	size := int64(sign) * (m.size() + messageOverhead)
	if m.queued == 0 || m.queued+sign == 0 {
		counts.QueuedBytes += size
	}
	m.queued += sign
	s.bytes += size
	counts.Queued += int64(sign)
	counts.QueuedBytes += int64(sign * (deliveryOverhead + len(d.identifiers)))
}

func (s *Session) enqueue(d *delivery) {
	s.queue = append(s.queue, d)
	s.account(d, 1)
	s.logDelivery(d)
	if s.conn != nil && len(s.queue) == 1 { // otherwise the connection is already awake, or waits for an acknowledgement
		s.conn.Wake()
	}
}

// Send queues a message of the application for a connected client alone, at QoS 0 or 1. It is not stored.
func (s *Session) Send(m *Message, subscriptionID uint32, acknowledged func()) {
	d := &delivery{message: m, to: s, qos: m.QoS, retain: m.Retain, origin: originDirect, acknowledged: acknowledged}
	if subscriptionID != 0 {
		d.identifiers = string(packet.AppendNumber(nil, packet.SubscriptionID, subscriptionID))
	}
	s.enqueue(d)
}

// TakesMore reports whether the client has capacity for another Send.
func (s *Session) TakesMore(window int) bool {
	const maxBytes = 256 << 10
	return s.direct == 0 || s.direct < window && s.bytes < maxBytes
}

// dequeue takes the first delivery off the queue. It is then in flight with a packet ID, or done if that is 0.
func (s *Session) dequeue(id uint16) {
	d := s.queue[0]
	s.queue[0], s.queue = nil, s.queue[1:]
	if len(s.queue) == 0 {
		s.queue = nil
	}
	if d.stored() {
		s.logBeforeSend(opDequeue, uint64(id))
	}
	if id == 0 {
		s.account(d, -1)
		return
	}

	if s.inflight == nil {
		s.inflight = map[uint16]*delivery{}
	}
	d.id, d.order = id, s.state.nextSequence()
	s.inflight[id], s.lastID = d, id
}

// markReceived records a PUBREC. From then on, only PUBREL is repeated (MQTT-4.3.3-6).
func (s *Session) markReceived(d *delivery) {
	if !d.received {
		d.received, d.order = true, s.state.nextSequence()
		s.logBeforeSend(opReceived, uint64(d.id))
	}
}

// finish ends a delivery that is in flight.
func (s *Session) finish(d *delivery) {
	delete(s.inflight, d.id)
	s.account(d, -1)
	if d.onWire {
		s.onWire--
	}
	if d.stored() {
		s.logLazily(opFinish, uint64(d.id))
	}
}

// inOrder returns what is in flight in the order of sending it again (MQTT-4.6.0-1 and -4).
func (o *outbox) inOrder() []*delivery {
	return slices.SortedFunc(maps.Values(o.inflight), func(a, b *delivery) int {
		return cmp.Or(cmp.Compare(bit(b.received), bit(a.received)), cmp.Compare(a.order, b.order))
	})
}

func (s *Session) prepareResend() {
	s.resend, s.onWire = s.inOrder(), 0
	for _, d := range s.resend {
		d.onWire = false
	}
}

func (s *Session) dropExpired() {
	for len(s.queue) > 0 && s.queue[0].message.expired() {
		s.state.counts.Expired++
		s.dequeue(0)
		if s.conn != nil {
			s.conn.Wake()
		}
	}
}

// dropVolatile removes the deliveries that end with the connection. It returns how many of those that
// were still queued had originPublished.
func (s *Session) dropVolatile() (published int) {
	s.queue = slices.DeleteFunc(s.queue, func(d *delivery) bool {
		if d.volatile() {
			s.account(d, -1)
			published += int(bit(d.origin == originPublished))
		}
		return d.volatile()
	})
	for _, d := range s.inflight {
		if d.volatile() {
			s.finish(d)
		}
	}
	return published
}

// clear empties the outbox of a session that ends, and returns how many messages nobody gets.
func (s *Session) clear() (lost int) {
	for _, d := range append(s.inOrder(), s.queue...) {
		s.account(d, -1)
		switch {
		case d.origin != originPublished || d.received || d.message.expired():
		case d.id != 0 && d.qos == 2: // MQTT-4.8.2-5: the client may have it
			lost++
		case !s.reassign(d, false):
			lost++
		}
	}
	s.outbox = outbox{lastID: s.lastID}
	return lost
}
