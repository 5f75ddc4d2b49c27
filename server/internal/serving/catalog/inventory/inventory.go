// Package inventory summarises devices for a list, and finds them by IP address, MAC address, serial
// number, model and host name.
//
// It keeps no index: it reads the live tree with the caller's rights, so a search cannot match what
// the caller may not read. It goes by the names of settings and variables, so that a new profile or
// driver needs no code here.
package inventory

import (
	"net"
	"slices"
	"strings"

	"banyan/access"
	"banyan/devices"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// role is what a setting or variable says about a device.
type role uint8

const (
	roleAddress role = iota + 1
	roleMAC
	roleSerial
	roleModel
	roleVersion
	roleName
)

// addressTables are the tables whose column "address" is the device's own. In others, such as those
// of BGP and LLDP, it is a neighbour's.
var addressTables = []string{"addresses", "ipv6_addresses"}

// roleOf returns the role of a variable of a device or of one of its parts, or 0.
func roleOf(name string, part bool) role {
	switch name {
	case "address", "ip_address", "server_address":
		return roleAddress
	case "hardware_address", "bridge_address", "mac_address":
		return roleMAC
	case "serial_number", "chassis_serial_number":
		return roleSerial
	case "model":
		return roleModel
	case "software_version", "software":
		return roleVersion
	case "name", "hostname", "description", "platform":
		if !part {
			return roleName
		}
	}
	return 0
}

// field is a variable that identifies a device.
type field struct {
	model.Address
	role role
}

// Reader reads devices for one request. It is not safe for concurrent use, and must not be called
// from inside Tree.Walk.
type Reader struct {
	tree     *tree.Tree
	decider  *access.Decider
	who      access.Principal
	isDevice func(*model.Schema) bool
	layouts  map[*model.Schema]*layout
	mqtt     map[model.Path]*MQTTDevice // what MQTTDevices has found
}

// layout caches which variables of a schema identify a device, and which may be its key values.
type layout struct {
	device bool
	fields []field // without their paths
	values []string
}

// NewReader returns a reader that ignores the parts that who may not see. The caller checks the right
// to see the devices themselves.
func NewReader(t *tree.Tree, d *access.Decider, who access.Principal, isDevice func(*model.Schema) bool) *Reader {
	return &Reader{tree: t, decider: d, who: who, isDevice: isDevice, layouts: map[*model.Schema]*layout{}}
}

func (r *Reader) layoutOf(s *model.Schema) *layout {
	l := r.layouts[s]
	if l != nil {
		return l
	}
	l = &layout{device: r.isDevice(s)}
	for _, v := range s.Variables {
		if role := roleOf(v.Name, !l.device); role != 0 {
			l.fields = append(l.fields, field{model.Address{Name: v.Name}, role})
		}
	}
	if l.device {
		l.values = keyVariables(s)
	}
	r.layouts[s] = l
	return l
}

// fields returns the visible fields of a device and its parts in the wanted roles, the device's own
// first. A device below it, such as one behind a gateway, is not a part.
func (r *Reader) fields(device model.Path, wanted func(role) bool) []field {
	var fields []field
	var nested model.Path
	descend := func(at model.Path) bool { return at != nested && r.decider.MayMatchBelow(r.who, at) }
	r.tree.Walk(device, descend, func(c *tree.Context) bool {
		l := r.layoutOf(c.Schema)
		if l.device && c.Path != device {
			nested = c.Path
			return true
		}
		for _, f := range l.fields {
			foreign := !l.device && f.Name == "address" && !slices.Contains(addressTables, c.Path.Parent().Base())
			f.Path = c.Path
			if wanted(f.role) && !foreign && controller.Sees(r.decider, r.who, c) {
				fields = append(fields, f)
			}
		}
		return true
	})
	return fields
}

// text returns the last known text of a setting or variable, whatever its quality: a device that is
// down still has its serial number. A secret reads as empty.
func (r *Reader) text(path model.Path, name string) string {
	reading, _ := r.tree.Read(model.Address{Path: path, Name: name})
	return strings.TrimSpace(reading.Sample.Value.Text())
}

// Address returns the host of a device, with its port if it names one. It is empty if that is hidden.
func (r *Reader) Address(c *tree.Context) string {
	_, host := r.address(c)
	return host
}

// Host returns the name or IP address of a device, without a port. It is empty if there is no single one.
func (r *Reader) Host(c *tree.Context) string {
	address := r.Address(c)
	if host, _, err := net.SplitHostPort(address); err == nil {
		address = host
	}
	if strings.ContainsAny(address, "/,") {
		return ""
	}
	return strings.Trim(address, "[]")
}

// address returns the setting that says where a device is, and its host and port.
func (r *Reader) address(c *tree.Context) (name, host string) {
	for _, name := range devices.AddressSettings {
		if c.Schema.SettingIndex(name) < 0 {
			continue
		}
		if text := devices.HostsIn(r.text(c.Path, name)); text != "" {
			return name, text
		}
	}
	return "", ""
}

// Match reports whether a device matches all terms. For each term that is not in the device's path or
// label, it also returns the setting or variable that matched.
func (r *Reader) Match(device model.Path, terms []Term) (matches []*apiv1.DeviceMatch, all bool) {
	c, there := r.tree.Lookup(device)
	if !there {
		return nil, false
	}
	path := strings.ToLower(device.String())
	label := strings.ToLower(c.Label)
	for i := range terms {
		term := &terms[i]
		if term.occursIn(path) || term.occursIn(label) {
			continue
		}
		match := r.find(&c, term)
		if match == nil {
			return nil, false
		}
		same := func(m *apiv1.DeviceMatch) bool {
			return m.GetPath() == match.GetPath() && m.GetName() == match.GetName()
		}
		if !slices.ContainsFunc(matches, same) {
			matches = append(matches, match)
		}
	}
	return matches, true
}

func (r *Reader) find(c *tree.Context, term *Term) *apiv1.DeviceMatch {
	if name, host := r.address(c); term.matches(roleAddress, host) {
		return &apiv1.DeviceMatch{Path: c.Path.String(), Name: name, Value: host}
	}
	for _, f := range r.fields(c.Path, term.concerns) {
		if value := firstLine(r.text(f.Path, f.Name)); term.matches(f.role, value) {
			return &apiv1.DeviceMatch{Path: f.Path.String(), Name: f.Name, Value: value}
		}
	}
	return nil
}
