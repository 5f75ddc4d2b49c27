package wire

// Types of APDUs (clause 20.1).
const (
	ConfirmedRequest = iota
	UnconfirmedRequest
	SimpleAck
	ComplexAck
	SegmentAck
	Error
	Reject
	Abort
)

// Confirmed services.
const (
	AcknowledgeAlarm     = 0
	ConfirmedCOV         = 1
	ConfirmedEvent       = 2
	SubscribeCOV         = 5
	AddListElement       = 8
	RemoveListElement    = 9
	ReadProperty         = 12
	ReadPropertyMultiple = 14
	WriteProperty        = 15
	ReadRange            = 26
	GetEventInformation  = 29
)

// Unconfirmed services.
const (
	IAm              = 0
	UnconfirmedCOV   = 2
	UnconfirmedEvent = 3
	WhoIs            = 8
)

// MaxSegments is the number of segments that a request with AcceptsSegments allows.
const (
	MaxSegments     = 64
	maxSegmentsCode = 6 << 4
)

// apduSizes are the sizes that a request can allow for its answer, by their code.
var apduSizes = []int{50, 128, 206, 480, 1024, MaxAPDU}

// APDU is a message of the application layer. Each type uses only some of the fields.
type APDU struct {
	Type    byte
	Invoke  byte
	Service byte // or the reason of Reject and Abort

	MaxAnswer       int // bytes; rounded down to a standard size
	AcceptsSegments bool

	Segmented, More  bool
	Sequence, Window byte
	Negative         bool // a SegmentAck that asks for the segments after Sequence again
	FromServer       bool // of SegmentAck and Abort

	Body []byte
}

// DecodeAPDU decodes the header. Body shares the memory of data.
func DecodeAPDU(data []byte) (APDU, error) {
	in := cursor{data: data}
	first := in.byte()
	a := APDU{Type: first >> 4}
	in.require(a.Type <= Abort)

	switch a.Type {
	case ConfirmedRequest:
		a.AcceptsSegments = first&2 != 0
		a.MaxAnswer = apduSizes[min(int(in.byte()&15), len(apduSizes)-1)]
		fallthrough
	case ComplexAck:
		a.Segmented = first&8 != 0
		a.More = first&4 != 0
	case SegmentAck, Abort:
		a.Negative = first&2 != 0
		a.FromServer = first&1 != 0
	}

	if a.Type != UnconfirmedRequest {
		a.Invoke = in.byte()
	}
	if a.Segmented || a.Type == SegmentAck {
		a.Sequence = in.byte()
		a.Window = in.byte()
	}
	if a.Type != SegmentAck {
		a.Service = in.byte()
	}

	if in.failed {
		return a, malformed("invalid application header")
	}
	a.Body = in.data
	return a, nil
}

// Encode returns the header and the body.
func (a APDU) Encode() []byte {
	flags := bit(a.Segmented, 8) | bit(a.More, 4) | bit(a.AcceptsSegments || a.Negative, 2) | bit(a.FromServer, 1)
	out := append(make([]byte, 0, 6+len(a.Body)), a.Type<<4|flags)

	if a.Type == ConfirmedRequest {
		code := len(apduSizes) - 1
		for code > 0 && apduSizes[code] > a.MaxAnswer {
			code--
		}
		out = append(out, bit(a.AcceptsSegments, maxSegmentsCode)|byte(code))
	}
	if a.Type != UnconfirmedRequest {
		out = append(out, a.Invoke)
	}
	if a.Segmented || a.Type == SegmentAck {
		out = append(out, a.Sequence, a.Window)
	}
	if a.Type != SegmentAck {
		out = append(out, a.Service)
	}
	return append(out, a.Body...)
}
