package graph

import (
	"cmp"
	"slices"
	"strconv"

	"banyan/model"
)

// Graph is a network. Its nodes are numbered: first the devices, then the neighbours that are not
// monitored. It is immutable.
type Graph struct {
	Devices []*Device
	Others  []string // the names of the nodes that are not monitored
	Cables  []Cable
	// Far has, for each device and each of its sightings, the node that was seen, or Moved.
	Far [][]int

	directory *directory
	adjacent  [][]int
}

// Moved marks a sighting that is no longer reported, and one of whose ports now has another cable.
const Moved = -1

// End is one end of a cable.
type End struct {
	Node      int
	Port      string
	Interface model.Path // the root if it is not known

	certain bool // Port is the name that the node's own sightings use
	byIndex bool // Port is an ifIndex, and other sightings may have a name for it
}

// Cable joins two ports. A is a device, and the lower node.
type Cable struct {
	A, B      End
	Protocols []string // sorted
	Seen      bool     // a device that answers reports it; otherwise it is remembered

	since model.Time // when it was first reported
}

// Join builds the graph of some devices, which must not be modified afterwards.
func Join(devices []*Device) *Graph {
	g := &Graph{Devices: devices, Far: make([][]int, len(devices)), directory: newDirectory(devices)}
	g.identify()
	var views []Cable // one for each sighting, in order
	for n, d := range devices {
		for i := range d.Sightings {
			s := &d.Sightings[i]
			views = append(views, Cable{
				A: End{n, s.Port, s.Interface, true, s.byIndex()}, B: g.farEnd(g.Far[n][i], s),
				Protocols: []string{s.Protocol}, Seen: s.Lost == 0 && !d.Down, since: s.Since,
			})
		}
	}
	g.merge(g.withoutMoved(views))
	g.adjacent = make([][]int, g.Nodes())
	for _, c := range g.Cables {
		g.adjacent[c.A.Node] = append(g.adjacent[c.A.Node], c.B.Node)
		g.adjacent[c.B.Node] = append(g.adjacent[c.B.Node], c.A.Node)
	}
	return g
}

// Nodes is the number of nodes.
func (g *Graph) Nodes() int { return len(g.Devices) + len(g.Others) }

// Cabled reports whether a node has a cable.
func (g *Graph) Cabled(node int) bool { return len(g.adjacent[node]) > 0 }

// ByAddress returns the only device that has an IP address.
func (g *Graph) ByAddress(text string) (int, bool) {
	node, _, found := g.directory.byAddress(text)
	return node, found
}

// farEnd names the port of a neighbour as the neighbour itself does.
func (g *Graph) farEnd(far int, s *Sighting) End {
	end := End{Node: far, Port: readable(s.RemotePort)}
	_, err := strconv.Atoi(s.RemotePort)
	numberOrMAC := err == nil && far < len(g.Devices) || hexMAC(s.RemotePort) != ""
	if numberOrMAC && s.RemoteDescription != "" {
		end.Port = s.RemoteDescription
	}
	if far >= len(g.Devices) {
		return end
	}
	d := g.Devices[far]
	if p := findPort(d.Ports, s.RemotePort, s.RemoteDescription); p != nil {
		return End{far, p.Name, p.Path, true, false}
	}
	var own *Sighting
	for i := range d.Sightings {
		if o := &d.Sightings[i]; samePort(o.PortID, s.RemotePort) && hexMAC(o.PortID) == "" {
			own = o
		}
	}
	if own != nil {
		return End{far, own.Port, own.Interface, true, false}
	}
	return end
}

// socket is a port of a node.
type socket struct {
	node int
	port string
}

func (e End) socket() socket { return socket{e.Node, e.Port} }

// withoutMoved leaves out the views that are only remembered, and one of whose ports has since been
// cabled to somewhere else. A view is a cable as one sighting reports it.
func (g *Graph) withoutMoved(views []Cable) (kept []Cable) {
	type plug struct {
		to    End
		since model.Time
	}
	plugs := map[socket][]plug{}
	for _, v := range views {
		if v.Seen {
			plugs[v.A.socket()] = append(plugs[v.A.socket()], plug{v.B, v.since})
			plugs[v.B.socket()] = append(plugs[v.B.socket()], plug{v.A, v.since})
		}
	}
	taken := func(at, to End, since model.Time) bool {
		return at.certain && slices.ContainsFunc(plugs[at.socket()], func(p plug) bool {
			return p.since > since && (p.to.Node != to.Node || p.to.differsFrom(to))
		})
	}
	for n := range g.Far {
		for i := range g.Far[n] {
			v := views[0]
			views = views[1:]
			if !v.Seen && (taken(v.A, v.B, v.since) || taken(v.B, v.A, v.since)) {
				g.Far[n][i] = Moved
			} else {
				kept = append(kept, v)
			}
		}
	}
	return kept
}

