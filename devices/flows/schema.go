package flows

import (
	"net"
	"strconv"
	"strings"
	"time"

	"banyan/devices"
	"banyan/model"
)

// Kind is the driver's kind.
const Kind = "flows"

// Names of the events.
const (
	eventFlow     = "flow"
	eventOther    = "other"
	eventUnparsed = "unparsed"
)

// Bounds of the settings.
const (
	maxTop = 10_000
)

// The driver's variables, by their index in the schema.
const (
	variableReceived = iota
	variableKept
	variableUnparsed
	variableRefused
	variableLost
	variableLostByKernel
	variableMissed
	variableExporters
)

// parts maps the names in the setting group_by to parts.
var parts = []struct {
	name string
	part part
}{
	{"source", partSource}, {"destination", partDestination}, {"protocol", partProtocol}, {"source_port", partSourcePort},
	{"destination_port", partDestinationPort}, {"input", partInput}, {"output", partOutput}, {"exporter", partExporter},
}

var schema = &model.Schema{
	Kind:        Kind,
	Description: "A collector of NetFlow v5 and v9, IPFIX and sFlow v5 records over UDP.",
	Traits:      model.Traits{Tenants: model.Refused, Lossy: true},
	Form: model.Form{
		{Setting: "listen", Basic: true},
		{Setting: "window", Min: "1s", Max: "1h"},
		{Setting: "group_by", Choices: []string{"source", "destination", "protocol", "source_port", "destination_port", "input", "output", "exporter"}, List: true},
		{Setting: "top", Min: "1", Max: "10000"},
	},
	Settings: []model.Setting{
		model.Option("listen", model.Plain, model.String(":2055"), "UDP address to listen on, for all formats: HOST:PORT, or :PORT for all addresses of this machine."),
		model.Option("window", model.Plain, model.Duration(time.Minute), "Period over which flow records are summed into events, 1s to 1h."),
		model.Option("group_by", model.Plain, model.String("source,destination,protocol,destination_port"),
			"Comma-separated fields by which records are grouped: source, destination, protocol, source_port, destination_port, input, output, exporter."),
		model.Option("top", model.Plain, model.Int64(1000), "Number of groups with the most bytes that get their own event in each window, 1 to 10000. The rest is summed into one event per exporter."),
	},
	Variables: []model.Variable{
		variableReceived:     counter("received", "Flow records received, including sFlow packet samples."),
		variableKept:         counter("kept", "Events stored on disk."),
		variableUnparsed:     counter("unparsed", "Datagrams, or parts of them, that could not be read."),
		variableRefused:      counter("refused", "Datagrams and templates refused because a limit was reached."),
		variableLost:         counter("lost", "Flow records whose sums could not be stored."),
		variableLostByKernel: counter("lost_by_kernel", "Datagrams that the kernel dropped because they arrived faster than they were read."),
		variableMissed:       counter("missed", "Gaps in the exporters' sequence numbers: flow records for NetFlow v5 and IPFIX, datagrams for NetFlow v9 and sFlow."),
		variableExporters: {Name: "exporters", Type: model.TypeTable,
			Description: "One row per exporter: address, last format, records received and missed, templates, and the time of its last datagram."},
	},
	Events: []model.EventType{
		{Name: eventFlow, Description: "Total traffic of one group of flow records in one window.", Fields: append([]model.Field{
			{Name: "source_address", Type: model.TypeString, Optional: true, Description: "Source address of the packets."},
			{Name: "destination_address", Type: model.TypeString, Optional: true, Description: "Destination address of the packets."},
			{Name: "protocol", Type: model.TypeString, Optional: true, Description: "Protocol, as its lower-case IANA keyword or its number."},
			{Name: "source_port", Type: model.TypeInt64, Optional: true, Description: "Source port."},
			{Name: "destination_port", Type: model.TypeInt64, Optional: true, Description: "Destination port. For ICMP, 256 times the type plus the code."},
			{Name: "input", Type: model.TypeInt64, Optional: true, Description: "Index of the exporter's input interface."},
			{Name: "output", Type: model.TypeInt64, Optional: true, Description: "Index of the exporter's output interface."},
		}, sums...)},
		{Name: eventOther, Description: "Total of an exporter's traffic outside the top groups in one window.", Fields: sums},
		{Name: eventUnparsed, Description: "Data from an exporter that could not be parsed in one window."},
	},
}

// sums are the fields that each sum has.
var sums = []model.Field{
	{Name: "bytes", Type: model.TypeInt64, Unit: "B", Description: "Bytes, multiplied by the sampling rate."},
	{Name: "packets", Type: model.TypeInt64, Description: "Packets, multiplied by the sampling rate."},
	{Name: "flows", Type: model.TypeInt64, Description: "Flows."},
	{Name: "reverse_bytes", Type: model.TypeInt64, Unit: "B", Optional: true, Description: "Bytes in the reverse direction, for bidirectional records."},
	{Name: "reverse_packets", Type: model.TypeInt64, Optional: true, Description: "Packets in the reverse direction."},
	{Name: "sampling_rate", Type: model.TypeInt64, Optional: true, Description: "Sampling rate: one in this many packets. The highest among the records."},
	{Name: "sampled_bytes", Type: model.TypeInt64, Unit: "B", Optional: true, Description: "Bytes as reported, before multiplying by the sampling rate."},
	{Name: "sampled_packets", Type: model.TypeInt64, Optional: true, Description: "Packets as reported, before multiplying by the sampling rate."},
}

func counter(name, description string) model.Variable {
	return model.Variable{Name: name, Type: model.TypeInt64, Description: description}
}

// options are the parsed settings.
type options struct {
	listen string
	window time.Duration
	by     part
	top    int
}

func parse(s devices.Settings) (options, error) {
	o := options{listen: s["listen"].Text(), window: s["window"].Duration(), top: int(s["top"].Int64())}
	host, digits, err := net.SplitHostPort(o.listen)
	if err != nil {
		return o, devices.BadSetting("listen", "%q is no port to listen at: write :2055, or HOST:PORT", o.listen)
	}
	if port, err := strconv.ParseUint(digits, 10, 16); err != nil || port == 0 {
		return o, devices.BadSetting("listen", "%q is not a port: use a whole number from 1 to 65535", digits)
	}
	if host != "" {
		if err := devices.CheckHost("listen", host); err != nil {
			return o, err
		}
	}
	o.by, err = parseParts(s["group_by"].Text())
	return o, err
}

func parseParts(text string) (part, error) {
	by := part(0)
	for name := range strings.SplitSeq(text, ",") {
		known := false
		for _, p := range parts {
			if p.name == strings.TrimSpace(name) {
				by, known = by|p.part, true
			}
		}
		if !known {
			return 0, devices.BadSetting("group_by", "%q is nothing to group by: use some of source, destination, protocol, source_port, destination_port, input, output, exporter", name)
		}
	}
	return by, nil
}
