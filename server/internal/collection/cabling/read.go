package cabling

import (
	"cmp"
	"net"
	"net/url"
	"slices"
	"strings"

	"banyan/devices"
	"banyan/internal/text/clip"
	"banyan/model"
	"banyan/server/internal/collection/cabling/graph"
	"banyan/tree"
)

// The tables of the shipped SNMP profiles that the graph is made from.
const (
	tableInterfaces = "interfaces"
	tableLLDP       = "neighbours"
	tableCDP        = "cdp_neighbours"

	variableOperStatus = "oper_status"
	// maxText bounds a name or an ID, in bytes. LLDP allows 255, which is twice that in hexadecimal.
	maxText = 510
)

// reader reads devices from the tree. It accepts values of any quality, because a device that is down
// keeps what it last reported.
type reader struct {
	tree *tree.Tree
	sees func(c *tree.Context, variable string) bool // nil sees everything
}

func (r reader) sample(path model.Path, name string) model.Sample {
	reading, _ := r.tree.Read(model.Address{Path: path, Name: name})
	return reading.Sample
}

// redact clears a sample that the user may not see. It checks the type too, since a profile or a
// provider can declare any.
func (r reader) redact(s *model.Sample, c *tree.Context, name string, t model.Type) {
	if s.Value.Type() != t || r.sees != nil && !r.sees(c, name) {
		*s = model.Sample{}
	}
}

func (r reader) visible(c *tree.Context, name string, t model.Type) model.Sample {
	s := r.sample(c.Path, name)
	r.redact(&s, c, name, t)
	return s
}

func (r reader) value(c *tree.Context, name string, t model.Type) model.Value {
	return r.visible(c, name, t).Value
}

func (r reader) text(c *tree.Context, name string) string {
	return bounded(r.value(c, name, model.TypeString).Text())
}

func bounded(text string) string {
	return clip.Prefix(text, maxText)
}

func (r reader) number(c *tree.Context, name string) int64 {
	return r.value(c, name, model.TypeInt64).Int64()
}

func (r reader) rows(device model.Path, table string) (rows []*tree.Context) {
	folder, err := device.Child(table)
	if err != nil {
		return nil
	}
	r.tree.Walk(folder, func(at model.Path) bool { return at == folder }, func(c *tree.Context) bool {
		if row := *c; c.Path != folder {
			rows = append(rows, &row)
		}
		return true
	})
	slices.SortFunc(rows, func(a, b *tree.Context) int { return a.Path.Compare(b.Path) })
	return rows
}

// status reads whether a device answers, and since when.
func (r reader) status(path model.Path) graph.Status {
	// Read in this order, so that a poll that fails meanwhile is not mistaken for a successful one.
	took := r.sample(path, devices.VariableLastPollDuration)
	state := r.sample(path, devices.VariableState)
	s := graph.Status{Since: r.sample(path, devices.VariableStateSince).Value.Time()}
	if !took.Value.IsNone() {
		s.Polled = took.Source - model.Time(took.Value.Duration())
	}
	switch text := state.Value.Text(); {
	case state.Quality.Level != model.Good || text == devices.StateStarting || text == "":
		s.State = graph.Starting
	case text == devices.StateOK:
		s.State = graph.Alive
	case text == devices.StateNoResponse:
		s.State = graph.Dead
	}
	return s
}

// portDown reports whether an interface has no link.
func (r reader) portDown(port model.Path) bool {
	switch r.sample(port, variableOperStatus).Value.Text() {
	case "down", "lowerLayerDown", "notPresent":
		return true
	}
	return false
}

// readSettings sets the fields of d that come from the device's settings.
func readSettings(d *graph.Device, c *tree.Context) {
	d.Path = c.Path
	d.Agent = c.Schema.Kind == "snmp"
	d.Ping = c.Schema.Kind == "ping"
	d.Host = cmp.Or(c.SettingNamed("address").Text(), c.SettingNamed("host").Text())
	if u, err := url.Parse(c.SettingNamed("url").Text()); err == nil && d.Host == "" {
		d.Host = u.Hostname()
	} else if host, _, err := net.SplitHostPort(d.Host); err == nil {
		d.Host = host
	}
	d.Host = strings.Trim(d.Host, "[]")
}