// merge merges the views that join the same nodes and share a port into one cable.
func (g *Graph) merge(views []Cable) {
	between := map[[2]int][]Cable{}
	for _, v := range views {
		if v.B.Node < v.A.Node || v.B.Node == v.A.Node && v.B.Port < v.A.Port {
			v.A, v.B = v.B, v.A
		}
		pair := [2]int{v.A.Node, v.B.Node}
		at := slices.IndexFunc(between[pair], func(c Cable) bool {
			if c.A.matches(v.A) && !c.B.differsFrom(v.B) {
				return true
			}
			return c.B.matches(v.B) && !c.A.differsFrom(v.A)
		})
		if at < 0 {
			between[pair] = append(between[pair], v)
		} else {
			between[pair][at].absorb(v)
		}
	}
	for _, cables := range between {
		g.Cables = append(g.Cables, pairUp(cables)...)
	}
	slices.SortFunc(g.Cables, func(x, y Cable) int {
		return cmp.Or(x.A.Node-y.A.Node, cmp.Compare(len(x.A.Port), len(y.A.Port)), cmp.Compare(x.A.Port, y.A.Port), x.B.Node-y.B.Node, cmp.Compare(x.B.Port, y.B.Port))
	})
}

// matches reports whether two ends at one node have the same name, in any form. Two known interfaces
// match only if their names are equal.
func (e End) matches(o End) bool {
	if !e.Interface.IsRoot() && !o.Interface.IsRoot() {
		return e.Port == o.Port
	}
	return samePort(e.Port, o.Port)
}

// differsFrom reports whether two ends are certainly different ports.
func (e End) differsFrom(o End) bool {
	canCompare := e.certain && o.certain && e.byIndex == o.byIndex
	return canCompare && !e.matches(o)
}

// better reports whether e names a port better than o does.
func (e End) better(o End) bool {
	addsName := o.byIndex && !e.byIndex
	addsInterface := o.Interface.IsRoot() && !e.Interface.IsRoot()
	improves := !o.certain || addsName || addsInterface
	return e.certain && improves
}

// absorb merges another view of the same cable into c.
func (c *Cable) absorb(v Cable) {
	if v.A.better(c.A) {
		c.A = v.A
	}
	if v.B.better(c.B) {
		c.B = v.B
	}
	c.Protocols = slices.Compact(slices.Sorted(slices.Values(slices.Concat(c.Protocols, v.Protocols))))
	c.Seen = c.Seen || v.Seen
}

// pairUp joins the two halves of a cable of which neither end knows the other's port. If there are
// several such halves, they cannot be paired, so only those of the side that has more are returned.
func pairUp(cables []Cable) []Cable {
	var whole, fromA, fromB []Cable
	for _, c := range cables {
		switch {
		case c.A.certain == c.B.certain:
			whole = append(whole, c)
		case c.A.certain:
			fromA = append(fromA, c)
		default:
			fromB = append(fromB, c)
		}
	}
	if len(fromA) == 1 && len(fromB) == 1 {
		fromA[0].absorb(fromB[0])
	}
	if len(fromB) > len(fromA) {
		return append(whole, fromB...)
	}
	return append(whole, fromA...)
}

// Host returns the nodes that have one of the MAC addresses of a host, as their chassis ID or on a
// port that a neighbour sees.
func (g *Graph) Host(macs map[string]bool) (nodes []int) {
	for n, d := range g.Devices {
		for i := range d.Sightings {
			if s, far := &d.Sightings[i], g.Far[n][i]; far != Moved && (macs[MAC(s.Chassis)] || macs[MAC(s.RemotePort)]) {
				nodes = append(nodes, far)
			}
		}
		if macs[MAC(d.Chassis)] && g.Cabled(n) {
			nodes = append(nodes, n)
		}
	}
	return nodes
}
