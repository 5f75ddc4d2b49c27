package graph

import (
	"slices"
	"time"

	"banyan/model"
)

// State says whether a node of the graph answers polls.
type State uint8

// The states. Paths lead through every node that is not Dead.
const (
	Unpolled State = iota // not monitored, disabled or suspended
	Starting              // not polled yet
	Alive
	Dead
)

// Status is the state of a node with its times.
type Status struct {
	State  State
	Since  model.Time // of the state
	Polled model.Time // when its latest poll began
}

// Settle is how long the devices behind another may stay unresponsive after it has recovered.
const Settle = model.Time(10 * time.Second)

// Vouches reports whether a device is ruled out as the cause of a fault next to it. The fault began
// at since, and was last observed by a poll that began at polled. The device must have answered after
// the fault began, and the fault must have outlasted any outage of the device itself.
func (s Status) Vouches(since, polled model.Time) bool {
	answeredSince := s.State == Alive && s.Polled > since
	faultOutlasted := s.Since <= since || polled > s.Since+Settle
	return answeredSince && faultOutlasted
}

// Verdict says why a node is dead. The zero value means that nothing else explains it.
type Verdict struct {
	Doubt  bool // the neighbours on the way to it have not been polled since it failed
	Behind bool // it is cut off
	Cause  int  // the nearest node that cuts it off, and is not cut off itself
}

// Outage finds the cause of each dead node, as seen from a host that is plugged into the attached
// nodes or is one of the self nodes. status has an entry for each node.
//
// A node is behind others if there is a path to it, every path leads through a dead node, and no
// neighbour that answers shows that there is a way to it after all.
func (g *Graph) Outage(status []Status, attached, self []int) []Verdict {
	status = slices.Clone(status)
	for _, n := range self {
		status[n] = Status{} // it forwards the node's polls even if its agent is dead
	}
	roots := slices.Concat(attached, self)
	known := g.breadthFirst(roots, func(int) bool { return true })
	reached := g.breadthFirst(roots, func(n int) bool { return status[n].State != Dead })
	direct := g.breadthFirst(roots, func(n int) bool { return status[n].State == Unpolled })
	verdicts, witnesses := make([]Verdict, len(status)), map[int]*[]int{}
	var causes []int
	for n, s := range status {
		if s.State != Dead || known[n] < 0 {
			continue
		}
		own := direct[n] >= 0 || slices.ContainsFunc(g.adjacent[n], func(next int) bool {
			return slices.ContainsFunc(g.witnesses(status, next, witnesses), func(w int) bool { return status[w].Vouches(s.Since, s.Polled) })
		})
		if own || reached[n] >= 0 {
			verdicts[n].Doubt = !own
			causes = append(causes, n)
		}
	}
	for n, cause := range g.breadthFirst(causes, func(n int) bool { return reached[n] < 0 || status[n].State == Dead }) {
		if status[n].State == Dead && cause >= 0 && cause != n {
			verdicts[n] = Verdict{Behind: true, Cause: cause}
		}
	}
	return verdicts
}

// breadthFirst searches from the starts, and continues only from the nodes that pass. It returns for
// each node the nearest of the starts, or -1 if none leads to it.
func (g *Graph) breadthFirst(starts []int, passes func(int) bool) []int {
	from := slices.Repeat([]int{-1}, g.Nodes())
	for _, n := range starts {
		from[n] = n
	}
	for queue := slices.Clone(starts); len(queue) > 0; queue = queue[1:] {
		if !passes(queue[0]) {
			continue
		}
		for _, next := range g.adjacent[queue[0]] {
			if from[next] < 0 {
				from[next] = from[queue[0]]
				queue = append(queue, next)
			}
		}
	}
	return from
}

// Witnesses returns the nodes whose polls tell whether a node is cut off.
func (g *Graph) Witnesses(status []Status, n int) (nodes []int) {
	found := map[int]*[]int{}
	for _, next := range g.adjacent[n] {
		nodes = append(nodes, g.witnesses(status, next, found)...)
	}
	return nodes
}

// witnesses returns a node itself if it is polled, and otherwise the polled nodes around the
// unpolled region that it is part of. The nodes of a region share their entry in found.
func (g *Graph) witnesses(status []Status, n int, found map[int]*[]int) []int {
	if status[n].State != Unpolled {
		return []int{n}
	}
	if found[n] == nil {
		around := new([]int)
		found[n] = around
		for queue := []int{n}; len(queue) > 0; queue = queue[1:] {
			for _, next := range g.adjacent[queue[0]] {
				if status[next].State == Alive {
					*around = append(*around, next)
				} else if status[next].State == Unpolled && found[next] == nil {
					found[next] = around
					queue = append(queue, next)
				}
			}
		}
	}
	return *found[n]
}

// Relearn is how long devices may take to report each other again after one of them has come back:
// three of CDP's announcements, which are rarer than those of LLDP.
const Relearn = model.Time(3 * time.Minute)

// Forgets reports whether a lost sighting of a device is of a cable that is really gone, rather than
// one whose far end has died. portDown says that the device's own port is down.
func (g *Graph) Forgets(status []Status, near, sighting int, portDown bool) bool {
	s, far := &g.Devices[near].Sightings[sighting], g.Far[near][sighting]
	if far == Moved || s.Lost == 0 {
		return far == Moved
	}
	wait := Relearn
	if portDown {
		wait = Settle
	}
	// A device that has been up since before the loss needs no time to learn its neighbours again.
	settled := func(n int) bool {
		at := status[n]
		return at.State == Alive && (at.Polled > at.Since+wait || at.Since+Settle < s.Lost)
	}
	answers := func(n int) bool { return settled(n) && status[n].Polled > s.Lost && settled(near) }
	if far < len(g.Devices) {
		return answers(far) || status[far].State == Unpolled && status[near].Polled > s.Lost+Relearn
	}
	// A neighbour that is not monitored matters only as the way to other devices that see it.
	beyond := false
	for _, c := range g.Cables {
		if c.B.Node != far || c.A.Node == near || !g.reports(c.A.Node, far) {
			continue
		}
		beyond = true
		if answers(c.A.Node) {
			return true
		}
	}
	return !beyond
}

// reports reports whether a device had a node among its neighbours when it last answered.
func (g *Graph) reports(device, node int) bool {
	for i, far := range g.Far[device] {
		if far == node && g.Devices[device].Sightings[i].Lost == 0 {
			return true
		}
	}
	return false
}
