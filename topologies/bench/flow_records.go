package main

import (
	"encoding/binary"
	"math/rand/v2"
	"time"
)

const (
	flowsPerDatagram = 27 // 1,401 bytes, as many as fit an Ethernet frame with room for a tunnel
	flowTemplateID   = 256
	flowUptime       = 86_400_000 // of the router at the start, in milliseconds
)

// flowFields is the type and size of each field of a router's usual IPv4 record (RFC 3954, section 8).
var flowFields = [...]struct{ kind, size uint16 }{
	{8, 4}, {12, 4}, {15, 4}, // source, destination, next hop
	{10, 4}, {14, 4}, // interfaces
	{2, 4}, {1, 4}, // packets, bytes
	{22, 4}, {21, 4}, // first and last packet
	{7, 2}, {11, 2}, {4, 1}, // ports, protocol
	{6, 1}, {5, 1}, {61, 1}, {89, 1}, // TCP flags, type of service, direction, forwarding status
	{16, 2}, {17, 2}, {9, 1}, {13, 1}, // autonomous systems, prefix lengths
}

// flowExporter makes the NetFlow v9 datagrams of a border router, between 5,000 clients and 100,000
// servers of which a few are popular. Half of the flows are replies to an ephemeral port, so that
// most records of a minute differ in the fields by which a node groups them.
type flowExporter struct {
	random           *rand.Rand
	servers, packets *rand.Zipf
	began            time.Time
	sequence         uint32
	made             flowTotals
}

type flowTotals struct{ records, bytes uint64 }

func newFlowExporter() *flowExporter {
	random := rand.New(rand.NewPCG(1, 2))
	return &flowExporter{
		random: random, began: time.Now(),
		servers: rand.NewZipf(random, 1.1, 1, 99_999), packets: rand.NewZipf(random, 1.8, 4, 1_000_000),
	}
}

func (e *flowExporter) uptime() uint32 {
	return flowUptime + uint32(time.Since(e.began).Milliseconds())
}

// datagram wraps one set of count records.
func (e *flowExporter) datagram(setID, count uint16, set []byte) []byte {
	set = append(set, make([]byte, -len(set)&3)...)
	e.sequence++

	out := appendShorts(nil, 9, count)
	for _, word := range []uint32{e.uptime(), uint32(time.Now().Unix()), e.sequence, 0} {
		out = binary.BigEndian.AppendUint32(out, word)
	}
	return append(appendShorts(out, setID, uint16(4+len(set))), set...)
}

func appendShorts(to []byte, a, b uint16) []byte {
	return binary.BigEndian.AppendUint16(binary.BigEndian.AppendUint16(to, a), b)
}

func (e *flowExporter) template() []byte {
	set := appendShorts(nil, flowTemplateID, uint16(len(flowFields)))
	for _, f := range flowFields {
		set = appendShorts(set, f.kind, f.size)
	}
	return e.datagram(0, 1, set)
}

func (e *flowExporter) records() []byte {
	set, uptime := make([]byte, 0, 1500), e.uptime()
	for range flowsPerDatagram {
		for i, value := range e.flow(uptime) {
			var word [4]byte
			binary.BigEndian.PutUint32(word[:], value)
			set = append(set, word[4-flowFields[i].size:]...)
		}
	}
	return e.datagram(flowTemplateID, flowsPerDatagram, set)
}

// flow returns the values of one record, in the order of flowFields.
func (e *flowExporter) flow(uptime uint32) [len(flowFields)]uint32 {
	type end struct{ address, port, link, system uint32 }
	services := [...]struct{ protocol, port, flags uint32 }{{6, 443, 0x1b}, {17, 53, 0}, {6, 443, 0x1a}, {17, 443, 0}, {6, 80, 0x1b}}

	server := uint32(e.servers.Uint64())
	service := services[int(server)%len(services)]
	from := end{10<<24 + e.random.Uint32N(5000), 32768 + e.random.Uint32N(28_000), 1, 64512}
	to := end{198<<24 + 18<<16 + server, service.port, 2, 64513 + server%1000}
	if e.random.IntN(2) == 0 {
		from, to = to, from
	}

	packets := 1 + uint32(e.packets.Uint64())
	bytes := packets * (60 + e.random.Uint32N(1400))
	e.made.records++
	e.made.bytes += uint64(bytes)
	return [...]uint32{
		from.address, to.address, 10<<24 + 255<<16 + to.link,
		from.link, to.link,
		packets, bytes,
		uptime - e.random.Uint32N(60_000), uptime,
		from.port, to.port, service.protocol,
		service.flags, 0, 0, 64,
		from.system, to.system, 24, 24,
	}
}
