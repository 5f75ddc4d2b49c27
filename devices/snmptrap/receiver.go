package snmptrap

import (
	"net/netip"

	"golang.org/x/text/encoding"

	"banyan/model"
)

// datagram is a received datagram, copied out of the receive buffer.
type datagram struct {
	bytes  []byte
	sender netip.AddrPort
	path   []byte // control message with the local address, for sending the response from it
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
	communities map[string]bool
	any         bool // accept any community
	engine      *engine
	severities  severities
	names       *names
	charset     encoding.Encoding // encoding of text values; nil to detect it
	repeated    repeated

	notification notification // reused
	text         []byte       // reused
}

// taken is the result of decoding a datagram.
type taken struct {
	outcome outcome
	event   model.Event // for outcomeEvent and outcomeUndecoded
	answer  []byte      // the response to send, or nil
	refusal string      // why it was refused, for users
}

// hidden replaces each byte of a community in an event's raw bytes.
const hidden = '*'

// take decodes a datagram. It overwrites secrets in the datagram, so that they do not reach the
// event.
func (r *receiver) take(d *datagram) taken {
	sender := d.sender.Addr().Unmap()
	m, err := readMessage(d.bytes)
	if m.community != nil && !r.any && !r.communities[string(m.community)] {
		return taken{outcome: outcomeRefused, refusal: "its community is not in the setting communities"}
	}
	var t taken
	switch {
	case err != nil:
		t = taken{outcome: outcomeUndecoded, event: undecoded(sender, err)}
	case m.version == version3:
		t = r.takeSecured(d.bytes, &m, sender)
	default:
		t = r.takePDU(m.rest, origin{sender: sender, version: m.version}, func(pdu []byte) []byte {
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

// takePDU converts a PDU to an event. For an inform, respond builds the response.
func (r *receiver) takePDU(element []byte, from origin, respond func(pdu []byte) []byte) taken {
	tag, pdu, _, ok := next(element)
	if !ok {
		return taken{outcome: outcomeUndecoded, event: undecoded(from.sender, errPDU)}
	}
	isTrap := tag == tagTrapV2 || tag == tagTrapV1 && from.version == version1
	if tag != tagInform && !isTrap {
		return taken{outcome: outcomeRefused, refusal: "it is neither a trap nor an inform"}
	}
	n, t := &r.notification, taken{outcome: outcomeEvent}
	err := n.read(tag, pdu)
	if err == nil && n.inform {
		t.answer = respond(pdu)
	}
	hide(n.community) // mask the community only now, because the response must echo the request
	switch {
	case err != nil:
	case n.inform && r.repeated.seen(from.sender, pdu, r.engine.now()):
		t.outcome = outcomeRepeated
		return t
	default:
		if t.event, ok = r.eventOf(n, from); !ok {
			err = errVarbinds
		}
	}
	if err != nil {
		t.outcome, t.event = outcomeUndecoded, undecoded(from.sender, err)
	}
	return t
}

// takeSecured handles an SNMPv3 message. It sends a report only if the message has the reportable
// flag, which traps do not.
func (r *receiver) takeSecured(datagram []byte, m *message, sender netip.Addr) taken {
	e, s := r.engine, &m.secured
	ours := string(s.engine) == string(e.id)
	o, problem := e.open(datagram, s)
	if problem == 0 && !ours {
		if tag, _, _, ok := next(o.pdu); ok && tag == tagInform {
			problem = unknownEngine // addressed to another engine, or to our former ID
		}
	}
	if problem == 0 {
		from := origin{sender: sender, version: version3, user: o.peer.user.name, context: string(o.context)}
		return r.takePDU(o.pdu, from, func(pdu []byte) []byte { return e.respond(s, &o, pdu) })
	}
	t := taken{outcome: outcomeRefused, refusal: refusals[problem]}
	if s.flags&flagReportable == 0 {
		return t
	}
	switch {
	case problem == unknownEngine || !ours:
		t = taken{outcome: outcomeDiscovery, answer: e.report(s, nil, unknownEngine)}
	case problem == notInWindow:
		t = taken{outcome: outcomeDiscovery, answer: e.report(s, o.peer, notInWindow)}
	default:
		t.answer = e.report(s, nil, problem)
	}
	return t
}
