package flows

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strconv"

	"banyan/model"
)

// events converts the window to events: the largest groups first, then each exporter's other
// traffic, then unparsed data. The window cannot be used afterwards.
func (w *window) events() []model.Event {
	w.shrink(w.top)
	slices.SortFunc(w.groups, func(a, b group) int { return cmp.Or(cmp.Compare(b.bytes, a.bytes), cmp.Compare(b.packets, a.packets)) })
	events := make([]model.Event, 0, len(w.groups)+len(w.others)+len(w.unparsed))
	for i := range w.groups {
		g := &w.groups[i]
		events = append(events, g.sum.event(eventFlow, address(g.exporter), g.text(), g.fields()))
	}
	for _, from := range slices.SortedFunc(maps.Keys(w.others), func(a, b [16]byte) int { return bytes.Compare(a[:], b[:]) }) {
		source := ""
		if from != [16]byte{} {
			source = address(from)
		}
		events = append(events, w.others[from].event(eventOther, source, "other traffic", nil))
	}
	for _, from := range slices.SortedFunc(maps.Keys(w.unparsed), netip.Addr.Compare) {
		events = append(events, w.unparsed[from].event(from))
	}
	return events
}

// event converts a sum to an event. The given fields come first.
func (s *sum) event(name, source, what string, fields []model.Argument) model.Event {
	count := func(name string, n uint64) {
		fields = append(fields, model.Argument{Name: name, Value: model.Int64(int64(n))})
	}
	count("bytes", s.bytes)
	count("packets", s.packets)
	count("flows", s.flows)
	if s.reverseBytes > 0 || s.reversePackets > 0 {
		count("reverse_bytes", s.reverseBytes)
		count("reverse_packets", s.reversePackets)
	}
	if s.rate > 1 {
		count("sampling_rate", min(s.rate, 1<<62))
		count("sampled_bytes", s.sampledBytes)
		count("sampled_packets", s.sampledPackets)
	}
	return model.Event{
		Time: s.last, Source: source, Name: name, Severity: model.SeverityInfo, Fields: fields, Count: s.records, First: s.first, Last: s.last,
		Message: fmt.Sprintf("%s: %s in %s, %s", what, size(s.bytes), counted(s.packets, "packet"), counted(s.flows, "flow")),
	}
}

func (c *unparsedData) event(from netip.Addr) model.Event {
	source := ""
	if from.IsValid() {
		source = from.String()
	}
	return model.Event{
		Source: source, Name: eventUnparsed, Severity: model.SeverityNotice, Raw: c.raw, Count: c.times,
		Message: fmt.Sprintf("%s could not be read, the first because %s (%d bytes)", counted(c.times, "datagram or part of one", "datagrams or parts of them"), c.first, c.size),
	}
}

// text describes a group's key for users: "192.0.2.7 -> 198.51.100.9 tcp/443".
func (k *key) text() string {
	text := ""
	add := func(before, what string) {
		if text != "" {
			text += before
		}
		text += what
	}
	icmp := k.protocol == protocolICMP || k.protocol == protocolICMPv6
	switch {
	case k.has&partSource != 0 && k.has&partSourcePort != 0 && !icmp:
		add("", net.JoinHostPort(address(k.source), strconv.Itoa(int(k.sourcePort))))
	case k.has&partSource != 0:
		add("", address(k.source))
	case k.has&partSourcePort != 0:
		add("", fmt.Sprintf("from port %d", k.sourcePort))
	}
	if k.has&partDestination != 0 {
		if text == "" {
			text = "to"
		} else {
			text += " ->"
		}
		add(" ", address(k.destination))
	}
	if service := k.service(); service != "" {
		add(" ", service)
	}
	if k.has&partInput != 0 {
		add(" ", fmt.Sprintf("in by interface %d", k.input))
	}
	if k.has&partOutput != 0 {
		add(" ", fmt.Sprintf("out by interface %d", k.output))
	}
	if text == "" {
		return "traffic"
	}
	return text
}

// service formats the protocol and port, as in "tcp/443". For ICMP it gives the type and code.
func (k *key) service() string {
	port := k.has&partDestinationPort != 0
	switch {
	case k.has&partProtocol == 0 && port:
		return fmt.Sprintf("port %d", k.destinationPort)
	case k.has&partProtocol == 0:
		return ""
	case !port:
		return protocolName(k.protocol)
	case k.protocol == protocolICMP || k.protocol == protocolICMPv6:
		return fmt.Sprintf("%s type %d code %d", protocolName(k.protocol), k.destinationPort>>8, k.destinationPort&0xff)
	case k.destinationPort == 0 && k.protocol != protocolTCP && k.protocol != protocolUDP:
		return protocolName(k.protocol) // a protocol without ports
	}
	return fmt.Sprintf("%s/%d", protocolName(k.protocol), k.destinationPort)
}

func (k *key) fields() []model.Argument {
	fields := make([]model.Argument, 0, 12)
	add := func(which part, name string, v model.Value) {
		if k.has&which != 0 {
			fields = append(fields, model.Argument{Name: name, Value: v})
		}
	}
	add(partSource, "source_address", model.String(address(k.source)))
	add(partDestination, "destination_address", model.String(address(k.destination)))
	add(partProtocol, "protocol", model.String(protocolName(k.protocol)))
	add(partSourcePort, "source_port", model.Int64(int64(k.sourcePort)))
	add(partDestinationPort, "destination_port", model.Int64(int64(k.destinationPort)))
	add(partInput, "input", model.Int64(int64(k.input)))
	add(partOutput, "output", model.Int64(int64(k.output)))
	return fields
}

// protocolNames are the keywords of IANA's registry of protocol numbers, in lower case.
var protocolNames = map[uint16]string{
	protocolICMP: "icmp", 2: "igmp", 4: "ipv4", protocolTCP: "tcp", protocolUDP: "udp", protocolDCCP: "dccp", 41: "ipv6", 46: "rsvp", 47: "gre", 50: "esp", 51: "ah",
	protocolICMPv6: "ipv6-icmp", 88: "eigrp", 89: "ospf", 103: "pim", 112: "vrrp", 115: "l2tp", protocolSCTP: "sctp",
}

func protocolName(number uint16) string {
	if name := protocolNames[number]; name != "" {
		return name
	}
	return strconv.Itoa(int(number))
}

// size formats a number of bytes, in powers of 1,000.
func size(n uint64) string {
	if n < 1000 {
		return fmt.Sprintf("%d B", n)
	}
	value, unit := float64(n)/1000, 0
	for value >= 999.95 {
		value, unit = value/1000, unit+1
	}
	return fmt.Sprintf("%.1f %cB", value, "kMGTPE"[unit])
}

// counted formats a number with its noun. many gives an irregular plural.
func counted(n uint64, one string, many ...string) string {
	switch {
	case n == 1:
		return "1 " + one
	case len(many) > 0:
		return fmt.Sprintf("%d %s", n, many[0])
	}
	return fmt.Sprintf("%d %ss", n, one)
}
