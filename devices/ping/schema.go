package ping

import (
	"net/netip"
	"time"

	"banyan/devices"
	"banyan/model"
)

// The driver's variables, by their index in the schema.
const (
	variableLoss = iota
	variableLast
	variableMin
	variableAverage
	variableMax
	variableJitter
	variableSent
	variableReceived
	variableTTL
	variableDuplicates
	variableLate
	variableUnreachable
	variableAddress
)

// Bounds of the settings.
const (
	minSpacing = 5 * time.Millisecond
)

var schema = &model.Schema{
	Kind:        Kind,
	Description: "A host monitored by ping.",
	Traits:      model.Traits{Tenants: model.Allowed, Testable: true},
	Form: model.Form{
		{Setting: "host", Basic: true, Example: "192.0.2.1"},
		{Setting: "family", Choices: []string{"any", "ipv4", "ipv6"}},
		{Setting: "probes", Min: "1", Max: "100"},
		{Setting: "size", Min: "16", Max: "8972", Unit: "bytes"}, // the most that fits in a 9000-byte jumbo frame
	},
	Settings: []model.Setting{
		model.Option("host", model.Connects, model.String(""), "The host's address or name."),
		model.Option("family", model.Connects, model.String(familyAny), "Address family to use for a host name: ipv4, ipv6, or any for the resolver's first answer."),
		model.Option("probes", model.Plain, model.Int64(5), "Number of pings per poll, 1 to 100."),
		model.Option("spacing", model.Plain, model.Duration(50*time.Millisecond), "Interval between the pings of a poll, at least 5ms."),
		model.Option("reply_wait", model.Plain, model.Duration(time.Second), "Timeout for each reply. Later replies count as lost."),
		model.Option("size", model.Plain, model.Int64(56), "Bytes of data in each ping, 16 to 8972.").In("B"),
	},
	Variables: []model.Variable{
		variableLoss:        {Name: "loss", Type: model.TypeFloat64, Unit: "%", Description: "Percentage of the last poll's pings that were not answered."},
		variableLast:        {Name: "rtt_last", Type: model.TypeDuration, Description: "Round trip of the last answer."},
		variableMin:         {Name: "rtt_min", Type: model.TypeDuration, Description: "Shortest round trip of the last poll."},
		variableAverage:     {Name: "rtt_avg", Type: model.TypeDuration, Description: "Mean round trip of the last poll."},
		variableMax:         {Name: "rtt_max", Type: model.TypeDuration, Description: "Longest round trip of the last poll."},
		variableJitter:      {Name: "jitter", Type: model.TypeDuration, Description: "Mean difference between consecutive round-trip times in the last poll."},
		variableSent:        {Name: "sent", Type: model.TypeInt64, Description: "Number of pings sent in the last poll."},
		variableReceived:    {Name: "received", Type: model.TypeInt64, Description: "Number of pings answered in time in the last poll."},
		variableTTL:         {Name: "ttl", Type: model.TypeInt64, Description: "TTL or hop limit of the last reply, as received."},
		variableDuplicates:  {Name: "duplicates", Type: model.TypeInt64, Description: "Duplicate replies since the device started."},
		variableLate:        {Name: "late", Type: model.TypeInt64, Description: "Answers that came after reply_wait, since the device was started."},
		variableUnreachable: {Name: "unreachable", Type: model.TypeString, Description: "ICMP error received in the last poll, and its sender. Empty if there was none."},
		variableAddress:     {Name: "address", Type: model.TypeString, Description: "The address that was pinged."},
	},
}

// The values of the setting family.
const (
	familyAny = "any"
	family4   = "ipv4"
	family6   = "ipv6"
)

// networks are what a resolver is asked for.
var networks = map[string]string{familyAny: "ip", family4: "ip4", family6: "ip6"}

// options are the settings in Go's types.
type options struct {
	host    string
	network string
	probes  int
	spacing time.Duration
	wait    time.Duration
	size    int
}

func parse(s devices.Settings) (options, error) {
	o := options{
		host: s["host"].Text(), network: networks[s["family"].Text()], spacing: s["spacing"].Duration(), wait: s["reply_wait"].Duration(),
	}
	probes, size := s["probes"].Int64(), s["size"].Int64()
	switch {
	case o.host == "":
		return o, devices.BadSetting("host", "it is missing: give an address or a name")
	case o.network == "":
		return o, devices.BadSetting("family", "%q is not a family: use any, ipv4 or ipv6", s["family"].Text())
	case o.spacing < minSpacing:
		return o, devices.BadSetting("spacing", "%s is shorter than %s", o.spacing, minSpacing)
	case o.wait < time.Millisecond:
		return o, devices.BadSetting("reply_wait", "%s is shorter than 1ms", o.wait)
	}
	if err := devices.CheckHost("host", o.host); err != nil {
		return o, err
	}
	o.probes, o.size = int(probes), int(size)
	if needs, limit := time.Duration(o.probes-1)*o.spacing+o.wait, s[devices.SettingTimeout].Duration(); limit > 0 && needs > limit {
		return o, devices.BadSetting("reply_wait", "%d pings, one each %s, and %s for the last answer take %s, and timeout is %s", probes, o.spacing, o.wait, needs, limit)
	}
	if addr, err := netip.ParseAddr(o.host); err == nil {
		if err := checkAddress(addr, o.network); err != nil {
			return o, devices.BadSetting("host", "%v", err)
		}
	}
	return o, nil
}

// checkAddress rejects addresses that are not unicast, or not of the required family.
func checkAddress(addr netip.Addr, network string) error {
	addr = addr.Unmap()
	switch {
	case addr.IsUnspecified(), addr.IsMulticast(), addr == netip.AddrFrom4([4]byte{255, 255, 255, 255}):
		return model.Errorf(model.KindInvalid, "%s is not the address of one host", addr)
	case network == "ip4" && !addr.Is4(), network == "ip6" && !addr.Is6():
		return model.Errorf(model.KindInvalid, "%s is not in the chosen address family", addr)
	}
	return nil
}
