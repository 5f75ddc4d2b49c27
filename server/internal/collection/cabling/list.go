package cabling

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/access"
	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/collection/cabling/graph"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/tree"
)

// site holds the devices of one node that a user may see.
type site struct {
	name       string
	root       model.Path // the path that contains its contexts
	hops       int
	attachment string
	scopes     map[string][]tree.Context // by tenant
	staleSince model.Time                // since when it is stale; 0 if it is not
	cables     int
	nameCounts map[string]int // how many unmonitored neighbours have each name
}

// viewer reads with the rights of one user.
type viewer struct {
	reader
	decider *access.Decider
	who     access.Principal
}

func (v *viewer) may(path model.Path, kind, variable string) bool {
	entity := access.Entity{Path: path, Kind: kind, Name: variable, Sort: model.EntryVariable}
	return v.decider.Decide(access.Question{Principal: v.who, Entity: entity, Need: model.RightView}).Allowed
}

// sites groups the devices that a user sees by their owners. For a device that is mounted twice, it
// uses the shortest route.
func (t *Topology) sites(v *viewer) []*site {
	enter := func(at model.Path) bool { return v.decider.MayMatchBelow(v.who, at) }
	found := findDevices(t.Tree, model.Root, enter)
	slices.SortStableFunc(found, func(a, b tree.Context) int { return len(a.Route) - len(b.Route) })
	type identity struct {
		owner model.NodeID
		id    model.ContextID
	}
	sites, taken := map[model.NodeID]*site{}, map[identity]bool{}
	for _, c := range found {
		owner := tree.Hop{Node: t.ID, Name: t.Name}
		if !controller.Own(&c) {
			owner = c.Route[len(c.Route)-1]
		}
		if taken[identity{owner.Node, c.ID}] || !controller.Sees(v.decider, v.who, &c) {
			continue
		}
		taken[identity{owner.Node, c.ID}] = true
		s := sites[owner.Node]
		if s == nil {
			s = &site{name: owner.Name, root: c.Path, hops: len(c.Route), scopes: map[string][]tree.Context{}, nameCounts: map[string]int{}}
			sites[owner.Node] = s
		}
		for !s.root.Contains(c.Path) {
			s.root = s.root.Parent()
		}
		scope := t.scopeOf(&c)
		s.scopes[scope] = append(s.scopes[scope], c)
		if overlay, stale := t.Tree.Staleness(c.Path); stale && overlay.Before == 0 {
			s.staleSince = overlay.Since
		}
	}
	for _, s := range sites {
		t.locate(v, s)
	}
	return slices.SortedFunc(maps.Values(sites), func(a, b *site) int { return a.root.Compare(b.root) })
}

// scopeOf names the tenant of a device. For a mounted device, it is derived from the path.
func (t *Topology) scopeOf(c *tree.Context) string {
	if controller.Own(c) {
		tenant, _ := isolation.Above(t.Tree, c.Path)
		return tenant.Path.String()
	}
	for at := c.Path.Parent(); !at.IsRoot(); at = at.Parent() {
		if at.Base() == controller.DevicesPath.Base() && at.Parent().Parent().Base() == isolation.Root.Base() {
			return at.Parent().String()
		}
	}
	return ""
}

// locate finds the root of a site, if it exports its /system, and reads its attachment there.
func (t *Topology) locate(v *viewer, s *site) {
	for at := s.root; ; at = at.Parent() {
		path, _ := at.Join(controller.SystemPath)
		if c, exists := t.Tree.Lookup(path); exists && c.Schema.Kind == controller.KindNode && len(c.Route) == s.hops {
			s.root = at
			s.attachment = v.text(&c, variableAttachment)
			return
		}
		if at.IsRoot() {
			return
		}
	}
}

// cables rebuilds the graph of some devices from only what the user may read, so that the result
// reveals nothing else. For local devices it includes remembered cables.
func (t *Topology) cables(v *viewer, s *site, contexts []tree.Context, below model.Path) (rows [][]model.Value) {
	slices.SortFunc(contexts, func(a, b tree.Context) int { return a.Path.Compare(b.Path) })
	list := make([]*graph.Device, len(contexts))
	latest := t.latest.Load()
	for i := range contexts {
		c, d := &contexts[i], &graph.Device{}
		readSettings(d, c)
		if d.Agent {
			v.readIdentity(d, c)
			d.Down = v.sample(c.Path, devices.VariableState).Value.Text() != devices.StateOK
		}
		if n := latest.devices[c.Path]; n != nil && controller.Own(c) {
			v.addKnownSightings(d, n.Devices[n.nodes[c.Path]])
		} else if d.Agent && !controller.Own(c) {
			d.Sightings = v.sightings(d)
			for j := 0; j < len(d.Sightings) && !d.Down; j++ {
				d.Sightings[j].Since = 1 // later than those of the devices that are down
			}
		}
		list[i] = d
	}
	g := graph.Join(list)
	others := make([]string, len(g.Others))
	for i, name := range g.Others {
		s.nameCounts[name]++
		others[i] = strconv.Itoa(s.nameCounts[name]) + ":" + name
	}
	for _, c := range g.Cables {
		a, monitored := list[c.A.Node].Path, c.B.Node < len(list)
		var b, id string
		if monitored {
			b = list[c.B.Node].Path.String()
			id = b
		} else {
			b, id = g.Others[c.B.Node-len(list)], others[c.B.Node-len(list)]
		}
		state := "remembered"
		if s.staleSince != 0 {
			state = "stale"
		} else if c.Seen {
			state = "seen"
		}
		s.cables++
		if below.Contains(a) || monitored && below.Contains(list[c.B.Node].Path) {
			load := v.cableTraffic(c.A.Interface, c.B.Interface)
			rows = append(rows, slices.Concat(texts(s.name, a.String(), c.A.Port, b, c.B.Port, state, strings.Join(c.Protocols, ","),
				pathText(c.A.Interface), pathText(c.B.Interface)), []model.Value{model.Bool(monitored), model.String(id)}, load.cells()))
		}
	}
	return rows
}

