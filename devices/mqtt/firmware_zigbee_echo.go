package mqtt

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"
)

// Zigbee2MQTT publishes two kinds of states that no device has confirmed: a copy of its cache, and the
// echo of a command, in which it assumes that the command worked. It marks neither. Both are given stale
// quality here, so that they do not confirm a command.
const (
	// echoWithin is how long Zigbee2MQTT waits for a device to acknowledge a command.
	echoWithin = 10 * time.Second
	// repeatWithin is how long it may take to send its cache to a Home Assistant that has started.
	repeatWithin = 5 * time.Second

	// linkQuality is not cached, and so has no value until the gateway has heard the device since its start.
	linkQuality = "linkquality"

	// maxEchoes bounds the echoes that are stored for one device.
	maxEchoes = 256
	// maxEchoedBytes is the size of the largest command whose fields are stored. A larger one may set any.
	maxEchoedBytes = 1024
)

// allFields is a list of prefixes that matches every field.
var allFields = []string{""}

// groupFields has the prefixes of the fields that a command to a group is assumed to set in its members.
var groupFields = []string{"state", "brightness", "color"}

func reachesMembers(field string) bool {
	return field == "" || field == "scene_recall" || beginsWithAny(field, groupFields)
}

func beginsWithAny(field string, prefixes []string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(field, prefix) })
}

// echo is a message that Zigbee2MQTT is expected to publish for a device after a command. It will show
// the command's values whether or not the device has applied them.
type echo struct {
	fields []string          // the prefixes of the affected fields
	values map[string]string // the command's plain values, in lower case
	unseen string            // a hash of this node's own command, until an external broker delivers it back
}

// echoes holds the echoes that are expected for one device, up to a deadline.
type echoes struct {
	pending  []echo
	overflow int  // the number of echoes beyond maxEchoes, which may set any field
	cache    bool // the device was renamed, so the next message is a copy of the cache
	until    time.Time
}

// listed returns the device or group of a topic, or nil. The caller holds z.mu.
func (z *zigbeeDevices) listed(topic string) *zigbeeDevice {
	if d := z.byTopic[topic]; d != nil {
		return d
	}
	return z.groups[topic]
}

// isOptimistic reports whether the gateway publishes a commanded value without waiting for the device to
// report it. The caller holds z.mu.
func (z *zigbeeDevices) isOptimistic(d *zigbeeDevice, field string) bool {
	o, _ := z.optionsOf(d)
	return (o.Optimistic == nil || *o.Optimistic) && !slices.Contains(o.NotOptimistic, field)
}

// whyEchoed says why the state that follows a command cannot confirm it, or returns "" if it can.
func (z *zigbeeDevices) whyEchoed(topic, field string) string {
	const hint = "; turn off the device's option optimistic in Zigbee2MQTT"
	z.mu.RLock()
	defer z.mu.RUnlock()
	switch d := z.listed(topic); {
	case d == nil:
	case d.isGroup:
		return "no member of a Zigbee group acknowledges its commands"
	case !z.isOptimistic(d, field):
	case !d.acknowledges(field):
		return "the gateway reports the value without asking this device to acknowledge it" + hint
	case d.fields[field].isCoverTarget():
		return "the gateway reports the position before the cover has moved" + hint
	}
	return ""
}

func (e *expose) isCoverTarget() bool {
	isOfCover := e != nil && e.group == "cover"
	return isOfCover && (e.Name == "position" || e.Name == "tilt")
}

// Sending notes a message that this node is about to publish, since a command causes echoes.
func (g *Gateway) Sending(topic string, payload []byte) {
	g.expectEchoes(topic, payload, true)
	g.zigbee.noteRequest(topic, payload)
}

// expectEchoes notes the echoes that a message causes if it is a command, from any client.
func (g *Gateway) expectEchoes(topic string, payload []byte, isOwn bool) {
	for _, base := range g.targets.basesOf(topic) {
		c, is := zigbeeCommandOf(strings.Split(topic, "/"), strings.Count(base, "/")+1, payload)
		if !is {
			continue
		}
		found := g.targets.resolve(c.target)
		fields := slices.DeleteFunc(slices.Collect(maps.Keys(c.attributes)), func(field string) bool {
			return g.zigbee.whyEchoed(found.device, field) == "" && g.zigbee.whyEchoed(found.device, field+"_"+found.endpoint) == ""
		})
		if len(fields) == 0 {
			continue
		}

		e := echo{fields: allFields}
		if len(payload) <= maxEchoedBytes {
			e = echo{fields: fields, values: plainValues(c.attributes, found.endpoint)}
		}
		if g.cfg.hearsItself {
			e.unseen = hashOf(topic+" "+string(payload), 0)
		}
		g.zigbee.expect(found.device, e, isOwn)
	}
}

