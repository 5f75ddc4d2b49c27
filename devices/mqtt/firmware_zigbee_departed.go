package mqtt

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"banyan/devices"
	"banyan/model"
)

// This file handles Zigbee devices that leave the network, or that a user removes or renames.

const (
	availabilityLevel = "availability"
	// maxEmptied is how many removals may be under way at once.
	maxEmptied = 16
)

// removedSchema replaces the schema of a removed device. The context is not deleted, because Zigbee2MQTT
// keeps the device's availability message retained, and that message would create the device again.
var removedSchema = &model.Schema{Kind: KindRemoved, Description: "A device that a user has removed at its gateway."}

// isRetired reports whether a schema is that of a removed device, or of a renamed device's old name.
func isRetired(s *model.Schema) bool { return s.Kind == KindRemoved || s.Kind == KindRenamed }

// namesOf returns the names of the contexts down to a topic, or nil if it cannot have one.
func namesOf(topic string) []string {
	levels := strings.Split(topic, "/")
	if checkTopic(topic) != nil || len(levels) > maxLevels {
		return nil
	}
	return slices.Concat([]string{topicsFolder}, levels)
}

// speaksForAll reports whether the client may report all of these devices as offline.
func (s *Sender) speaksForAll(members []*member) bool {
	return !slices.ContainsFunc(members, func(m *member) bool {
		m.mu.Lock()
		defer m.mu.Unlock()
		return !m.isRequest && !s.speaksFor(m)
	})
}

// handleLeave starts an outage for a device that has left the network. Zigbee2MQTT stops checking such
// a device, so its availability would otherwise stay online.
func (g *Gateway) handleLeave(from *Sender, base string, payload []byte) {
	var event struct {
		Type string
		Data zigbeeEntry
	}
	if json.Unmarshal(payload, &event) != nil || event.Type != "device_leave" {
		return
	}
	scope := namesOf(base + "/" + event.Data.Name)
	if scope == nil {
		return
	}
	own := g.membersIn(keyOf(scope), false)
	isKnown := len(own) > 0 || g.hasContext(scope) && !g.zigbee.isListed(base+"/"+event.Data.Name)
	if !isKnown || !from.speaksForAll(own) {
		return
	}

	o := g.addLeave(from, base, scope)
	g.markOffline(o, g.membersIn(o.key, true), from.speaksFor)
}

// hasContext reports whether a device is in the tree, and was not removed or renamed.
func (g *Gateway) hasContext(names []string) bool {
	g.treeMu.Lock()
	defer g.treeMu.Unlock()
	b := g.existing(names)
	return b != nil && !isRetired(b.schema)
}

// addLeave adds the outage of a device that has left. The sender is nil if that was in an earlier run.
func (g *Gateway) addLeave(from *Sender, base string, scope []string) *outage {
	return g.addOutage(&outage{scope: scope, topic: base + "/bridge/event", by: from, why: "it has left the Zigbee network", exact: true, left: true}, 0)
}

// restoreLeaves resumes the outages of devices that left in an earlier run and are still not listed.
// The gateway reports a leave only once.
func (g *Gateway) restoreLeaves(base string) {
	top := namesOf(base)
	if top == nil {
		return
	}
	var left [][]string
	g.treeMu.Lock()
	if b := g.existing(top); b != nil && !b.leavesRestored {
		b.leavesRestored = true
		left = b.leftBelow(top)
	}
	g.treeMu.Unlock()

	for _, scope := range left {
		if !g.zigbee.isListed(strings.Join(scope[1:], "/")) {
			g.addLeave(nil, base, scope)
		}
	}
}

// leftBelow returns the names of the contexts whose status says that they have left. The caller holds g.treeMu.
func (b *branch) leftBelow(names []string) (left [][]string) {
	b.load()
	for _, child := range devices.StoredChildren(b.to) {
		isBranch := b.below[child.Segment] != nil || b.stored[child.Segment] != nil
		if !isBranch || child.Schema.Kind == devices.KindAvailability || segmentOf(child.Label) != child.Segment {
			continue
		}
		next, err := b.child(child.Segment, child.Label, false)
		if err != nil {
			continue
		}
		scope := append(slices.Clip(names), child.Label)
		if next.status.left {
			left = append(left, scope)
		}
		left = append(left, next.leftBelow(scope)...)
	}
	return left
}

// handleRemoval handles Zigbee2MQTT's response to a remove or rename request. That response is the only
// proof that a user has removed or renamed a device or a group.
func (g *Gateway) handleRemoval(from *Sender, base string, payload []byte, isRenaming bool) {
	var answer struct {
		Status string
		Data   struct {
			ID   json.RawMessage
			From string
		}
	}
	if json.Unmarshal(payload, &answer) != nil || answer.Status != "ok" {
		return
	}
	topic := base + "/" + answer.Data.From
	if !isRenaming {
		var id string
		if json.Unmarshal(answer.Data.ID, &id) != nil {
			id = string(answer.Data.ID) // the number of a group
		}
		topic = g.targets.resolve(base + "/" + id).device
	}
	names := namesOf(topic)
	if names == nil || !slices.Contains(from.emptied, topic) || g.zigbee.isListed(topic) {
		return
	}

	top := keyOf(names)
	inside := func(key string) bool { return key == top || key == top+"/"+availabilityLevel }
	own := slices.DeleteFunc(g.membersIn(top, false), func(m *member) bool { return !inside(m.scope) })
	if !from.speaksForAll(own) {
		return
	}
	for _, m := range own {
		m.mu.Lock()
		m.sender = nil // so that the end of the connection leaves the context alone
		m.mu.Unlock()
	}
	g.dropOutages(inside)
	if !isRenaming {
		g.markRemoved(names, removedSchema, inside)
		return
	}
	g.markRenamed(names, inside)
}

