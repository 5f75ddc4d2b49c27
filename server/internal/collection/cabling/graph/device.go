// Package graph joins what devices report about their neighbours into cables, and computes which
// devices are cut off by which. It does no I/O and knows nothing of sites or rights: its caller
// passes the devices of one network.
package graph

import (
	"encoding/hex"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"banyan/model"
)

// Device is what is known of one monitored device. Its JSON form is stored.
type Device struct {
	Path  model.Path `json:"-"`
	Host  string     `json:"-"` // the address or name at which it is polled
	Agent bool       `json:"-"` // it is polled by SNMP
	Ping  bool       `json:"-"` // it is pinged, so no response means that the whole host is down
	Down  bool       `json:"-"` // it does not answer, so its sightings are from an earlier poll
	Ports []Port     `json:"-"`

	Chassis   string     `json:"chassis,omitempty"`
	Names     []string   `json:"names,omitempty"`
	Addresses []string   `json:"addresses,omitempty"`
	Sightings []Sighting `json:"sightings,omitempty"`
}

// Port is a network interface.
type Port struct {
	Path                          model.Path
	Index                         int64 // ifIndex
	Name, Description, Alias, MAC string
}

// Sighting is a neighbour that a device reports, or once reported, on one of its ports.
type Sighting struct {
	Protocol  string     `json:"protocol"`
	Row       model.Path `json:"row"`                // where it was read
	Port      string     `json:"port"`               // name of the local port
	PortID    string     `json:"port_id,omitempty"`  // as the device announces it
	Interface model.Path `json:"interface,omitzero"` // of the local port, if that is known

	Chassis           string   `json:"chassis,omitempty"`
	Name              string   `json:"name,omitempty"`
	Addresses         []string `json:"addresses,omitempty"`
	RemotePort        string   `json:"remote_port,omitempty"`
	RemoteDescription string   `json:"remote_description,omitempty"`

	Since model.Time `json:"since"`          // when it was first reported
	Lost  model.Time `json:"lost,omitempty"` // since when it is no longer reported
}

// same reports whether two sightings of one device are of the same cable.
func (s *Sighting) same(o *Sighting) bool {
	samePorts := s.Port == o.Port && s.RemotePort == o.RemotePort
	sameDevice := s.Chassis == o.Chassis && (s.Chassis != "" || s.Name == o.Name)
	return s.Protocol == o.Protocol && samePorts && sameDevice
}

// byIndex reports whether the local port is known only by its ifIndex, which is all that CDP tells.
func (s *Sighting) byIndex() bool {
	return s.Protocol == "cdp" && s.Interface.IsRoot() && strings.Trim(s.Port, "0123456789") == ""
}

// Remember returns the current sightings, followed by the earlier ones that are no longer reported.
func Remember(earlier, current []Sighting, now model.Time) []Sighting {
	all := slices.Clone(current)
	onPort := map[string][]int{}
	for i := range all {
		all[i].Since = now
		onPort[all[i].Port] = append(onPort[all[i].Port], i)
	}
	for _, old := range earlier {
		here := onPort[old.Port]
		if at := slices.IndexFunc(here, func(i int) bool { return all[i].same(&old) }); at >= 0 {
			all[here[at]].Since = old.Since
			continue
		}
		if old.Lost == 0 {
			old.Lost = now
		}
		all = append(all, old)
	}
	return all
}

// MAC returns an ID as 12 hexadecimal digits if it can be a MAC address, and otherwise "". An ID
// whose six bytes happen to be printable arrives as text.
func MAC(id string) string {
	if len(id) == 6 {
		return hex.EncodeToString([]byte(id))
	}
	return hexMAC(id)
}

var macSeparators = strings.NewReplacer(":", "", "-", "", ".", "", " ", "")

func hexMAC(id string) string {
	if len(id) < 12 || len(id) > 17 {
		return ""
	}
	digits := strings.ToLower(macSeparators.Replace(id))
	if raw, err := hex.DecodeString(digits); err != nil || len(raw) != 6 {
		return ""
	}
	return digits
}

// canonical returns one form for all spellings of an ID.
func canonical(id string) string {
	if mac := MAC(id); mac != "" {
		return mac
	}
	return id
}

// readable writes a MAC address with colons, and leaves any other ID as it is.
func readable(id string) string {
	m := hexMAC(id)
	if m == "" {
		return id
	}
	return strings.Join([]string{m[:2], m[2:4], m[4:6], m[6:8], m[8:10], m[10:]}, ":")
}

// uniquePort returns the only port that is wanted, or nil if there are none or several.
func uniquePort(ports []Port, wanted func(*Port) bool) (found *Port) {
	for i := range ports {
		if wanted(&ports[i]) {
			if found != nil {
				return nil
			}
			found = &ports[i]
		}
	}
	return found
}

// ByIndex returns the port with an ifIndex, or nil.
func ByIndex(ports []Port, index int64) *Port {
	return uniquePort(ports, func(p *Port) bool { return p.Index == index })
}

// findPort returns the port that an LLDP or CDP port ID, or else a port description, refers to.
func findPort(ports []Port, id, description string) *Port {
	mac := MAC(id)
	for _, try := range []struct {
		text   string
		wanted func(*Port) bool
	}{
		{id, func(p *Port) bool { return p.Name == id }},
		{id, func(p *Port) bool { return p.Description == id }},
		{id, func(p *Port) bool { return samePort(id, p.Name) }},
		{mac, func(p *Port) bool { return hexMAC(p.MAC) == mac }},
		{description, func(p *Port) bool { return p.Name == description || p.Description == description }},
		{id, func(p *Port) bool { return p.Alias == id }},
		{description, func(p *Port) bool { return p.Alias == description }},
	} {
		if try.text == "" {
			continue
		}
		if p := uniquePort(ports, try.wanted); p != nil {
			return p
		}
	}
	return nil
}

// abbreviates reports whether short is an abbreviation of long. For example, Gi0/1, "Gig 0/1" and
// GE0/1 all abbreviate GigabitEthernet0/1.
func abbreviates(short, long string) bool {
	i := strings.IndexAny(short, "0123456789")
	j := strings.IndexAny(long, "0123456789")
	if i < 2 || j < 2 || short[i:] != long[j:] {
		return false
	}
	short, long = strings.TrimSpace(short[:i]), long[:j]
	if len(short) < 2 {
		return false
	}
	isPrefix := len(short) <= len(long) && strings.EqualFold(short, long[:len(short)])
	return isPrefix || short == strings.Join(strings.FieldsFunc(long, unicode.IsLower), "")
}

// samePort reports whether two port names are equal, or one abbreviates the other.
func samePort(a, b string) bool {
	equal := a != "" && a == b
	return equal || abbreviates(a, b) || abbreviates(b, a)
}

// LocalPort returns the name of the port that an LLDP port number stands for, and its interface if
// that is known. The number is that of the bridge port where the device has one, and the ifIndex
// otherwise. Many agents follow neither rule, so the announced ID and description come first.
func LocalPort(ports []Port, bridge map[int64]int64, number int64, id, description string) (string, model.Path) {
	p := findPort(ports, id, description)
	// A name that no port has is that of an interface which the device's settings leave out.
	_, err := strconv.Atoi(id)
	isName := err != nil && id != "" && hexMAC(id) == ""
	if p == nil && !isName {
		index, bridged := bridge[number]
		if !bridged {
			index = number
		}
		p = ByIndex(ports, index)
	}
	if p != nil {
		return p.Name, p.Path
	}
	if id == "" || hexMAC(id) != "" { // several ports may share a MAC address
		id = strconv.FormatInt(number, 10)
	}
	return id, model.Root
}
