package mqtt

import (
	"slices"
	"strings"

	"banyan/devices"
	"banyan/model"
)

// quietDevice adds a device that has not published since the broker started, provided that its own
// connection would receive the command.
func (g *Gateway) quietDevice(at []string, variable string, value model.Value) *member {
	place, stored := g.storedPlace(at)
	if stored == nil {
		return nil
	}

	// Adding the device would mark it as present. So first find the command's topic with a temporary
	// member that has no side effects.
	candidate := &member{names: place.names, prefix: place.prefix, to: stored.to, scope: keyOf(place.names)}
	unchanged := func(*model.Schema) (devices.Publisher, error) { return stored.to, nil }
	if g.openView(candidate, &place, stored.schema, unchanged) != nil {
		return nil
	}
	if d, is := candidate.view.(*discovered); is {
		d.stored = nil // the real member checks whether its rights have changed
	}
	o, err := candidate.view.write(nil, variable, 0, value)
	if err != nil {
		return nil
	}
	g.completeTopic(candidate, &o)
	if st := g.outages.connectionStateOf(candidate); !g.listensItself(&st, o.topic) {
		return nil
	}

	m, err := g.member(&place)
	if err != nil {
		return nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.isQuiet = m.sender == nil
	return m
}

// storedPlace finds the place of a discovered device, or of one with a profile, from its context. The branch
// is nil if there is no such device.
func (g *Gateway) storedPlace(at []string) (Place, *branch) {
	if len(at) < 2 || at[0] == sparkplugFolder { // an edge node begins each connection with a birth
		return Place{}, nil
	}

	g.treeMu.Lock()
	defer g.treeMu.Unlock()
	names := slices.Clone(at)
	b := &g.root
	for i := 0; b != nil && i < len(at); i++ {
		if i > 0 {
			names[i] = b.nameOf(at[i])
		}
		b = g.existing(names[:i+1])
	}
	if b == nil || !slices.Equal(segmentsOf(names[0], names[1:]), at) {
		return Place{}, nil
	}

	for _, r := range g.cfg.Mapping.rules {
		if r.prefix == nil && slices.Equal(names, []string{profilesFolder, r.name}) {
			return Place{Segments: at, names: names, rule: r}, b
		}
	}
	place, err := g.cfg.Mapping.Place(strings.Join(names[1:], "/"))
	if place.rule != nil {
		place.names = names
	}
	if err != nil || place.names == nil || !slices.Equal(place.Segments, at) {
		return Place{}, nil
	}
	return place, b
}

// nameOf returns the topic level for which a child context was made. A level that is not a valid segment
// is recovered from the child's label.
func (b *branch) nameOf(segment string) string {
	if next := b.below[segment]; next != nil {
		return next.name
	}
	for _, child := range devices.StoredChildren(b.to) {
		if child.Segment == segment && child.Label != "(empty)" {
			return child.Label
		}
	}
	return ""
}