// shownColumns are the columns of each table that a listed cable can show.
var shownColumns = map[string][]string{
	tableLLDP: {"port", "port_id", "port_name", "chassis", "system_name", "remote_port", "remote_port_description"},
	tableCDP:  {"interface_index", "device_id", "remote_port"},
}

// addKnownSightings copies a device's known sightings to d, as far as the user may read the rows
// that they came from.
func (v *viewer) addKnownSightings(d, known *graph.Device) {
	d.Chassis = known.Chassis
	d.Names = known.Names
	d.Addresses = known.Addresses
	for _, s := range known.Sightings {
		table := s.Row.Parent().Base()
		row, err := d.Path.Join(model.MustPath("/" + table))
		if err == nil {
			row, err = row.Child(s.Row.Base()) // the device may have been moved since
		}
		if err != nil || slices.ContainsFunc(shownColumns[table], func(column string) bool { return !v.may(row, "snmp."+table, column) }) {
			continue
		}
		if !s.Interface.IsRoot() && !v.may(s.Interface, "snmp."+tableInterfaces, "name") {
			s.Port, s.Interface = s.PortID, model.Root
		}
		d.Sightings = append(d.Sightings, s)
	}
}

func (s *site) row() []model.Value {
	state, detail := "ok", ""
	switch {
	case s.staleSince != 0:
		state = "stale"
		detail = s.name + " is unreachable since " + s.staleSince.Std().UTC().Format(time.RFC3339) + "; its cables and ports are the last known"
	case s.cables == 0 && s.attachment != "":
		state = "hidden"
		detail = s.name + " has cables that its export or your rights hide"
	case s.attachment == attachedUnknown:
		detail = s.name + " " + unknownAttachment + "; " + attachmentHint
	}
	return append(texts(s.name, s.root.String(), state, s.attachment, detail), controller.InstantOrNone(s.staleSince))
}

// unavailable lists the nodes of which the user sees no device, although they may have some: those
// that are unreachable or have sent nothing yet, and those that say that they have cables.
func (t *Topology) unavailable(v *viewer, listed []*site, below model.Path) (rows [][]model.Value) {
	points := controller.MountPoints(t.Tree)
	overlays, _, _, _ := t.Tree.OverlaysSince(^uint64(0))
	for _, o := range overlays {
		points[o.Path] = points[o.Path] || o.Before == 0
	}
	for _, point := range slices.SortedFunc(maps.Keys(points), model.Path.Compare) {
		overlaps := point.Contains(below) || below.Contains(point)
		if !points[point] || !overlaps {
			continue
		}
		visible := v.decider.MayMatchBelow(v.who, point) && v.may(point, controller.KindFolder, "")
		if !visible || slices.ContainsFunc(listed, func(s *site) bool { return point.Contains(s.root) }) {
			continue
		}
		s := &site{name: point.Base(), root: point}
		overlay, stale := t.Tree.Staleness(point)
		system, _ := point.Join(controller.SystemPath)
		if arrived, _ := t.Tree.Children(point, "", 1); stale && overlay.Before == 0 || len(arrived) == 0 {
			rows = append(rows, append(texts(s.name, point.String(), "unavailable", "", s.name+" is not connected, and nothing is known of its cables and ports"), controller.InstantOrNone(overlay.Since)))
		} else if c, exists := t.Tree.Lookup(system); exists && v.text(&c, variableAttachment) != "" {
			s.attachment = v.text(&c, variableAttachment)
			rows = append(rows, s.row())
		}
	}
	return rows
}

func textColumns(names string) (columns []model.Column) {
	for name := range strings.FieldsSeq(names) {
		columns = append(columns, model.Column{Name: name, Type: model.TypeString})
	}
	return columns
}

func texts(all ...string) (row []model.Value) {
	for _, text := range all {
		row = append(row, model.String(text))
	}
	return row
}

func pathText(path model.Path) string {
	if path.IsRoot() {
		return ""
	}
	return path.String()
}
