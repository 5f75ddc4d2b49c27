package sessions

import (
	"slices"
	"time"

	"banyan/server/internal/serving/broker/packet"
)

// windowQoS2 is the window at QoS 2 for MQTT 3, whose clients cannot state theirs. They have to
// remember each such message, and Mosquitto's bridges take no more by default.
const windowQoS2 = 20

// Pull appends the packets that are due to a client, until out has size bytes or window messages are
// unacknowledged. They must not be sent before the log is on disk up to the position Needs.
func (s *Session) Pull(out []byte, e packet.Encoder, window, size int) []byte {
	blocked := func(d *delivery) bool {
		if d.qos == 2 && e.Version < packet.V5 {
			return s.onWire >= windowQoS2
		}
		return d.qos > 0 && s.onWire >= window
	}
	for ; len(s.resend) > 0; s.resend = s.resend[1:] {
		switch d := s.resend[0]; {
		case s.inflight[d.id] != d: // acknowledged meanwhile
		case len(out) >= size || !d.received && blocked(d):
			return out
		default:
			out = s.sendAgain(out, e, d)
		}
	}
	s.resend = nil

	for len(s.queue) > 0 && len(out) < size && !blocked(s.queue[0]) {
		out = s.sendFirst(out, e)
	}
	return out
}

// sendFirst appends the delivery at the head of the queue, with an unused packet ID.
func (s *Session) sendFirst(out []byte, e packet.Encoder) []byte {
	d := s.queue[0]
	id := s.lastID + 1
	for id == 0 || s.inflight[id] != nil {
		id++
	}

	out, sent := s.encode(out, e, d, id)
	if !sent || d.qos == 0 {
		s.dequeue(0)
		return out
	}
	s.dequeue(id)
	d.onWire = true
	s.onWire++
	return out
}

// sendAgain repeats a delivery that was in flight on an earlier connection: its PUBLISH or its PUBREL.
func (s *Session) sendAgain(out []byte, e packet.Encoder, d *delivery) []byte {
	d.onWire = true
	s.onWire++
	if !d.received {
		if with, sent := s.encode(out, e, d, d.id); sent {
			return with
		}
	}
	if d.qos == 1 {
		s.finish(d)
		return out
	}

	// Also for a message that is not sent again: the client may hold its ID, and would take the
	// next message with that ID for a duplicate.
	s.markReceived(d)
	return e.Ack(out, packet.TypePubrel, d.id, packet.Reason{})
}

// encode appends a PUBLISH, unless the client must not or cannot get it any more.
func (s *Session) encode(out []byte, e packet.Encoder, d *delivery, id uint16) (_ []byte, sent bool) {
	m, again := d.message, d.id != 0
	if m.expired() && (!again || m.Transient) {
		s.state.counts.Expired++
		return out, false
	}
	if d.origin != originDirect && !s.Rights.MayReceive(m.Topic) {
		return out, false
	}

	p := packet.Outgoing{Topic: m.Topic, Payload: m.Payload, QoS: d.qos, Retain: d.retain, Dup: again, ID: id}
	p.Properties = append(slices.Clip(m.Properties), d.identifiers...)
	if !m.Expires.IsZero() {
		left := max(time.Until(m.Expires).Round(time.Second), time.Second)
		p.Properties = packet.AppendNumber(p.Properties, packet.MessageExpiry, uint32(left/time.Second))
	}
	if out, sent = e.Publish(out, &p); !sent {
		s.MissOversized()
	}
	return out, sent
}

// MissOversized reports a message that the client does not get because of its size (MQTT-3.1.2-25).
func (s *Session) MissOversized() { s.reportDropped(1, "larger than the client's Maximum Packet Size") }

func (s *Session) reportDropped(messages int, why string) {
	if messages > 0 {
		s.state.counts.Dropped += int64(messages)
		s.state.cfg.Lost(s.Key, messages, why)
	}
}

// Acknowledge takes a PUBACK, PUBREC or PUBCOMP, and reports whether it fits a message in flight.
func (s *Session) Acknowledge(t packet.Type, id uint16, code packet.Code) bool {
	d := s.inflight[id]
	switch {
	case d == nil || (t == packet.TypePuback) != (d.qos == 1):
		return false
	case t == packet.TypePubcomp && !d.received:
		return false
	case t == packet.TypePubrec && code < packet.Unspecified:
		s.markReceived(d)
		return true
	}
	s.finish(d)
	if d.acknowledged != nil {
		d.acknowledged()
	}
	return true
}
