package graph

import (
	"cmp"
	"slices"
	"strconv"
)

// unidentified stands for the node of a sighting until that is found.
const unidentified = -2

// identify finds the node of each sighting. One that names no device can still be of a cable that
// is reported under another name, by the other protocol or from the other end. Of the rest, those
// with a chassis ID come first, so that a sighting by CDP, which has none, can be recognized as the
// same neighbour on the same port.
func (g *Graph) identify() {
	for n, d := range g.Devices {
		g.Far[n] = slices.Repeat([]int{unidentified}, len(d.Sightings))
	}
	g.identifyBy(func(n int, s *Sighting) (int, bool) { return g.directory.match(g.Devices, n, s) })
	g.identifyBy(g.sameOnPort)
	g.identifyBy(g.reverseLookup())
	others := map[string]int{}
	other := func(n int, s *Sighting) int {
		key := otherKey(n, s)
		if _, found := others[key]; !found {
			others[key] = g.Nodes()
			g.Others = append(g.Others, readable(cmp.Or(s.Name, s.Chassis)))
		}
		return others[key]
	}
	g.identifyBy(func(n int, s *Sighting) (int, bool) {
		if s.Chassis == "" {
			return 0, false
		}
		return other(n, s), true
	})
	g.identifyBy(func(n int, s *Sighting) (int, bool) {
		if far, found := g.sameOnPort(n, s); found {
			return far, true
		}
		return other(n, s), true
	})
}

// identifyBy applies find to the sightings that are not identified yet.
func (g *Graph) identifyBy(find func(near int, s *Sighting) (int, bool)) {
	for n, d := range g.Devices {
		for i := range d.Sightings {
			if g.Far[n][i] != unidentified {
				continue
			}
			if far, found := find(n, &d.Sightings[i]); found {
				g.Far[n][i] = far
			}
		}
	}
}

// otherKey identifies a neighbour that is not monitored. A name alone may be a factory default, so
// sightings by different devices are not merged on the name alone.
func otherKey(near int, s *Sighting) string {
	switch {
	case s.Chassis != "":
		return "chassis " + canonical(s.Chassis)
	case len(s.Addresses) > 0 && address(s.Addresses[0]) != "":
		return "address " + s.Addresses[0] + " " + s.Name
	}
	return "seen by " + strconv.Itoa(near) + " " + s.Name
}

// sameOnPort returns the node that a device sees on the same port with the same name or address,
// where at most one of the two sightings has a chassis ID.
func (g *Graph) sameOnPort(near int, s *Sighting) (int, bool) {
	name := firstLabel(hostName(s.Name))
	for i, far := range g.Far[near] {
		o := &g.Devices[near].Sightings[i]
		bothHaveChassis := o.Chassis != "" && s.Chassis != ""
		if far == unidentified || bothHaveChassis || !g.mayAnnounce(far, s.Chassis) {
			continue
		}
		eitherByIndex := o.byIndex() || s.byIndex()
		sameCable := samePort(o.Port, s.Port) || eitherByIndex && samePort(o.RemotePort, s.RemotePort)
		if !sameCable {
			continue
		}
		sameName := name != "" && name == firstLabel(hostName(o.Name))
		namedByChassis := o.Chassis != "" && hexMAC(s.Name) == canonical(o.Chassis)
		shared := func(a string) bool { return address(a) != "" && slices.Contains(o.Addresses, a) }
		if sameName || namedByChassis || slices.ContainsFunc(s.Addresses, shared) {
			return far, true
		}
	}
	return 0, false
}

// mayAnnounce reports whether a chassis ID, which may be empty, can be that of a node.
func (g *Graph) mayAnnounce(node int, chassis string) bool {
	if chassis == "" || node >= len(g.Devices) {
		return true
	}
	own := g.Devices[node].Chassis
	return own == "" || canonical(own) == canonical(chassis)
}

// reverseLookup returns a function that finds the device which reports a sighting's cable from its
// other end, and has the name that was seen, ignoring the domain.
func (g *Graph) reverseLookup() func(near int, s *Sighting) (int, bool) {
	type report struct {
		by int
		*Sighting
	}
	reports := map[int][]report{} // by the node that they are of
	for n, d := range g.Devices {
		for i, far := range g.Far[n] {
			if far != unidentified && far != n {
				reports[far] = append(reports[far], report{n, &d.Sightings[i]})
			}
		}
	}
	return func(near int, s *Sighting) (int, bool) {
		name := firstLabel(hostName(s.Name))
		called := func(own string) bool { return name != "" && name == firstLabel(hostName(own)) }
		for _, r := range reports[near] {
			d := g.Devices[r.by]
			hasName := called(d.Host) || slices.ContainsFunc(d.Names, called)
			if hasName && g.mayAnnounce(r.by, s.Chassis) && samePort(g.farEnd(near, r.Sighting).Port, s.Port) {
				return r.by, true
			}
		}
		return 0, false
	}
}
