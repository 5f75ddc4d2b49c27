package tunnel

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"banyan/internal/invalid"
	"banyan/internal/net/egress"
	"banyan/model"
)

// The settings of an export that allow tunnels.
const (
	SettingAllow = "allow_tunnel"
	SettingUntil = "allow_tunnel_until"
)

// Below is the entry of a relay that passes tunnels on, and lists no address of its own.
const Below = "below"

const listHint = "separate entries like 10.0.0.7:443, 10.0.0.0/24:22 or [2001:db8::/64]:22 by commas; a relay can list only the word " + Below

// List is the addresses and ports that tunnels may reach.
type List []entry

type entry struct {
	allowed *egress.List // empty for Below
	port    uint16
	exact   bool // it is one address
}

// ParseList reads entries that are separated by commas.
func ParseList(text string) (List, error) {
	var l List
	for item := range strings.SplitSeq(text, ",") {
		if item = strings.TrimSpace(item); item == "" {
			continue
		}
		e, err := parseEntry(item)
		if err != nil {
			return nil, err
		}
		if l = append(l, e); len(l) > egress.MaxEntries {
			return nil, invalid.Setting(SettingAllow, "list subnets", "at most %d entries can be listed", egress.MaxEntries)
		}
	}
	return l, nil
}

func parseEntry(text string) (entry, error) {
	if text == Below {
		return entry{allowed: &egress.List{}}, nil
	}
	host, port, err := net.SplitHostPort(text)
	if err != nil || host == "public" {
		return entry{}, invalid.Setting(SettingAllow, listHint, "%.64q is not an address or a subnet with one port", text)
	}

	allowed, err := egress.Parse(text)
	if problem := (*model.Error)(nil); errors.As(err, &problem) {
		return entry{}, invalid.Setting(SettingAllow, listHint, "%s", problem.Detail)
	}
	number, _ := strconv.ParseUint(port, 10, 16) // egress has checked it
	prefix, noPrefix := netip.ParsePrefix(host)
	return entry{allowed: allowed, port: uint16(number), exact: noPrefix != nil || prefix.IsSingleIP()}, err
}

// Allows reports whether an address is listed, and whether an entry names it exactly. Port 0 stands for any.
func (l List) Allows(to netip.AddrPort) (listed, exactly bool) {
	for _, e := range l {
		if (to.Port() == 0 || to.Port() == e.port) && e.allowed.Allows(netip.AddrPortFrom(to.Addr(), e.port)) {
			listed, exactly = true, exactly || e.exact
		}
	}
	return listed, exactly
}

// industrialPorts are the registered or usual TCP ports of protocols that command equipment.
var industrialPorts = map[uint16]string{
	102: "S7 and IEC 61850", 502: "Modbus", 802: "Modbus", 1883: "MQTT", 2404: "IEC 104", 3671: "KNX", 4840: "OPC UA", 4843: "OPC UA",
	8883: "MQTT", 9600: "FINS", 19998: "IEC 104", 20000: "DNP3", 44818: "EtherNet/IP", 47808: "BACnet", 48898: "ADS",
}

// Warnings has a sentence for each port of an industrial protocol.
func (l List) Warnings() (all []string) {
	for _, e := range l {
		protocol, industrial := industrialPorts[e.port]
		warning := fmt.Sprintf("port %d is that of %s: a tunnel to it bypasses the permits for commands, and their audit", e.port, protocol)
		if industrial && !slices.Contains(all, warning) {
			all = append(all, warning)
		}
	}
	return all
}