// readIdentity reads the IDs, names and addresses by which neighbours know a device, and its ports.
func (r reader) readIdentity(d *graph.Device, c *tree.Context) {
	d.Chassis = r.text(c, "lldp_chassis")
	d.Names = nil
	d.Addresses = nil
	for _, variable := range []string{"name", "lldp_name", "cdp_name"} {
		if name := r.text(c, variable); name != "" && !slices.Contains(d.Names, name) {
			d.Names = append(d.Names, name)
		}
	}
	for _, row := range slices.Concat(r.rows(c.Path, "addresses"), r.rows(c.Path, "ipv6_addresses")) {
		d.Addresses = append(d.Addresses, r.text(row, "address"))
	}
	d.Ports = r.ports(c.Path)
}

// portVariables are those by which neighbours can name a port.
var portVariables = []string{"index", "name", "description", "alias", "hardware_address"}

func (r reader) ports(device model.Path) (ports []graph.Port) {
	r.interfaces(device, portVariables, func(row *interfaceRow) {
		if name := row.text(1); name != "" {
			ports = append(ports, graph.Port{
				Path: row.Path, Index: row.value(0, model.TypeInt64).Int64(), Name: name,
				Description: row.text(2), Alias: row.text(3), MAC: row.text(4),
			})
		}
	})
	slices.SortFunc(ports, func(a, b graph.Port) int { return a.Path.Compare(b.Path) })
	return ports
}

// interfaceRow is an interface with the samples of some variables, which are not redacted yet.
type interfaceRow struct {
	*tree.Context
	reader  reader
	names   []string
	samples []model.Sample
}

func (r *interfaceRow) value(i int, t model.Type) model.Value {
	r.reader.redact(&r.samples[i], r.Context, r.names[i], t)
	return r.samples[i].Value
}

func (r *interfaceRow) text(i int) string { return bounded(r.value(i, model.TypeString).Text()) }

// interfaces visits the interfaces of a device in no particular order. The row is reused, and visit
// must not call the tree.
func (r reader) interfaces(device model.Path, names []string, visit func(*interfaceRow)) {
	folder, err := device.Child(tableInterfaces)
	if err != nil {
		return
	}
	row := &interfaceRow{reader: r, names: names}
	r.tree.ReadRows(folder, names, func(c *tree.Context, samples []model.Sample) {
		row.Context, row.samples = c, samples
		visit(row)
	})
}

// sightings reads the neighbours of a device. Some agents list a neighbour until it ages out even
// if its port is down; those are left out.
func (r reader) sightings(d *graph.Device) []graph.Sighting {
	all := r.lldp(d)
	for _, row := range r.rows(d.Path, tableCDP) {
		index := r.value(row, "interface_index", model.TypeInt64)
		s := graph.Sighting{Protocol: "cdp", Row: row.Path, Port: index.String(), Name: r.text(row, "device_id"), RemotePort: r.text(row, "remote_port")}
		if p := graph.ByIndex(d.Ports, index.Int64()); p != nil {
			s.Port, s.Interface = p.Name, p.Path
		}
		if address := r.text(row, "address"); address != "" {
			s.Addresses = []string{address}
		}
		if s.Name != "" && !index.IsNone() {
			all = append(all, s)
		}
	}
	return slices.DeleteFunc(all, func(s graph.Sighting) bool { return !s.Interface.IsRoot() && r.portDown(s.Interface) })
}

func (r reader) lldp(d *graph.Device) (all []graph.Sighting) {
	rows := r.rows(d.Path, tableLLDP)
	if len(rows) == 0 {
		return nil
	}
	addresses, bridge := map[[2]int64][]string{}, map[int64]int64{}
	for _, row := range r.rows(d.Path, "neighbour_addresses") {
		key := [2]int64{r.number(row, "port"), r.number(row, "number")}
		addresses[key] = append(addresses[key], r.text(row, "address"))
	}
	for _, row := range r.rows(d.Path, "ports") {
		bridge[r.number(row, "port")] = r.number(row, "interface_index")
	}
	for _, row := range rows {
		port := r.number(row, "port")
		s := graph.Sighting{
			Protocol: "lldp", Row: row.Path, PortID: r.text(row, "port_id"), Chassis: r.text(row, "chassis"), Name: r.text(row, "system_name"),
			Addresses: addresses[[2]int64{port, r.number(row, "number")}], RemotePort: r.text(row, "remote_port"), RemoteDescription: r.text(row, "remote_port_description"),
		}
		s.Port, s.Interface = graph.LocalPort(d.Ports, bridge, port, s.PortID, r.text(row, "port_name"))
		if s.Chassis != "" {
			all = append(all, s)
		}
	}
	return all
}
