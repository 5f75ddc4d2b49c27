package packet

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"math/bits"
	"strings"
	"unicode"
)

// Encoder appends packets in the form that one client has asked for.
type Encoder struct {
	Version Version
	maxSize int64
	terse   bool // the client wants no reason strings in acknowledgements
}

// NewEncoder returns the encoder for a client.
func NewEncoder(c *Connect) Encoder {
	return Encoder{
		Version: c.Version, maxSize: int64(cmp.Or(c.Properties.Number(MaxPacketSize), math.MaxUint32)),
		terse: c.Properties.Has(ProblemInfo) && c.Properties.Number(ProblemInfo) == 0,
	}
}

func varintSize(n int) int { return (bits.Len(uint(n|1)) + 6) / 7 }

// frame appends a packet, unless it is larger than the client takes (MQTT-3.1.2-24).
func (e Encoder) frame(to []byte, first byte, head, properties, payload []byte) (_ []byte, fits bool) {
	size := len(head) + len(payload)
	if e.Version == V5 {
		size += varintSize(len(properties)) + len(properties)
	}
	if int64(1+varintSize(size)+size) > e.maxSize {
		return to, false
	}

	to = append(binary.AppendUvarint(append(to, first), uint64(size)), head...)
	if e.Version == V5 {
		to = append(binary.AppendUvarint(to, uint64(len(properties))), properties...)
	}
	return append(to, payload...), true
}

// frameWithReason appends a packet with a reason string, or without it if that is too large.
func (e Encoder) frameWithReason(to []byte, t Type, head []byte, text string, payload []byte) []byte {
	first := byte(t)<<4 | t.flags()
	wanted := !e.terse || t == TypeConnack || t == TypeDisconnect
	if text != "" && wanted {
		if with, fits := e.frame(to, first, head, AppendText(nil, ReasonString, printable(text)), payload); fits {
			return with
		}
	}
	to, _ = e.frame(to, first, head, nil, payload)
	return to
}

// printable shortens a text, and removes the characters for which a client may refuse the packet.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return ' '
	}, fmt.Sprintf("%.500s", text))
}

// Accept appends the CONNACK that accepts a client.
func (e Encoder) Accept(to []byte, sessionPresent bool, properties []byte) (_ []byte, fits bool) {
	head := []byte{0, 0}
	if sessionPresent && e.Version != V31 {
		head[0] = 1
	}
	return e.frame(to, byte(TypeConnack)<<4, head, properties, nil)
}

// Refuse appends the CONNACK that refuses a client. MQTT 3 does not answer a malformed CONNECT.
func (e Encoder) Refuse(to []byte, why Reason) []byte {
	code := byte(why.Code)
	if e.Version < V5 {
		switch why.Code {
		case Malformed, ProtocolError, BadTopic:
			return to
		case BadVersion:
			code = 1
		case BadClientID:
			code = 2
		case NotAuthorized:
			code = 5
		default:
			code = 3 // server unavailable
		}
	}
	return e.frameWithReason(to, TypeConnack, []byte{0, code}, why.Text, nil)
}

// Outgoing is a PUBLISH to a client.
type Outgoing struct {
	Topic       string
	Payload     []byte
	Properties  []byte // encoded
	QoS         byte
	Retain, Dup bool
	ID          uint16
}

// Publish appends a PUBLISH, unless it is larger than the client takes.
func (e Encoder) Publish(to []byte, p *Outgoing) (_ []byte, fits bool) {
	first := byte(TypePublish)<<4 | p.QoS<<1
	if p.Retain {
		first |= flagRetain
	}
	if p.Dup {
		first |= flagDup
	}
	head := appendString(make([]byte, 0, 128), p.Topic)
	if p.QoS > 0 {
		head = binary.BigEndian.AppendUint16(head, p.ID)
	}
	return e.frame(to, first, head, p.Properties, p.Payload)
}

// Ack appends a PUBACK, PUBREC, PUBREL or PUBCOMP. MQTT 3 has no reasons.
func (e Encoder) Ack(to []byte, t Type, id uint16, why Reason) []byte {
	if e.Version < V5 || why.Code == Success {
		return append(to, byte(t)<<4|t.flags(), 2, byte(id>>8), byte(id))
	}
	return e.frameWithReason(to, t, []byte{byte(id >> 8), byte(id), byte(why.Code)}, why.Text, nil)
}

// AckFilters appends a SUBACK or UNSUBACK, with the text of the first outcome that has one.
func (e Encoder) AckFilters(to []byte, t Type, id uint16, outcomes []Reason) []byte {
	var codes []byte
	var text string
	for _, outcome := range outcomes {
		text = cmp.Or(text, outcome.Text)
		if e.Version == V5 {
			codes = append(codes, byte(outcome.Code))
		} else if t == TypeSuback {
			codes = append(codes, byte(min(outcome.Code, Unspecified)))
		}
	}
	return e.frameWithReason(to, t, []byte{byte(id >> 8), byte(id)}, text, codes)
}

// Pingresp appends a PINGRESP.
func (Encoder) Pingresp(to []byte) []byte { return append(to, byte(TypePingresp)<<4, 0) }

// Disconnect appends a DISCONNECT, which a server sends only in MQTT 5.
func (e Encoder) Disconnect(to []byte, why Reason) []byte {
	if e.Version < V5 {
		return to
	}
	return e.frameWithReason(to, TypeDisconnect, []byte{byte(why.Code)}, why.Text, nil)
}
