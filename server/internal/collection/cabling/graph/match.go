package graph

import (
	"net/netip"
	"strings"
)

// ambiguous marks a key of an index that several nodes have.
const ambiguous = -1

// index finds the one node that has a key.
type index map[string]int

func (x index) add(key string, node int) {
	if other, taken := x[key]; taken && other != node {
		node = ambiguous
	}
	if key != "" {
		x[key] = node
	}
}

func (x index) find(key string) (int, bool) {
	node, exists := x[key]
	return node, exists && node != ambiguous
}

// directory looks up the nodes that sightings name.
type directory struct {
	chassis, macs          index
	polled, listed, pinged index // by address: of an agent, in an agent's own table, of a pinged host
	names, hosts           index // by the whole name, and by its first label
	pingedNames            index
	announcers             map[string]string // by name: the chassis that announces it; empty if several do
}

// address normalizes an IP address that can identify a device. For any other text it returns "".
func address(text string) string {
	a, err := netip.ParseAddr(text)
	if err != nil {
		return ""
	}
	a = a.Unmap()
	localhost := a == netip.IPv6Loopback() || a.String() == "127.0.0.1"
	if a.IsUnspecified() || a.IsLinkLocalUnicast() || localhost {
		return ""
	}
	return a.String()
}

// hostName returns a system name in lower case, without the serial number that NX-OS appends.
func hostName(name string) string {
	if at := strings.IndexByte(name, '('); at > 0 && strings.HasSuffix(name, ")") {
		name = name[:at]
	}
	name = strings.TrimSuffix(strings.ToLower(strings.TrimSpace(name)), ".")
	if _, err := netip.ParseAddr(name); err == nil || firstLabel(name) == "localhost" {
		return ""
	}
	return name
}

func firstLabel(name string) string {
	label, _, _ := strings.Cut(name, ".")
	return label
}

func newDirectory(devices []*Device) *directory {
	d := &directory{index{}, index{}, index{}, index{}, index{}, index{}, index{}, index{}, map[string]string{}}
	for n, device := range devices {
		d.chassis.add(canonical(device.Chassis), n)
		for i := range device.Ports {
			d.macs.add(strings.TrimPrefix(hexMAC(device.Ports[i].MAC), "000000000000"), n)
		}
		for _, a := range device.Addresses {
			d.listed.add(address(a), n)
		}
		for _, name := range device.Names {
			d.names.add(hostName(name), n)
			d.hosts.add(firstLabel(hostName(name)), n)
		}
		if device.Agent {
			d.polled.add(address(device.Host), n)
		} else if device.Ping {
			d.pinged.add(address(device.Host), n)
			d.pingedNames.add(hostName(device.Host), n)
			d.pingedNames.add(firstLabel(hostName(device.Host)), n)
		}
		for i := range device.Sightings {
			s := &device.Sightings[i]
			if name, chassis := hostName(s.Name), canonical(s.Chassis); chassis != "" && s.Lost == 0 {
				if other, taken := d.announcers[name]; taken && other != chassis {
					chassis = ""
				}
				d.announcers[name] = chassis
			}
		}
	}
	return d
}

// byAddress returns the device that has an address. sure is false if the address is only in the
// device's own table, where many hosts have the same private ones.
func (d *directory) byAddress(text string) (node int, sure, found bool) {
	a := address(text)
	if _, exists := d.polled[a]; exists {
		node, found = d.polled.find(a)
		return node, true, found
	}
	if node, found = d.listed.find(a); found {
		return node, false, true
	}
	node, found = d.pinged.find(a)
	return node, true, found
}

// byName returns the only device that has a name. The domain counts if both names have one.
func (d *directory) byName(name string) (int, bool) {
	name = hostName(name)
	if chassis, announced := d.announcers[name]; announced && chassis == "" {
		return 0, false
	}
	short := firstLabel(name)
	n, found := d.hosts.find(short)
	switch _, known := d.names[name]; {
	case name != short && known:
		return d.names.find(name)
	case name != short && found:
		_, found = d.names.find(short)
	}
	if _, known := d.hosts[short]; !known {
		return d.pingedNames.find(name)
	}
	return n, found
}

// match returns the monitored device that a sighting of the device at near names.
func (d *directory) match(devices []*Device, near int, s *Sighting) (int, bool) {
	chassis := canonical(s.Chassis)
	if n, found := d.chassis.find(chassis); found {
		return n, true
	}
	// A device that announces another chassis ID is not the one that was seen.
	fits := func(n int) bool {
		if n == near {
			return false
		}
		return chassis == "" || devices[n].Chassis == "" || canonical(devices[n].Chassis) == chassis
	}
	if n, found := d.macs.find(chassis); found && n != near {
		return n, true
	}
	for _, a := range s.Addresses {
		n, sure, found := d.byAddress(a)
		certain := sure && n != near
		if found && (certain || fits(n)) {
			return n, true
		}
	}
	if n, found := d.chassis.find(hexMAC(s.Name)); found && fits(n) { // some use it as their CDP device ID
		return n, true
	}
	n, found := d.byName(s.Name)
	return n, found && fits(n)
}
