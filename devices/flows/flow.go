package flows

import (
	"math"
	"math/bits"
	"net/netip"

	"banyan/model"
)

// part is a dimension by which flow records are grouped. Parts are bits, so that a record can list
// those that it has.
type part uint16

const (
	partSource part = 1 << iota
	partDestination
	partProtocol
	partSourcePort
	partDestinationPort
	partInput
	partOutput
	partExporter
)

// key identifies a group of records. It has no pointers or padding, which makes it cheap to hash.
// IPv4 addresses are mapped into IPv6.
type key struct {
	exporter, source, destination [16]byte
	input, output                 uint32
	sourcePort, destinationPort   uint16
	protocol                      uint16
	has                           part // the parts that the record had; the others are zero
}

// restrictTo clears all parts except those in by. The exporter always stays: two routers on one path
// report the same traffic, which must not be added up.
func (k *key) restrictTo(by part) {
	if by&partSource == 0 {
		k.source = [16]byte{}
	}
	if by&partDestination == 0 {
		k.destination = [16]byte{}
	}
	if by&partProtocol == 0 {
		k.protocol = 0
	}
	if by&partSourcePort == 0 {
		k.sourcePort = 0
	}
	if by&partDestinationPort == 0 {
		k.destinationPort = 0
	}
	if by&partInput == 0 {
		k.input = 0
	}
	if by&partOutput == 0 {
		k.output = 0
	}
	k.has &= by
}

// flow is one flow record, whatever format it came in.
type flow struct {
	key
	bytes, packets               uint64 // as reported in the record, not scaled by the sampling rate
	reverseBytes, reversePackets uint64 // the reverse direction of a bidirectional record
	flows                        uint64 // flows that the exporter aggregated in it; usually 1
	rate                         uint64 // one in this many packets was sampled; 1 if unsampled
	first, last                  model.Time
}

// sum is the total of several records. Its counters saturate instead of overflowing.
type sum struct {
	records, flows               uint64
	bytes, packets               uint64 // scaled by the sampling rate
	sampledBytes, sampledPackets uint64 // as sampled, not scaled
	reverseBytes, reversePackets uint64 // scaled by the sampling rate
	rate                         uint64 // the highest sampling rate among the flows
	first, last                  model.Time
}

func (s *sum) add(f *flow) {
	s.merge(&sum{
		records: 1, flows: f.flows, bytes: saturatingMul(f.bytes, f.rate), packets: saturatingMul(f.packets, f.rate), sampledBytes: f.bytes, sampledPackets: f.packets,
		reverseBytes: saturatingMul(f.reverseBytes, f.rate), reversePackets: saturatingMul(f.reversePackets, f.rate), rate: f.rate, first: f.first, last: f.last,
	})
}

func (s *sum) merge(o *sum) {
	if s.records == 0 || o.first < s.first {
		s.first = o.first
	}
	if s.records == 0 || o.last > s.last {
		s.last = o.last
	}
	s.records += o.records
	s.flows = saturatingAdd(s.flows, o.flows)
	s.bytes = saturatingAdd(s.bytes, o.bytes)
	s.packets = saturatingAdd(s.packets, o.packets)
	s.sampledBytes = saturatingAdd(s.sampledBytes, o.sampledBytes)
	s.sampledPackets = saturatingAdd(s.sampledPackets, o.sampledPackets)
	s.reverseBytes = saturatingAdd(s.reverseBytes, o.reverseBytes)
	s.reversePackets = saturatingAdd(s.reversePackets, o.reversePackets)
	s.rate = max(s.rate, o.rate)
}

// saturatingAdd and saturatingMul saturate at the maximum of int64.
func saturatingAdd(a, b uint64) uint64 {
	if c := a + b; c >= a && c <= math.MaxInt64 {
		return c
	}
	return math.MaxInt64
}

func saturatingMul(a, b uint64) uint64 {
	if high, low := bits.Mul64(a, b); high == 0 && low <= math.MaxInt64 {
		return low
	}
	return math.MaxInt64
}

// address formats an address, and unmaps IPv4.
func address(a [16]byte) string { return netip.AddrFrom16(a).Unmap().String() }

// mapped returns the IPv4-mapped IPv6 form of an address.
func mapped(a [4]byte) [16]byte { return netip.AddrFrom4(a).As16() }