// plainValues returns the values of a command that its echo repeats, by their field names in the echo.
func plainValues(attributes map[string]json.RawMessage, endpoint string) map[string]string {
	values := map[string]string{}
	for field, value := range attributes {
		if word := wordOf(value); word != "toggle" {
			values[strings.TrimSuffix(field+"_"+endpoint, "_")] = word
		}
	}
	return values
}

// expect notes the echo of a command to a device, or those of a group's members.
func (z *zigbeeDevices) expect(topic string, e echo, isOwn bool) {
	z.mu.Lock()
	defer z.mu.Unlock()
	now := time.Now()
	maps.DeleteFunc(z.echoes, func(_ string, e echoes) bool { return now.After(e.until) })

	switch target := z.listed(topic); {
	case target == nil:
	case !target.isGroup:
		if slices.ContainsFunc(e.fields, func(field string) bool { return beginsWithAny(field, groupFields[1:]) }) {
			e.fields = slices.Concat(e.fields, groupFields) // a brightness also sets the state
		}
		z.echoes[topic] = z.echoes[topic].with(e, isOwn)
	case z.isOptimistic(target, "") && slices.ContainsFunc(e.fields, reachesMembers):
		e.fields = groupFields
		for own, d := range z.byTopic {
			for _, id := range target.members { // a device is listed, and echoed, once for each of its endpoints
				if d.base == target.base && d.id == id {
					z.echoes[own] = z.echoes[own].with(e, isOwn)
				}
			}
		}
	}
}

// with adds an echo, unless its command was counted when this node sent it.
func (all echoes) with(e echo, isOwn bool) echoes {
	all.until = time.Now().Add(echoWithin)
	if !isOwn {
		at := slices.IndexFunc(all.pending, func(sent echo) bool { return sent.unseen != "" && sent.unseen == e.unseen })
		if at >= 0 {
			all.pending[at].unseen = ""
			return all
		}
		e.unseen = ""
	}

	if len(all.pending) < maxEchoes {
		all.pending = append(all.pending, e)
	} else {
		all.overflow++
	}
	return all
}

// expected returns the prefixes of the fields that a topic's current message may merely echo, and whether
// the whole message is a copy of the cache. previous is the time of the topic's previous message.
func (z *zigbeeDevices) expected(topic string, previous time.Time, hasLinkQuality bool) (fields []string, isCache bool) {
	z.mu.Lock()
	defer z.mu.Unlock()
	if all := z.echoes[topic]; time.Now().Before(all.until) {
		for _, e := range all.pending {
			fields = append(fields, e.fields...)
		}
		isCache = all.cache
		all.cache = false
		z.echoes[topic] = all
	}
	d := z.listed(topic)
	return fields, isCache || d != nil && z.isCached(d, previous, hasLinkQuality)
}

// consumeEcho removes the oldest pending echo that the current message matches. It also extends the
// deadline of the others, because the radio sends a burst of commands one by one.
func (z *zigbeeDevices) consumeEcho(topic string, canBe func(echo) bool) {
	z.mu.Lock()
	defer z.mu.Unlock()
	all := z.echoes[topic]
	at := slices.IndexFunc(all.pending, canBe)
	if at < 0 {
		return
	}
	all.pending = slices.Delete(all.pending, at, at+1)
	if all.overflow > 0 {
		all.overflow--
		all.pending = append(all.pending, echo{fields: allFields})
	}
	all.until = time.Now().Add(echoWithin)
	z.echoes[topic] = all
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
	// When Home Assistant starts, Zigbee2MQTT repeats bridge/state and then all cached states.
	case b.repeated && isFirst && time.Since(b.onlineAt) < repeatWithin:
		return true
	case d.isGroup:
		return followsStart
	case hasLinkQuality, d.fields[linkQuality] == nil:
		return false
		// The link quality is missing, but perhaps only because it is filtered out.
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
