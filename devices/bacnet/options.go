package bacnet

import (
	"cmp"
	"context"
	"encoding/hex"
	"net"
	"net/netip"
	"path"
	"slices"
	"strconv"
	"strings"

	"banyan/devices"
	"banyan/internal/bacnet/wire"
	"banyan/internal/command"
	"banyan/internal/text/charset"
)

// Values of the setting alarms.
const (
	alarmsRead     = "read"
	alarmsRegister = "register"
	alarmsOff      = "off"
)

// endpoints are the settings that discovery also uses. An endpoint that is not set has no host.
type endpoints struct {
	address, bbmd devices.Endpoint
	listen        netip.AddrPort
}

// options are a device's checked settings.
type options struct {
	endpoints
	instance      uint32
	station       wire.Station
	localNetwork  uint16
	rate          int
	patterns      []string
	alarmMode     string
	writePriority int

	follow, useCOV, useTrends   bool
	allowLifeSafety, allowDoors bool
	allowSchedules              bool
	strict                      command.Strictness
	encoding                    charset.Encoding
}

var numberRanges = []struct {
	setting  string
	min, max int64
}{
	{"network", 0, wire.AllNetworks - 1}, {"local_network", 0, wire.AllNetworks - 1},
	{"write_priority", automaticLifeSafety + 1, lowestPriority},
}

func optionsOf(s devices.Settings) (o options, err error) {
	o = options{
		instance: uint32(s["instance"].Int64()), localNetwork: uint16(s["local_network"].Int64()), rate: int(s["network_rate"].Int64()),
		alarmMode: s["alarms"].Text(), writePriority: int(s["write_priority"].Int64()),
		follow: s["follow_address"].Bool(), useCOV: s["cov"].Bool(), useTrends: s["trend_logs"].Bool(),
		allowLifeSafety: s["allow_life_safety"].Bool(), allowDoors: s["allow_doors"].Bool(), allowSchedules: s["allow_schedules"].Bool(),
		strict: command.StrictnessOf(s[command.SettingStrict]),
	}
	switch {
	case s["instance"].IsNone():
		return o, devices.BadSetting("instance", "it is missing: give the device's instance number, which banyan discover shows")
	case o.writePriority == minimumOnOff:
		return o, devices.BadSetting("write_priority", "priority 6 belongs to the device's minimum on and off times")
	case !slices.Contains([]string{alarmsRead, alarmsRegister, alarmsOff}, o.alarmMode):
		return o, devices.BadSetting("alarms", "%.40q is not read, register or off", o.alarmMode)
	}

	if o.endpoints, err = endpointsOf(s); err != nil {
		return o, err
	}
	if o.station, err = stationOf(s, o.address); err != nil {
		return o, err
	}
	if o.encoding, err = devices.EncodingOf(s); err != nil {
		return o, err
	}
	o.patterns, err = patternsOf(s["objects"].Text())
	return o, err
}

// endpointsOf parses the endpoint settings. It also checks the ranges of the numeric settings.
func endpointsOf(s devices.Settings) (e endpoints, err error) {
	for _, r := range numberRanges {
		if v := s[r.setting]; !v.IsNone() && (v.Int64() < r.min || v.Int64() > r.max) {
			return e, devices.BadSetting(r.setting, "%d is outside of %d to %d", v.Int64(), r.min, r.max)
		}
	}

	if e.address, err = endpointOf(s, "address"); err != nil {
		return e, err
	}
	if e.bbmd, err = endpointOf(s, "bbmd"); err != nil {
		return e, err
	}
	if e.bbmd.Host == "" && s["bbmd"].Text() != "" {
		return e, devices.BadSetting("bbmd", "the host is missing")
	}

	if text := s["listen"].Text(); text != "" {
		host, port, _ := strings.Cut(text, ":")
		e.listen, err = netip.ParseAddrPort(cmp.Or(host, "0.0.0.0") + ":" + cmp.Or(port, strconv.Itoa(wire.Port)))
		if err != nil || !e.listen.Addr().Is4() {
			return e, devices.BadSetting("listen", "%.60q is not an IPv4 address and a port, like 192.0.2.1:47808 or :47808", text)
		}
	}
	return e, nil
}

