package flows

import (
	"bytes"
	"encoding/binary"

	"github.com/netsampler/goflow2/v2/decoders/sflow"

	"banyan/model"
)

// handleSFlow processes an sFlow v5 datagram (sflow.org, sflow_version_5.txt): a header, followed by
// packet or counter samples. Each sampled packet is a flow record. The samples are walked here, and
// the decoder gets only the records that describe the packet, because it rejects a whole datagram
// for one unknown record, and allocates as many records as an expanded sample claims to have.
func (c *collector) handleSFlow(e *exporter, datagram []byte, now model.Time) {
	address := 4
	if len(datagram) >= 8 && binary.BigEndian.Uint32(datagram[4:]) == 2 {
		address = 16
	}
	if len(datagram) < 8+address+16 {
		c.countUnparsed(e.address, datagram, "it is shorter than its header")
		return
	}
	header, samples := datagram[8+address:], datagram[8+address+16:]
	d := e.domainOf(formatSFlow, binary.BigEndian.Uint32(header))
	if d == nil {
		c.refused++
		return
	}
	c.trackSequence(e, d, binary.BigEndian.Uint32(header[4:]), 1)
	for range binary.BigEndian.Uint32(header[12:]) {
		kind, sample, rest, ok := cutItem(samples)
		if !ok {
			c.countUnparsed(e.address, datagram, "it has a sample that is cut short")
			return
		}
		samples = rest
		expanded := kind == sflow.SAMPLE_FORMAT_EXPANDED_FLOW
		if !expanded && kind != sflow.SAMPLE_FORMAT_FLOW {
			continue // interface counters, dropped packets and vendor samples
		}
		f := flow{first: now, last: now, packets: 1} // sFlow has no timestamps; samples are sent within a second
		if !readSample(&f, sample, expanded) {
			c.countUnparsed(e.address, datagram, "it has a sample that is cut short")
			continue
		}
		c.add(e, &f)
	}
}

// cutItem splits off an item with a format and length prefix: a sample, or a record in one.
func cutItem(b []byte) (kind uint32, data, rest []byte, ok bool) {
	if len(b) < 8 {
		return 0, nil, nil, false
	}
	length := binary.BigEndian.Uint32(b[4:])
	if uint64(length) > uint64(len(b)-8) {
		return 0, nil, nil, false
	}
	return binary.BigEndian.Uint32(b), b[8 : 8+length], b[8+length:], true
}

// readSample reads the sample of one packet.
func readSample(f *flow, b []byte, expanded bool) bool {
	word := func(i int) uint32 { return binary.BigEndian.Uint32(b[4*i:]) }
	if expanded {
		if len(b) < 44 {
			return false
		}
		f.rate = uint64(word(3))
		f.setInterfaces(word(6), word(7), word(8), word(9))
		return f.setPacket(word(10), b[44:])
	}
	if len(b) < 32 {
		return false
	}
	f.rate = uint64(word(2))
	f.setInterfaces(word(5)>>30, word(5)&(1<<30-1), word(6)>>30, word(6)&(1<<30-1))
	return f.setPacket(word(7), b[32:])
}

// setInterfaces sets the interfaces that have format 0, an interface index. Other formats give a
// reason for a drop, or a number of output interfaces.
func (f *flow) setInterfaces(inputFormat, in, outputFormat, out uint32) {
	if inputFormat == 0 {
		f.input, f.has = in, f.has|partInput
	}
	if outputFormat == 0 {
		f.output, f.has = out, f.has|partOutput
	}
}

// setPacket reads the records that describe a sample's packet: its raw header, or the fields that
// the exporter decoded.
func (f *flow) setPacket(records uint32, b []byte) bool {
	for range records {
		kind, record, rest, ok := cutItem(b)
		if !ok {
			return false
		}
		b = rest
		switch kind {
		case sflow.FLOW_TYPE_RAW, sflow.FLOW_TYPE_IPV4, sflow.FLOW_TYPE_IPV6, sflow.FLOW_TYPE_ETH:
		default:
			continue
		}
		decoded, err := sflow.DecodeFlowRecord(&sflow.RecordHeader{DataFormat: kind, Length: uint32(len(record))}, bytes.NewBuffer(record))
		if err != nil {
			return false
		}
		switch p := decoded.Data.(type) {
		case sflow.SampledHeader:
			f.bytes = uint64(p.FrameLength)
			f.setFrame(p.Protocol, p.HeaderData)
		case sflow.SampledIPv4:
			f.setSampledIP(&p.SampledIPBase)
		case sflow.SampledIPv6:
			f.setSampledIP(&p.SampledIPBase)
		case sflow.SampledEthernet:
			f.bytes = max(f.bytes, uint64(p.Length))
		}
	}
	return true
}

func (f *flow) setSampledIP(p *sflow.SampledIPBase) {
	f.bytes = max(f.bytes, uint64(p.Length))
	f.setIP(p.SrcIP, p.DstIP, uint8(p.Protocol))
	f.setPorts(uint16(p.SrcPort), uint16(p.DstPort))
}
