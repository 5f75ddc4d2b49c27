package snmptrap

import (
	"net/netip"

	"banyan/devices"
	"banyan/model"
)

// datagram is a received datagram, copied out of the receive buffer.
type datagram struct {
	bytes        []byte
	sender       netip.AddrPort
	replyControl []byte // control message with the local address, for sending the response from it
}

// outcome says how a datagram is handled.
type outcome uint8

const (
	outcomeEvent     outcome = iota // store it, then acknowledge it
	outcomeUndecoded                // store and acknowledge it, although it cannot be decoded
	outcomeRepeated                 // a duplicate; acknowledge it once earlier events are stored
	outcomeRefused                  // it is not accepted
	outcomeDiscovery                // engine discovery; answer at once
)

// receiver converts datagrams to events. It is not safe for concurrent use.
type receiver struct {
	communities  map[string]bool
	anyCommunity bool // accept any community
	engine       *engine
	severities   severities
	names        *names
	encodings    devices.SenderEncodings
	duplicates   duplicateFilter

	undecodable string // the source of the last trap with text that could not be decoded, until it is reported

	notification notification // reused
	text         []byte       // reused
}

// result is the result of handling a datagram.
type result struct {
	outcome outcome
	event   model.Event // for outcomeEvent and outcomeUndecoded
	answer  []byte      // the response to send, or nil
	refusal string      // why it was refused, for users
}

// hidden replaces each byte of a community in an event's raw bytes.
const hidden = '*'

// handle decodes a datagram. It overwrites secrets in the datagram, so that they do not reach the
// event.
func (r *receiver) handle(d *datagram) result {
	sender := d.sender.Addr().Unmap()
	m, err := readMessage(d.bytes)
	if m.community != nil && !r.anyCommunity && !r.communities[string(m.community)] {
		return result{outcome: outcomeRefused, refusal: "its community is not in the setting communities"}
	}
	var t result
	switch {
	case err != nil:
		t = result{outcome: outcomeUndecoded, event: undecoded(sender, err)}
	case m.version == version3:
		t = r.handleV3(d.bytes, &m, sender)
	default:
		t = r.handlePDU(m.rest, origin{sender: sender, version: m.version}, func(pdu []byte) []byte {
			return element(tagSequence, number(tagInteger, uint32(m.version)), element(tagOctets, m.community), element(tagResponse, pdu))
		})
	}
	if t.outcome == outcomeEvent || t.outcome == outcomeUndecoded {
		hide(m.community)
		t.event.Raw = d.bytes
		if t.event.Size() > model.MaxEventBytes {
			t.event.Fields = t.event.Fields[:3] // keep what identifies the trap; the raw bytes have the rest
		} else if t.outcome == outcomeEvent {
			r.addBareNames(&t.event, &r.notification)
		}
	}
	return t
}

func hide(secret []byte) {
	for i := range secret {
		secret[i] = hidden
	}
}

// handlePDU converts a PDU to an event. For an inform, respond builds the response.
func (r *receiver) handlePDU(element []byte, from origin, respond func(pdu []byte) []byte) result {
	tag, pdu, _, ok := next(element)
	if !ok {
		return result{outcome: outcomeUndecoded, event: undecoded(from.sender, errPDU)}
	}
	isTrap := tag == tagTrapV2 || tag == tagTrapV1 && from.version == version1
	if tag != tagInform && !isTrap {
		return result{outcome: outcomeRefused, refusal: "it is neither a trap nor an inform"}
	}
	n, t := &r.notification, result{outcome: outcomeEvent}
	err := n.read(tag, pdu)
	if err == nil && n.inform {
		t.answer = respond(pdu)
	}
	hide(n.community) // mask the community only now, because the response must echo the request
	switch {
	case err != nil:
	case n.inform && r.duplicates.seen(from.sender, pdu, r.engine.now()):
		t.outcome = outcomeRepeated
		return t
	default:
		if t.event, ok = r.eventOf(n, from); !ok {
			err = errVarbinds
		}
	}
	if err != nil {
		t.outcome = outcomeUndecoded
		t.event = undecoded(from.sender, err)
	}
	return t
}

// handleV3 handles an SNMPv3 message. It sends a report only if the message has the reportable
// flag, which traps do not.
func (r *receiver) handleV3(datagram []byte, m *message, sender netip.Addr) result {
	e, s := r.engine, &m.v3Header
	ours := string(s.engine) == string(e.id)
	o, problem := e.open(datagram, s)
	if problem == 0 && !ours {
		if tag, _, _, ok := next(o.pdu); ok && tag == tagInform {
			problem = unknownEngine // addressed to another engine, or to our former ID
		}
	}
	if problem == 0 {
		from := origin{sender: sender, version: version3, user: o.peer.user.name, context: string(o.context)}
		return r.handlePDU(o.pdu, from, func(pdu []byte) []byte { return e.respond(s, &o, pdu) })
	}
	t := result{outcome: outcomeRefused, refusal: refusals[problem]}
	if s.flags&flagReportable == 0 {
		return t
	}
	switch {
	case problem == unknownEngine || !ours:
		t = result{outcome: outcomeDiscovery, answer: e.report(s, nil, unknownEngine)}
	case problem == notInWindow:
		t = result{outcome: outcomeDiscovery, answer: e.report(s, o.peer, notInWindow)}
	default:
		t.answer = e.report(s, nil, problem)
	}
	return t
}