// markRenamed is markRemoved for an old name, which keeps its variables and the values from this run.
func (g *Gateway) markRenamed(names []string, inside func(key string) bool) {
	schema := &model.Schema{Kind: KindRenamed, Description: "The old name of a device that a user has renamed at its gateway."}
	g.treeMu.Lock()
	b := g.existing(names)
	if b != nil {
		schema.Variables = b.schema.Variables
	}
	g.treeMu.Unlock()

	var values []devices.Update // a new schema drops them
	if m := g.lookup(keyOf(names)); m != nil {
		m.mu.Lock()
		if d, is := m.view.(*discovered); is {
			schema.Variables = d.stored
			values = slices.DeleteFunc(d.known(), func(u devices.Update) bool { return u.Variable >= len(d.stored) })
		}
		m.mu.Unlock()
	}
	g.markRemoved(names, schema, inside)
	if b != nil && len(values) > 0 {
		b.to.Publish(marked(values, model.QualityStale))
	}
}

// isRenaming reports whether a client has cleared the topic of a device that is still listed. Zigbee2MQTT
// then clears the availability topic too, which must not count as a recovery.
func (g *Gateway) isRenaming(from *Sender, scope []string) bool {
	topic := strings.Join(scope[1:], "/")
	return slices.Contains(from.emptied, topic) && g.zigbee.isListed(topic)
}

// noteEmptied remembers the topic of an empty message. Zigbee2MQTT sends one for a device that it removes
// or renames. This proves that the client has rights on the device's topic, and not only on the
// gateway's own topics.
func (s *Sender) noteEmptied(topic string) {
	if !isHomeAssistantConfig(strings.Split(topic, "/")) {
		s.emptied = append(s.emptied[max(0, len(s.emptied)+1-maxEmptied):], topic)
	}
}

// markRemoved gives a context the schema of a retired device, and removes its status and availability.
// The schema changes first, so that the status's alert can find out why it ends. Other children stay,
// since they may be devices whose names contain a slash.
func (g *Gateway) markRemoved(names []string, schema *model.Schema, inside func(key string) bool) {
	g.treeMu.Lock()
	defer g.treeMu.Unlock()
	b := g.existing(names)
	if b == nil || g.setSchema(names, b, schema) != nil {
		return
	}
	g.dropMembers(inside)

	b.load()
	b.status = status{}
	delete(b.stored, devices.SegmentAvailability)
	delete(b.stored, availabilityLevel)
	delete(b.below, availabilityLevel)
	b.to.Keep(slices.AppendSeq(slices.Collect(maps.Keys(b.below)), maps.Keys(b.stored)))
}

// setSchema rebinds the context of a branch. The caller holds g.treeMu.
func (g *Gateway) setSchema(names []string, b *branch, schema *model.Schema) error {
	last := len(names) - 1
	_, err := g.existing(names[:last]).to.Child(segmentOf(names[last]), b.label(), schema)
	if err == nil {
		b.schema = schema
	}
	return err
}

// isRemoved reports whether a user has removed or renamed the device of a scope, and the device has not
// returned. The scope may be nil.
func (g *Gateway) isRemoved(scope []string) bool {
	if scope == nil {
		return false
	}
	g.treeMu.Lock()
	defer g.treeMu.Unlock()
	b := g.existing(scope)
	return b != nil && isRetired(b.schema) && !g.zigbee.isListed(strings.Join(scope[1:], "/"))
}

// readmit restores the devices that had left or were removed, and that a gateway now lists again.
func (g *Gateway) readmit(base string) {
	g.endOutages(g.outages.find("", func(o *outage) bool {
		return o.topic == base+"/bridge/event" && g.zigbee.isListed(strings.Join(o.scope[1:], "/"))
	}))

	g.zigbee.mu.RLock()
	topics := slices.Collect(maps.Keys(g.zigbee.byTopic))
	g.zigbee.mu.RUnlock()

	g.treeMu.Lock()
	defer g.treeMu.Unlock()
	for _, topic := range topics {
		if names := namesOf(topic); names != nil {
			if b := g.existing(names); b != nil && isRetired(b.schema) {
				_ = g.setSchema(names, b, devices.FolderSchema) // otherwise its first message does that
			}
		}
	}
}

// hasVanished reports whether a device is no longer listed by its gateway and has sent only retained
// messages. Those must not end its alert. The caller holds g.treeMu.
func (g *Gateway) hasVanished(key string, b *branch) bool {
	if b.below[availabilityLevel] == nil || slices.ContainsFunc(g.membersIn(key, false), func(m *member) bool { return m.isLive.Load() }) {
		return false
	}

	z := &g.zigbee
	z.mu.RLock()
	defer z.mu.RUnlock()
	for base, bridge := range z.bridges {
		if bridge.listed && strings.HasPrefix(key, keyOfTopic(base)+"/") {
			all := slices.AppendSeq(slices.Collect(maps.Values(z.byTopic)), maps.Values(z.groups))
			return !slices.ContainsFunc(all, func(d *zigbeeDevice) bool { return d.key == key })
		}
	}
	return false
}
