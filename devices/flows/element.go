package flows

import (
	"encoding/binary"
	"time"

	"github.com/netsampler/goflow2/v2/decoders/netflow"

	"banyan/model"
)

// element is the meaning of a template field to this collector.
type element uint8

const (
	notRead element = iota // a field that the collector skips
	sourceAddress
	destinationAddress
	sourceAddress6
	destinationAddress6
	sourcePort
	destinationPort
	icmpType
	protocol
	input
	output
	octets
	packets
	reverseOctets
	reversePackets
	flowCount
	samplingRate
	samplerID
	samplingInterval
	samplingSpace
	samplingSize
	samplingPopulation
	systemInit
	startUptime // the time elements follow, alternating start and end
	endUptime
	startSeconds
	endSeconds
	startMilliseconds
	endMilliseconds
	startNTP
	endNTP
	startNTPNano
	endNTPNano
	startDelta
	endDelta
	observed
	elementCount
)

// elementByID maps the IDs in IANA's registry of IPFIX Information Elements. Those up to 127 are also
// the field types of NetFlow v9.
var elementByID = map[uint16]element{
	8: sourceAddress, 12: destinationAddress, 27: sourceAddress6, 28: destinationAddress6, 7: sourcePort, 11: destinationPort, 32: icmpType, 139: icmpType,
	4: protocol, 10: input, 14: output, 3: flowCount,
	1: octets, 85: octets, 23: octets, 231: octets, 2: packets, 86: packets, 24: packets, 298: packets,
	232: reverseOctets, 299: reversePackets,
	34: samplingRate, 50: samplingRate, 48: samplerID, 302: samplerID, 305: samplingInterval, 306: samplingSpace, 309: samplingSize, 310: samplingPopulation,
	160: systemInit, 22: startUptime, 21: endUptime, 150: startSeconds, 151: endSeconds, 152: startMilliseconds, 153: endMilliseconds,
	154: startNTP, 155: endNTP, 156: startNTPNano, 157: endNTPNano, 158: startDelta, 159: endDelta, 323: observed,
}

// preferredIDs lists, for each ID, the IDs that take precedence over it. Some exporters send the same
// count in two fields.
var preferredIDs = map[uint16][]uint16{85: {1}, 23: {1, 85}, 231: {1, 85, 23}, 86: {2}, 24: {2, 86}, 298: {2, 86, 24}}

// reversePEN is the enterprise number of reverse-direction elements (RFC 5103, section 6.1).
const reversePEN = 29305

func elementOf(f *netflow.Field) element {
	if !f.PenProvided {
		return elementByID[f.Type]
	}
	if f.Pen == reversePEN {
		switch elementByID[f.Type&^0x8000] {
		case octets:
			return reverseOctets
		case packets:
			return reversePackets
		}
	}
	return notRead
}

// dataRecord is one NetFlow v9 or IPFIX record: a flow, or an options record about the exporter.
type dataRecord struct {
	flow
	sampler                             uint64
	hasSampler                          bool // the record has a sampler ID, even if that is 0
	bootTime                            model.Time
	interval, space, sample, population uint64
	hasSpace                            bool // the record has a sampling space field
}

// ownRate returns the sampling rate in the record itself, or 0. Without a sampling space the interval
// is the rate, which is how most exporters use it.
func (r *dataRecord) ownRate() uint64 {
	switch {
	case r.rate != 0:
		return r.rate
	case r.interval != 0 && !r.hasSpace:
		return r.interval
	case r.interval != 0:
		return saturatingAdd(r.interval, r.space) / r.interval
	case r.sample != 0:
		return max(r.population/r.sample, 1)
	}
	return 0
}

// set stores the value of one field.
func (r *dataRecord) set(e element, value []byte, at *origin) {
	switch e {
	case sourceAddress, sourceAddress6:
		r.setAddress(&r.source, partSource, value)
	case destinationAddress, destinationAddress6:
		r.setAddress(&r.destination, partDestination, value)
	default:
		r.setNumber(e, number(value), at)
	}
}

// setAddress sets an address. If a template has both IPv4 and IPv6 fields, the unused one is zero
// and is ignored.
func (r *dataRecord) setAddress(to *[16]byte, which part, value []byte) {
	var a [16]byte
	switch len(value) {
	case 4:
		if r.has&which != 0 && [4]byte(value) == [4]byte{} {
			return
		}
		a = mapped([4]byte(value))
	case 16:
		if a = [16]byte(value); r.has&which != 0 && a == [16]byte{} {
			return
		}
	default:
		return
	}
	*to, r.has = a, r.has|which
}

func (r *dataRecord) setNumber(e element, n uint64, at *origin) {
	switch e {
	case sourcePort:
		r.sourcePort, r.has = uint16(n), r.has|partSourcePort
	case destinationPort:
		if r.destinationPort == 0 {
			r.destinationPort, r.has = uint16(n), r.has|partDestinationPort
		}
	case icmpType:
		if n != 0 { // for other protocols the field is present but zero
			r.destinationPort, r.has = uint16(n), r.has|partDestinationPort
		}
	case protocol:
		r.protocol, r.has = uint16(uint8(n)), r.has|partProtocol
	case input:
		r.input, r.has = uint32(n), r.has|partInput
	case output:
		r.output, r.has = uint32(n), r.has|partOutput
	case octets:
		r.bytes = n
	case packets:
		r.packets = n
	case reverseOctets:
		r.reverseBytes = n
	case reversePackets:
		r.reversePackets = n
	case flowCount:
		r.flows = n
	default:
		if e >= startUptime {
			r.setTime(e, n, at)
		} else {
			r.setSampling(e, n)
		}
	}
}

func (r *dataRecord) setSampling(e element, n uint64) {
	switch e {
	case samplingRate:
		r.rate = n
	case samplerID:
		r.sampler, r.hasSampler = n, true
	case samplingInterval:
		r.interval = n
	case samplingSpace:
		r.space, r.hasSpace = n, true
	case samplingSize:
		r.sample = n
	case samplingPopulation:
		r.population = n
	}
}

func (r *dataRecord) setTime(e element, n uint64, at *origin) {
	var t model.Time
	switch e {
	case startUptime, endUptime:
		t = at.uptime(uint32(n))
	case startSeconds, endSeconds:
		t = addUnits(0, n, time.Second)
	case startMilliseconds, endMilliseconds, observed:
		t = addUnits(0, n, time.Millisecond)
	case startNTP, endNTP, startNTPNano, endNTPNano:
		t = fromNTP(n)
	case startDelta, endDelta:
		t = at.exported - addUnits(0, n&(1<<32-1), time.Microsecond)
	}
	if e == observed || (e-startUptime)%2 == 0 {
		r.first = t
	}
	if e == observed || (e-startUptime)%2 == 1 {
		r.last = t
	}
}

// number reads an unsigned number of any length; exporters shorten them (RFC 7011, section 6.2).
func number(b []byte) uint64 {
	switch len(b) {
	case 4:
		return uint64(binary.BigEndian.Uint32(b))
	case 8:
		return binary.BigEndian.Uint64(b)
	case 2:
		return uint64(binary.BigEndian.Uint16(b))
	}
	var n uint64
	for _, x := range b {
		n = n<<8 | uint64(x)
	}
	return n
}
