package mqtt

import (
	"iter"
	"slices"

	"banyan/devices"
)

// Restore reads the messages that the broker has retained from an earlier run, before any client
// connects. They fill the contexts that have lost their values, as stale, and add no context.
func (g *Gateway) Restore(retained iter.Seq2[string, []byte]) {
	// Use a temporary Gateway, so that these devices do not count as having published since the start.
	scratch := NewGateway(g.cfg)
	sender := &Sender{Replays: true, restores: true}
	for topic, payload := range retained {
		g.zigbee.learn(topic, payload, g.cfg.MaxDevices)
		g.zigbee.learnBridge(nil, topic, payload, g.cfg.MaxDevices)
	}
	g.LearnLocks(retained)

	var offline []*outage
	for topic, payload := range retained {
		place, err := g.cfg.Mapping.Place(topic)
		if err != nil || place.edge || scratch.isRemoved(place.availability.scope) {
			continue
		}
		r := &Route{Topic: topic, Place: place}
		if reported, scope := place.readPresence(payload); reported == presenceOffline && scratch.existing(scope) != nil {
			offline = append(offline, g.reportedOutage(nil, r, scope))
		}
		if place.names != nil && scratch.lacksValues(place.names) {
			_ = scratch.Take(sender, r, payload) // beyond max_devices, the values wait for their device
		}
	}
	scratch.End(sender, Broken)

	for _, o := range offline {
		g.addOutage(o, reconnectGrace)
	}
	for base, bridge := range g.zigbee.bridges {
		if bridge.listed {
			g.restoreLeaves(base)
		}
	}
}

// Await takes the last wills, by topic, of the clients that were connected when the previous run ended.
// Their devices are down unless they return in time. Call it before any client connects.
func (g *Gateway) Await(wills map[string][]byte) {
	scratch := NewGateway(g.cfg)
	for topic, payload := range wills {
		place, err := g.cfg.Mapping.Place(topic)
		if err != nil {
			continue
		}
		reported, scope := place.readPresence(payload)
		if place.edge {
			reported, scope = presenceOffline, place.names
		}
		if reported == presenceOffline && scratch.existing(scope) != nil {
			o := g.reportedOutage(nil, &Route{Topic: topic, Place: place}, scope)
			o.why = "it has not connected since the broker started"
			o.sticky = false
			g.addOutage(o, reconnectGrace)
		}
	}
}

// lacksValues reports whether a device's context was stored without its values, as after a crash.
func (g *Gateway) lacksValues(names []string) bool {
	b := g.existing(names)
	if b == nil || len(b.schema.Variables) == 0 {
		return false
	}
	return g.lookup(keyOf(names)) != nil || devices.Newest(b.to, unitOnline) == 0
}

// existing returns the branch of a context that is in the tree, or nil. The caller holds g.treeMu, or
// has the gateway to itself.
func (g *Gateway) existing(names []string) *branch {
	at := &g.root
	for i, segment := range segmentsOf(names[0], names[1:]) {
		at.load()
		if at.below[segment] == nil && at.stored[segment] == nil {
			return nil
		}
		var err error
		if at, err = at.child(segment, names[i], i == 0); err != nil {
			return nil
		}
	}
	return at
}

// quietZigbeeDevice adds a Zigbee device that has not published since the broker started, if its gateway
// is connected. Zigbee2MQTT does not send states again when it reconnects.
func (g *Gateway) quietZigbeeDevice(at []string) *member {
	base, topic := g.zigbee.topicAt(at)
	place, err := g.cfg.Mapping.Place(topic)
	if err != nil || place.names == nil || !slices.Equal(place.Segments, at) {
		return nil
	}
	bridge := g.lookup(keyOfTopic(base + "/bridge/state"))
	if bridge == nil {
		return nil
	}
	bridge.mu.Lock()
	from := bridge.sender
	bridge.mu.Unlock()
	if !from.isOpen() {
		return nil
	}

	m, err := g.member(&place)
	if err != nil {
		return nil
	}
	g.staysOffline(m, from, false)
	return m
}