func endpointOf(s devices.Settings, name string) (devices.Endpoint, error) {
	text := s[name].Text()
	if text == "" || strings.LastIndexByte(text, ':') == 0 {
		text = "0.0.0.0" + text
	}

	e, err := devices.ParseEndpoint(name, text, wire.Port)
	switch ip, _ := netip.ParseAddr(e.Host); {
	case ip.Is6():
		return e, devices.BadSetting(name, "BACnet/IP needs an IPv4 address")
	case ip.IsUnspecified():
		e.Host = ""
	}
	return e, err
}

func stationOf(s devices.Settings, router devices.Endpoint) (wire.Station, error) {
	station := wire.Station{Network: uint16(s["network"].Int64())}
	text := s["mac"].Text()
	switch {
	case station.Network == 0 && text == "":
		return station, nil
	case station.Network == 0:
		return station, devices.BadSetting("network", "it is missing: mac is an address on a network behind a router")
	case router.Host == "":
		return station, devices.BadSetting("address", "it is missing: network needs the address of its router")
	}

	if n, err := strconv.ParseUint(text, 10, 8); err == nil && n != 255 {
		station.MAC = string([]byte{byte(n)})
		return station, nil
	}
	mac, err := hex.DecodeString(strings.ReplaceAll(text, ":", ""))
	if err != nil || !strings.Contains(strings.Trim(text, ":"), ":") || len(mac) > wire.MaxMAC {
		return station, devices.BadSetting("mac", "%.60q is neither a number from 0 to 254 nor bytes like 0a:00:00:07:ba:c0", text)
	}
	station.MAC = string(mac)
	return station, nil
}

// patternsOf parses the setting objects. It refuses a pattern that can match nothing, because such a
// mistake would remove contexts.
func patternsOf(text string) ([]string, error) {
	patterns := strings.Fields(strings.ReplaceAll(text, ",", " "))
	for _, pattern := range patterns {
		id, named := wire.ObjectNamed(pattern)
		usable := named && id.String() == pattern && objectTypes[id.Type()] != nil
		if _, err := path.Match(pattern, ""); err == nil && strings.ContainsAny(pattern, "*?[") {
			ofType := strings.TrimRight(pattern, "0123456789*?[]^-") + "*"
			for t := range objectTypes {
				usable = usable || matches(ofType, t.Instance(1))
			}
		}
		if !usable {
			return nil, devices.BadSetting("objects", "%.60q matches no supported object: write patterns like analog-*,binary-output-3", pattern)
		}
	}
	return patterns, nil
}

func matches(pattern string, id wire.Object) bool {
	matched, _ := path.Match(pattern, id.String()) // patternsOf has checked it
	return matched
}

// shows reports whether an object gets a context.
func (o *options) shows(id wire.Object) bool {
	chosen := slices.ContainsFunc(o.patterns, func(pattern string) bool { return matches(pattern, id) })
	return objectTypes[id.Type()] != nil && (chosen || len(o.patterns) == 0)
}

// resolve returns an endpoint's address, which has only the port if there is no host.
func resolve(ctx context.Context, e devices.Endpoint) (netip.AddrPort, error) {
	ip, err := netip.ParseAddr(e.Host)
	if err == nil || e.Host == "" {
		return netip.AddrPortFrom(ip, e.Port), nil
	}

	ips, err := net.DefaultResolver.LookupNetIP(ctx, "ip4", e.Host)
	if err != nil {
		return netip.AddrPort{}, devices.NetworkError("resolving "+e.Host, err)
	}
	return netip.AddrPortFrom(ips[0].Unmap(), e.Port), nil
}
