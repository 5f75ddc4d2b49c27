package packet

import "encoding/binary"

// Property identifies a property of MQTT 5.
type Property byte

// The properties that a client may send, and those that this server sends.
const (
	PayloadFormat   Property = 0x01
	MessageExpiry   Property = 0x02
	ContentType     Property = 0x03
	ResponseTopic   Property = 0x08
	CorrelationData Property = 0x09
	SubscriptionID  Property = 0x0b
	SessionExpiry   Property = 0x11
	AssignedID      Property = 0x12
	AuthMethod      Property = 0x15
	AuthData        Property = 0x16
	ProblemInfo     Property = 0x17
	WillDelay       Property = 0x18
	ResponseInfo    Property = 0x19
	ServerReference Property = 0x1c
	ReasonString    Property = 0x1f
	ReceiveMaximum  Property = 0x21
	AliasMaximum    Property = 0x22
	TopicAlias      Property = 0x23
	UserProperty    Property = 0x26
	MaxPacketSize   Property = 0x27
)

// propertySet has a bit for each property.
type propertySet uint64

func (s propertySet) has(p Property) bool { return s>>p&1 != 0 }

// Which properties each packet of a client may have.
const (
	forwarded     propertySet = 1<<PayloadFormat | 1<<ContentType | 1<<ResponseTopic | 1<<CorrelationData | 1<<UserProperty
	inPublish     propertySet = forwarded | 1<<MessageExpiry | 1<<TopicAlias
	inWill        propertySet = forwarded | 1<<MessageExpiry | 1<<WillDelay
	inAck         propertySet = 1<<ReasonString | 1<<UserProperty
	inSubscribe   propertySet = 1<<SubscriptionID | 1<<UserProperty
	inUnsubscribe propertySet = 1 << UserProperty
	inDisconnect  propertySet = inAck | 1<<SessionExpiry | 1<<ServerReference
	inConnect     propertySet = 1<<SessionExpiry | 1<<AuthMethod | 1<<AuthData | 1<<ProblemInfo | 1<<ResponseInfo |
		1<<ReceiveMaximum | 1<<AliasMaximum | 1<<UserProperty | 1<<MaxPacketSize
)

// widths are the sizes of the properties that are numbers of a fixed size.
var widths = [MaxPacketSize + 1]int{
	PayloadFormat: 1, ProblemInfo: 1, ResponseInfo: 1, ReceiveMaximum: 2, AliasMaximum: 2, TopicAlias: 2,
	MessageExpiry: 4, SessionExpiry: 4, WillDelay: 4, MaxPacketSize: 4,
}

// Properties are those of one packet. They are immutable.
type Properties struct {
	ResponseTopic   string
	CorrelationData []byte
	// Forwarded are those that subscribers get unchanged, in their encoding and order.
	Forwarded []byte

	present propertySet
	numbers [MaxPacketSize + 1]uint32
}

var noProperties Properties

// Has reports whether a property is present.
func (p *Properties) Has(id Property) bool { return p.present.has(id) }

// Number returns a property that is a number, or 0.
func (p *Properties) Number(id Property) uint32 { return p.numbers[id] }

func (r *reader) properties(v Version, allowed propertySet) *Properties {
	if v < V5 {
		return &noProperties
	}
	list := reader{rest: r.take(int(r.varint()))}
	if len(list.rest) == 0 {
		return &noProperties
	}

	p := &Properties{}
	for len(list.rest) > 0 {
		start := list.rest
		id := Property(list.byte())
		list.require(allowed.has(id), Malformed, "the packet has a property that it may not have")
		if list.err != nil {
			break
		}
		repeated := p.Has(id) && id != UserProperty
		if valid := p.read(&list, id); valid && !repeated && forwarded.has(id) {
			p.Forwarded = append(p.Forwarded, start[:len(start)-len(list.rest)]...)
		}
	}
	if list.err != nil {
		*r = list
	}
	return p
}

// read reads the value of one property. It reports false for a value that would make subscribers
// disconnect.
func (p *Properties) read(r *reader, id Property) (valid bool) {
	p.present |= 1 << id
	switch id {
	case SubscriptionID:
		p.numbers[id] = r.varint()
	case ResponseTopic:
		topic := r.text()
		if !ValidTopic(topic) {
			return false
		}
		p.ResponseTopic = topic
	case CorrelationData:
		p.CorrelationData = r.binary()
	case AuthData:
		r.binary()
	case UserProperty:
		r.text()
		r.text()
	case ContentType, AuthMethod, ServerReference, ReasonString:
		r.text()
	default:
		p.numbers[id] = r.number(widths[id])
	}
	return id != PayloadFormat || p.numbers[id] <= 1
}

// AppendNumber encodes a property that is a number.
func AppendNumber(to []byte, id Property, n uint32) []byte {
	to = append(to, byte(id))
	if id == SubscriptionID {
		return binary.AppendUvarint(to, uint64(n))
	}
	for i := widths[id] - 1; i >= 0; i-- {
		to = append(to, byte(n>>(8*i)))
	}
	return to
}

// AppendText encodes a property that is a text or binary data.
func AppendText(to []byte, id Property, text string) []byte {
	return appendString(append(to, byte(id)), text)
}

func appendString(to []byte, text string) []byte {
	return append(binary.BigEndian.AppendUint16(to, uint16(len(text))), text...)
}
