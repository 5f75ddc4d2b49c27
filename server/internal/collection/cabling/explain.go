package cabling

import (
	"slices"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/collection/cabling/graph"
)

// peerTables are the tables of the shipped SNMP profiles whose rows are routing peers.
var peerTables = []string{"bgp_peers", "bgp_sessions", "bgp_vrf_sessions", "ospf_neighbours"}

// Explain returns the dead device that explains a fault of a local variable, or the root if there is
// none. since is when the fault was first observed. doubt means that the answer depends on polls that
// have not happened yet.
//
// It explains the state of a device that does not answer, a port that is down, and a routing peer.
func (t *Topology) Explain(at model.Address, since model.Time) (cause model.Path, doubt bool) {
	s, r := t.latest.Load(), reader{tree: t.Tree}
	if n := s.devices[at.Path]; n != nil && at.Name == devices.VariableState {
		if cause, doubt = n.explainDevice(n.nodes[at.Path], r.status(at.Path)); doubt {
			t.needPolls(n, n.nodes[at.Path], n.witnesses(n.nodes[at.Path]))
		}
		return cause, doubt
	}
	table := at.Path.Parent()
	n := s.devices[table.Parent()]
	if n == nil || n.attachment == attachedUnknown {
		return model.Root, false
	}
	var far []int
	switch name := table.Base(); {
	case name == tableInterfaces && at.Name == variableOperStatus && r.sample(at.Path, at.Name).Value.Text() != "up":
		far = n.facing[at.Path]
	case slices.Contains(peerTables, name) && at.Name == devices.VariableState:
		if peer, found := n.ByAddress(r.sample(at.Path, "address").Value.Text()); found {
			far = []int{peer}
		}
	}
	polled := r.status(table.Parent()).Polled
	for _, node := range far { // a hub puts several on one port, and one that is alive is enough
		next, unsure := n.causeBehind(node, since, polled)
		if next.IsRoot() && !unsure {
			return model.Root, false
		}
		cause, doubt = next, doubt || unsure
	}
	if doubt {
		t.needPolls(n, n.nodes[table.Parent()], far)
	}
	return cause, doubt
}

// explainDevice returns the dead device that cuts off a device which does not answer.
func (n *network) explainDevice(node int, now graph.Status) (cause model.Path, doubt bool) {
	switch {
	case n.attachment == attachedUnknown || now.State == graph.Alive || now.State == graph.Unpolled:
		return model.Root, false
	case !n.Cabled(node):
		return n.explainService(node, now)
	case now.State == graph.Starting || n.status[node].State != now.State || n.status[node].Since != now.Since:
		return model.Root, true // the snapshot is out of date
	case n.verdicts[node].Behind:
		return n.Devices[n.verdicts[node].Cause].Path, false
	}
	return model.Root, n.verdicts[node].Doubt
}

// explainService explains a device without cables through the cabled device at the same address. If
// that one is itself the cause, it explains only a failed ping: a service may have failed on its own.
func (n *network) explainService(node int, now graph.Status) (cause model.Path, doubt bool) {
	host, found := n.ByAddress(n.Devices[node].Host)
	if !found || !n.Cabled(host) {
		return model.Root, false
	}
	cause, doubt = n.causeBehind(host, now.Since, now.Polled)
	if cause == n.Devices[host].Path && !n.Devices[node].Ping {
		return model.Root, n.verdicts[host].Doubt
	}
	return cause, doubt || now.State == graph.Starting
}

// causeBehind returns the root cause of a fault that an outage of the given node would explain.
func (n *network) causeBehind(node int, since, polled model.Time) (cause model.Path, doubt bool) {
	switch s := n.status[node]; {
	case s.State == graph.Dead && n.verdicts[node].Behind:
		return n.Devices[n.verdicts[node].Cause].Path, false
	case s.State == graph.Dead:
		return n.Devices[node].Path, false
	default:
		return model.Root, s.State != graph.Unpolled && !s.Vouches(since, polled)
	}
}

// Affected returns how many devices are cut off by a dead one.
func (t *Topology) Affected(device model.Path) int { return t.latest.Load().affected[device] }

// Neighbours returns the names of what a port is cabled to, sorted: those that it announces, and
// that of its own context if it is monitored.
func (t *Topology) Neighbours(device, port model.Path) (names []string) {
	n := t.latest.Load().devices[device]
	if n == nil {
		return nil
	}
	for _, node := range n.facing[port] {
		if node < len(n.Devices) {
			names = append(append(names, n.Devices[node].Names...), n.Devices[node].Path.Base())
		} else {
			names = append(names, n.Others[node-len(n.Devices)])
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
