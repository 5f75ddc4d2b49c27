package mqtt

import (
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/model"
)

// Zigbee2MQTT publishes two kinds of states that no device has confirmed, and marks neither: a copy of its
// cache, and the echo of a command. Both are stale here, so they confirm no command.
const (
	// echoWithin is how long Zigbee2MQTT waits for a device to acknowledge a command.
	echoWithin = 10 * time.Second
	// repeatWithin is how long it may take to send its cache to a Home Assistant that has started.
	repeatWithin = 5 * time.Second

	// linkQuality is not cached, and so has no value until the gateway has heard the device since its start.
	linkQuality = "linkquality"
)

// allFields has the beginning of every name.
var allFields = []string{""}

// groupFields begin the fields that a group's command is assumed to set in its members.
var groupFields = []string{"state", "brightness", "color"}

func reachesMembers(field string) bool {
	return field == "scene_recall" || beginsWithAny(field, groupFields)
}

func beginsWithAny(field string, prefixes []string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(field, prefix) })
}

// echo is the next message of a device, which will show a command's values whether or not it has them.
type echo struct {
	fields []string // how their names begin
	until  time.Time
}

// listed returns the device or group of a topic, or nil. The caller holds z.mu.
func (z *zigbeeDevices) listed(topic string) *zigbeeDevice {
	if d := z.byTopic[topic]; d != nil {
		return d
	}
	return z.groups[topic]
}

// isOptimistic reports whether the gateway publishes a value that it has sent. The caller holds z.mu.
func (z *zigbeeDevices) isOptimistic(d *zigbeeDevice, field string) bool {
	o, _ := z.optionsOf(d)
	return (o.Optimistic == nil || *o.Optimistic) && !slices.Contains(o.NotOptimistic, field)
}

// whyEchoed says why the state that follows a command does not show its effect, or is empty.
func (z *zigbeeDevices) whyEchoed(topic, field string) string {
	const remedy = "; turn off the device's option optimistic in Zigbee2MQTT"
	z.mu.RLock()
	defer z.mu.RUnlock()
	switch d := z.listed(topic); {
	case d == nil:
	case d.isGroup:
		return "no member of a Zigbee group acknowledges its commands"
	case !z.isOptimistic(d, field):
	case !d.acknowledges(field):
		return "the gateway reports the value without asking this device to acknowledge it" + remedy
	case d.fields[field].isCoverTarget():
		return "the gateway reports the position before the cover has moved" + remedy
	}
	return ""
}

func (e *expose) isCoverTarget() bool {
	return e != nil && e.group == "cover" && (e.Name == "position" || e.Name == "tilt")
}

// expectEchoes notes the echoes that a message causes if it is a command, whoever has sent it.
func (g *Gateway) expectEchoes(topic string, payload []byte) {
	for _, base := range g.targets.basesOf(topic) {
		c, is := zigbeeCommandOf(strings.Split(topic, "/"), strings.Count(base, "/")+1, payload)
		if !is {
			continue
		}
		found := g.targets.resolve(c.target)
		fields := slices.DeleteFunc(slices.Collect(maps.Keys(c.attributes)), func(field string) bool {
			return g.zigbee.whyEchoed(found.device, field) == "" && g.zigbee.whyEchoed(found.device, field+"_"+found.endpoint) == ""
		})
		if len(fields) > 0 {
			g.zigbee.expect(found.device, fields)
		}
	}
}

// expect notes the echo of a command to a device, or those of a group's members.
func (z *zigbeeDevices) expect(topic string, fields []string) {
	z.mu.Lock()
	defer z.mu.Unlock()
	now := time.Now()
	maps.DeleteFunc(z.echoes, func(_ string, e echo) bool { return now.After(e.until) })

	switch target := z.listed(topic); {
	case target == nil:
	case !target.isGroup:
		z.echoes[topic] = echo{fields, now.Add(echoWithin)}
	case z.isOptimistic(target, "") && slices.ContainsFunc(fields, reachesMembers):
		for own, d := range z.byTopic {
			if d.base == target.base && slices.Contains(target.members, d.id) {
				z.echoes[own] = echo{groupFields, now.Add(echoWithin)}
			}
		}
	}
}

// unconfirmed returns how those fields of a topic's message begin that its device has not confirmed. The
// topic's previous message came at a time.
func (z *zigbeeDevices) unconfirmed(topic string, previous time.Time, hasLinkQuality bool) []string {
	z.mu.Lock()
	defer z.mu.Unlock()
	expected := z.echoes[topic]
	delete(z.echoes, topic)

	switch d := z.listed(topic); {
	case d != nil && z.isCached(d, previous, hasLinkQuality):
		return allFields
	case time.Now().Before(expected.until):
		return expected.fields
	}
	return nil
}

// isCached reports whether a whole message is a copy of the gateway's cache. The caller holds z.mu.
func (z *zigbeeDevices) isCached(d *zigbeeDevice, previous time.Time, hasLinkQuality bool) bool {
	b := z.bridges[d.base]
	if b == nil {
		return false
	}
	isFirst := previous.Before(b.onlineAt)
	followsStart := isFirst && time.Since(b.onlineAt) < cachedFor
	options, known := z.optionsOf(d)

	switch {
	// It repeats bridge/state, and then all states, for Home Assistant.
	case b.repeated && isFirst && time.Since(b.onlineAt) < repeatWithin:
		return true
	case d.isGroup:
		return followsStart
	case hasLinkQuality, d.fields[linkQuality] == nil:
		return false
	// The link quality may only be filtered out.
	case !known, len(options.Filtered) > 0:
		return followsStart
	}
	return true
}

func (z *zigbeeDevices) isListed(topic string) bool {
	z.mu.RLock()
	defer z.mu.RUnlock()
	return z.listed(topic) != nil
}

// doubtUnconfirmed makes the batch's unconfirmed values stale. One that repeats a good value is dropped,
// which leaves that value its time.
func (d *discovered) doubtUnconfirmed(m *message) {
	if d.zigbee == nil || m.replayed || !d.zigbee.isListed(d.topic) {
		return
	}
	hasLinkQuality := slices.ContainsFunc(d.batch, func(u devices.Update) bool {
		return u.Variable == d.index[linkQuality] && !u.Value.IsNone()
	})
	prefixes := d.zigbee.unconfirmed(d.topic, d.heard.Std(), hasLinkQuality)

	rest := d.batch[:0]
	for _, u := range d.batch {
		if beginsWithAny(d.pointerOf(u.Variable), prefixes) {
			if d.isCurrent(u.Variable) && d.last[u.Variable].Value.Equal(u.Value) {
				continue
			}
			u.Quality = u.Quality.Worse(model.QualityStale)
		}
		rest = append(rest, u)
	}
	d.batch = rest
}
