package inventory

import (
	"slices"
	"strings"

	"banyan/access"
	"banyan/devices/mqtt"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// KindMQTT is the kind with which lists show MQTT devices. The context of one may be a mere folder of topics.
const KindMQTT = mqtt.KindProfiled

// plainValue is the variable of a topic whose payload is not a JSON object.
const plainValue = "value"

// MQTTDevice is equipment that reports to a broker, or to an mqtt device that discovers topics.
type MQTTDevice struct {
	Broker model.Path
	Topics []model.Path // the contexts with its values, in path order
}

// MQTTDevices returns the visible MQTT devices at or below a path, keyed by the paths of the contexts
// that represent them. The Reader keeps the result for later calls of Summary.
func (r *Reader) MQTTDevices(below model.Path) map[model.Path]*MQTTDevice {
	var topics []tree.Context
	r.tree.Walk(below, func(at model.Path) bool { return r.decider.MayMatchBelow(r.who, at) }, func(c *tree.Context) bool {
		holdsValues := slices.Contains([]string{mqtt.KindDiscovered, mqtt.KindProfiled, mqtt.KindSparkplug}, c.Schema.Kind)
		if holdsValues && controller.Sees(r.decider, r.who, c) {
			topics = append(topics, *c)
		}
		return true
	})
	slices.SortFunc(topics, func(a, b tree.Context) int { return a.Path.Compare(b.Path) })

	brokers := make([]model.Path, len(topics))
	owners := make([]model.Path, len(topics))
	grouping := map[model.Path]bool{} // the devices that other topics belong to
	for i := range topics {
		brokers[i], owners[i] = r.ownerOf(&topics[i], below)
		grouping[owners[i]] = grouping[owners[i]] || owners[i] != topics[i].Path
	}

	r.mqtt = map[model.Path]*MQTTDevice{}
	for i, owner := range owners {
		if owner.IsRoot() {
			continue
		}
		if !grouping[owner] && isReading(&topics[i]) {
			owner = nearestAncestor(grouping, owner)
		}
		if r.mqtt[owner] == nil {
			r.mqtt[owner] = &MQTTDevice{Broker: brokers[i]}
		}
		r.mqtt[owner].Topics = append(r.mqtt[owner].Topics, topics[i].Path)
	}
	return r.mqtt
}

// ownerOf returns the broker of a topic, and the device that the topic belongs to by its name. The
// owner is the root if the name shows no device. It is the topic itself if the device is hidden, absent
// or not below the searched path.
func (r *Reader) ownerOf(topic *tree.Context, below model.Path) (broker, owner model.Path) {
	var levels []string
	for at := *topic; !r.layoutOf(at.Schema).device; {
		levels = append(levels, at.Label)
		var there bool
		if at, there = r.tree.Lookup(at.Path.Parent()); !there || at.Path.IsRoot() { // an export may leave out the broker
			return model.Root, topic.Path
		}
		broker = at.Path
	}
	slices.Reverse(levels)

	owner = topic.Path
	switch parent, _ := r.tree.Lookup(owner.Parent()); {
	case topic.Schema.Kind == mqtt.KindSparkplug && parent.Schema != nil && parent.Schema.Kind == mqtt.KindSparkplug:
		owner = parent.Path
	case topic.Schema.Kind == mqtt.KindDiscovered:
		segments := mqtt.DeviceOfTopic(levels[1:]) // the first is the folder of all topics
		if segments == nil {
			return broker, model.Root
		}
		owner, _ = model.ParsePath(broker.String() + "/" + strings.Join(segments, "/")) // too long a path is absent
	}

	c, there := r.tree.Lookup(owner)
	listable := there && !owner.IsRoot() && below.Contains(owner)
	if !listable || !controller.Sees(r.decider, r.who, &c) {
		return broker, topic.Path
	}
	return broker, owner
}

// isReading reports whether a topic looks like a part of a device above it: one plain value, or its state.
func isReading(topic *tree.Context) bool {
	isPlain := len(topic.Schema.Variables) == 2 && topic.Schema.VariableIndex(plainValue) >= 0 // the other is online
	return topic.Schema.Kind == mqtt.KindDiscovered && (isPlain || topic.Label == "state")
}

// nearestAncestor returns the nearest ancestor of path that is in paths, or else path itself.
func nearestAncestor(paths map[model.Path]bool, path model.Path) model.Path {
	for at := path.Parent(); !at.IsRoot(); at = at.Parent() {
		if paths[at] {
			return at
		}
	}
	return path
}

// address returns where a device is below its broker's folder of topics, or of edge nodes.
func (d *MQTTDevice) address(path model.Path) string {
	if d.Broker.IsRoot() {
		return ""
	}
	below, _ := d.Broker.Below(path)
	return strings.TrimPrefix(below.String()[1:], "topics/")
}

// mqttValues returns the key values of an MQTT device. Most MQTT values have no unit, so any number
// qualifies, but those with a unit come first.
func (r *Reader) mqttValues(d *MQTTDevice) []*apiv1.KeyValue {
	var values []*apiv1.KeyValue
	for _, path := range d.Topics {
		c, there := r.tree.Lookup(path)
		if !there {
			continue
		}
		for _, v := range c.Schema.Variables {
			entity := access.Entity{Path: path, Kind: c.Schema.Kind, Sort: model.EntryVariable, Name: v.Name}
			value := r.keyValue(path, v.Name)
			if value == nil || !r.decider.Decide(access.Question{Principal: r.who, Entity: entity, Need: model.RightView}).Allowed {
				continue
			}
			if v.Name == plainValue {
				value.Name = path.Base()
			}
			values = append(values, value)
		}
	}

	rank := func(v *apiv1.KeyValue) int {
		switch {
		case slices.Contains(preferred, v.GetName()):
			return 0
		case v.GetUnit() != "":
			return 1
		}
		return 2
	}
	slices.SortStableFunc(values, func(a, b *apiv1.KeyValue) int { return rank(a) - rank(b) })
	return values[:min(len(values), maxValues)]
}
