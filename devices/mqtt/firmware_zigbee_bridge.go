package mqtt

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"
)

// zigbeeBridge is what a Zigbee2MQTT gateway has said about itself. zigbeeDevices.mu guards it.
type zigbeeBridge struct {
	onlineBy *Sender   // the connection that reported it online; nil while it is offline
	onlineAt time.Time // when it last reported itself online, not counting retained messages
	repeated bool      // it was already online at that time
	listed   bool      // it has published its devices
	config   *zigbeeConfig
}

// zigbeeConfig is the field config of bridge/info.
type zigbeeConfig struct {
	Defaults        zigbeeOptions `json:"device_options"`
	Devices, Groups map[string]zigbeeOptions
}

// zigbeeOptions are the options of a device or a group that decide what its messages mean.
type zigbeeOptions struct {
	Optimistic    *bool
	NotOptimistic []string `json:"filtered_optimistic"`
	Filtered      []string `json:"filtered_attributes"`
}

// optionsOf returns the options of a device or a group, if bridge/info has arrived. The caller holds z.mu.
func (z *zigbeeDevices) optionsOf(d *zigbeeDevice) (o zigbeeOptions, known bool) {
	b := z.bridges[d.base]
	switch {
	case b == nil || b.config == nil:
		return o, false
	case d.isGroup:
		return b.config.Groups[d.id], true
	}

	o = b.config.Devices[d.id]
	if o.Optimistic == nil {
		o.Optimistic = b.config.Defaults.Optimistic
	}
	if o.NotOptimistic == nil {
		o.NotOptimistic = b.config.Defaults.NotOptimistic
	}
	if o.Filtered == nil {
		o.Filtered = b.config.Defaults.Filtered
	}
	return o, true
}

// cutBridge splits BASE/bridge/LEAF. The leaf is empty for any other topic.
func cutBridge(topic string) (base, leaf string) {
	at := strings.LastIndex(topic, "/bridge/")
	if at < 0 {
		return "", ""
	}
	return topic[:at], topic[at+len("/bridge/"):]
}

// bridge finds or adds a gateway. Beyond the limit, it returns a new one without storing it. The caller
// holds z.mu.
func (z *zigbeeDevices) bridge(base string, limit int) *zigbeeBridge {
	b := z.bridges[base]
	if b == nil {
		b = &zigbeeBridge{}
		if len(z.bridges) < limit {
			z.bridges[base] = b
		}
	}
	return b
}

// learnBridge notes a gateway's state, options and groups, and ignores other messages. The sender may be nil.
func (z *zigbeeDevices) learnBridge(from *Sender, topic string, payload []byte, limit int) {
	base, leaf := cutBridge(topic)
	var info struct{ Config *zigbeeConfig }
	var groups []zigbeeEntry
	switch leaf {
	case "info":
		_ = json.Unmarshal(payload, &info) // one odd field does not spoil the others
	case "groups":
		_ = json.Unmarshal(payload, &groups)
	case "state":
	default:
		return
	}

	z.mu.Lock()
	defer z.mu.Unlock()
	b := z.bridge(base, limit)
	switch {
	case leaf == "info":
		b.config = info.Config
	case leaf == "groups":
		z.replaceGroups(base, groups, limit)
	case from == nil || presenceOf(payload, false) != presenceOnline:
		b.onlineBy = nil
	case from.Replays, from.Repeats:
		b.onlineBy = from
	default:
		b.repeated = b.onlineBy == from
		b.onlineBy = from
		b.onlineAt = time.Now()
	}
}

// replaceGroups replaces a gateway's groups with the list from bridge/groups. The caller holds z.mu.
func (z *zigbeeDevices) replaceGroups(base string, list []zigbeeEntry, limit int) {
	maps.DeleteFunc(z.groups, func(_ string, group *zigbeeDevice) bool { return group.base == base })
	for _, entry := range list {
		own := base + "/" + entry.Name
		if len(z.groups) >= limit || checkTopic(own) != nil {
			continue
		}
		group := &zigbeeDevice{base: base, key: keyOfTopic(own), id: entry.ID.String(), isGroup: true}
		for _, member := range entry.Members[:min(len(entry.Members), maxGroupMembers)] {
			group.members = append(group.members, member.Address)
		}
		z.groups[own] = group
	}
}

// handleZigbee applies what a message says about a gateway's devices, even if its topic is ignored.
func (g *Gateway) handleZigbee(from *Sender, topic string, payload []byte) {
	g.targets.learn(topic, payload, g.cfg.MaxDevices)
	g.zigbee.learnBridge(from, topic, payload, g.cfg.MaxDevices)
	if from == nil || from.Replays {
		return
	}

	switch base, leaf := cutBridge(topic); strings.ToLower(leaf) {
	case "response/device/remove", "response/group/remove":
		g.handleRemoval(from, base, payload, false)
	case "response/device/rename", "response/group/rename":
		g.handleRemoval(from, base, payload, true)
	case "event":
		g.handleLeave(from, base, payload)
	default:
		g.expectEchoes(topic, payload, false)
	}
}

// isHomeAssistantConfig reports whether the levels are those of a topic of Home Assistant's discovery.
// Zigbee2MQTT has one for each value of each device.
func isHomeAssistantConfig(levels []string) bool {
	return len(levels) > 3 && levels[0] == "homeassistant" && levels[len(levels)-1] == "config"
}

// hasNoReadings reports whether a topic carries a gateway's own metadata or responses. These have
// thousands of fields, some with changing types, so a field without a variable is not counted as a loss.
func (g *Gateway) hasNoReadings(topic string, isRetained bool) bool {
	base, leaf := cutBridge(topic)
	leaf, _, _ = strings.Cut(leaf, "/")
	if leaf == "state" || leaf == "devices" || !slices.Contains(bridgeTopics, leaf) {
		return isHomeAssistantConfig(strings.Split(topic, "/"))
	}
	return isRetained || slices.Contains(g.targets.basesOf(topic), base) // retained topics come in any order
}
