// Package packet decodes what an MQTT client sends, and encodes what a server sends, for versions 3.1,
// 3.1.1 and 5. It has no state. It refuses malformed packets, except for the harmless mistakes that
// engine/DESIGN.md lists. Names such as MQTT-3.3.1-4 are those of the normative statements of MQTT 5.0.
package packet

import (
	"encoding/binary"
	"fmt"
)

// Version is a protocol level.
type Version byte

// The versions.
const (
	V31  Version = 3
	V311 Version = 4
	V5   Version = 5
)

// Type is the type of a control packet.
type Type byte

// The types.
const (
	TypeConnect Type = iota + 1
	TypeConnack
	TypePublish
	TypePuback
	TypePubrec
	TypePubrel
	TypePubcomp
	TypeSubscribe
	TypeSuback
	TypeUnsubscribe
	TypeUnsuback
	TypePingreq
	TypePingresp
	TypeDisconnect
)

// flags returns the fixed flags of any type but PUBLISH.
func (t Type) flags() byte {
	if t == TypePubrel || t == TypeSubscribe || t == TypeUnsubscribe {
		return 2
	}
	return 0
}

// Code is a reason code of MQTT 5. From Unspecified on, they are failures.
type Code byte

// The codes that a broker sends or acts on.
const (
	Success            Code = 0x00
	NoSubscription     Code = 0x11
	Unspecified        Code = 0x80
	Malformed          Code = 0x81
	ProtocolError      Code = 0x82
	ImplementationFail Code = 0x83
	BadVersion         Code = 0x84
	BadClientID        Code = 0x85
	NotAuthorized      Code = 0x87
	ServerBusy         Code = 0x89
	ShuttingDown       Code = 0x8b
	KeepAliveTimeout   Code = 0x8d
	TakenOver          Code = 0x8e
	BadFilter          Code = 0x8f
	BadTopic           Code = 0x90
	UnknownPacketID    Code = 0x92
	ReceiveMaxExceeded Code = 0x93
	BadTopicAlias      Code = 0x94
	TooLarge           Code = 0x95
	QuotaExceeded      Code = 0x97
	Administrative     Code = 0x98
	BadPayload         Code = 0x99
	SharedNotSupported Code = 0x9e
)

// Reason is a code with its text. The zero value is success.
type Reason struct {
	Code Code
	Text string
}

func (r Reason) Error() string { return r.Text }

// Failf makes a Reason.
func Failf(code Code, format string, args ...any) Reason {
	return Reason{code, fmt.Sprintf(format, args...)}
}

// Header is the fixed header of a packet.
type Header struct {
	Type  Type
	Flags byte
	Size  int // of the header itself
	Body  int // the remaining length
}

const (
	flagRetain = 1
	flagDup    = 8

	maxVarintBytes = 4
)

// DecodeHeader reads the header at the start of input. Its Size is 0 if more input is needed.
func DecodeHeader(v Version, input []byte) (Header, error) {
	if len(input) < 2 {
		return Header{}, nil
	}
	body, n := binary.Uvarint(input[1:min(len(input), 1+maxVarintBytes)])
	switch {
	case n == 0 && len(input) <= maxVarintBytes:
		return Header{}, nil
	case n == 0:
		return Header{}, Failf(Malformed, "the length of a packet is not encoded correctly")
	}

	h := Header{Type: Type(input[0] >> 4), Flags: input[0] & 0xf, Size: 1 + n, Body: int(body)}
	if h.Type != TypePublish && h.Flags != h.Type.flags() && v != V31 { // 3.1 sets DUP on other packets too
		return Header{}, Failf(Malformed, "a packet of type %d has the flags %04b", h.Type, h.Flags)
	}
	return h, nil
}
