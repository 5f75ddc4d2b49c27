package flows

import (
	"bytes"
	"encoding/binary"

	"github.com/netsampler/goflow2/v2/decoders/netflowlegacy"

	"banyan/model"
)

const (
	netFlow5Header = 24 // header size in bytes
	netFlow5Record = 48
)

// handleNetFlow5 processes a NetFlow v5 datagram. It checks the header's record count first, because
// the decoder allocates that many records and returns empty ones for those that are missing.
func (c *collector) handleNetFlow5(e *exporter, datagram []byte, now model.Time) {
	if len(datagram) < netFlow5Header || len(datagram) < netFlow5Header+netFlow5Record*int(binary.BigEndian.Uint16(datagram[2:])) {
		c.countUnparsed(e.address, datagram, "it is shorter than its header says")
		return
	}
	var p netflowlegacy.PacketNetFlowV5
	if err := netflowlegacy.DecodeMessageVersion(bytes.NewBuffer(datagram), &p); err != nil {
		c.countUnparsed(e.address, datagram, err.Error())
		return
	}
	d := e.domainOf(formatNetFlow5, uint32(p.EngineType)<<8|uint32(p.EngineId))
	if d == nil {
		c.refused++
		return
	}
	c.trackSequence(e, d, p.FlowSequence, uint32(len(p.Records)))
	at := origin{arrived: now, exported: model.Time(p.UnixSecs)*1e9 + model.Time(min(p.UnixNSecs, 1e9-1)), up: p.SysUptime, hasUp: true}
	rate := uint64(p.SamplingInterval & 0x3fff) // the top two bits hold the sampling mode
	for i := range p.Records {
		r := &p.Records[i]
		f := flow{
			key: key{
				source: ipv4FromNumber(uint32(r.SrcAddr)), destination: ipv4FromNumber(uint32(r.DstAddr)), protocol: uint16(r.Proto),
				sourcePort: r.SrcPort, destinationPort: r.DstPort, input: uint32(r.Input), output: uint32(r.Output),
				has: partSource | partDestination | partProtocol | partSourcePort | partDestinationPort | partInput | partOutput,
			},
			bytes: uint64(r.DOctets), packets: uint64(r.DPkts), rate: rate, first: at.uptime(r.First), last: at.uptime(r.Last),
		}
		c.add(e, &f)
	}
}

func ipv4FromNumber(n uint32) [16]byte {
	var a [4]byte
	binary.BigEndian.PutUint32(a[:], n)
	return mapped(a)
}
