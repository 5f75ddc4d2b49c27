package mqtt

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"banyan/model"
)

// deviceList is the suffix of the topic on which Zigbee2MQTT lists its devices.
const deviceList = "/bridge/devices"

// expose is one capability of a device. See zigbee2mqtt.io/guide/usage/exposes.html.
type expose struct {
	Type, Name, Property, Unit string
	Access                     int
	Min                        *float64 `json:"value_min"`
	Max                        *float64 `json:"value_max"`
	Step                       float64  `json:"value_step"`
	On                         any      `json:"value_on"`
	Values                     []any
	Presets                    []struct{ Value float64 }
	Features                   []expose

	group string // the type of the enclosing expose, such as light or cover
}

// The bits of expose.Access.
const (
	accessPublished = 1 << iota
	accessSettable
)

// zigbeeDevice is a device or a group behind Zigbee2MQTT. It is immutable.
type zigbeeDevice struct {
	base, key string
	id        string // its address, or the number of a group
	fields    map[string]*expose
	modelID   string // as the device gives it
	model     string // the name of its definition

	isGroup bool
	members []string // their addresses
}

// zigbeeDevices holds what all Zigbee2MQTT gateways have published about their devices and groups.
type zigbeeDevices struct {
	mu      sync.RWMutex // guards the rest
	byTopic map[string]*zigbeeDevice
	groups  map[string]*zigbeeDevice // by topic
	bridges map[string]*zigbeeBridge // by base topic
	echoes  map[string]echoes        // by topic

	requests map[string]readRequest // by topic
}

func (z *zigbeeDevices) device(topic string) *zigbeeDevice {
	z.mu.RLock()
	defer z.mu.RUnlock()
	return z.byTopic[topic]
}

// topicAt returns the topics of the gateway and the device or group at these segments, or nothing.
func (z *zigbeeDevices) topicAt(at []string) (base, topic string) {
	key := strings.Join(at, "/")
	z.mu.RLock()
	defer z.mu.RUnlock()
	for _, listed := range []map[string]*zigbeeDevice{z.byTopic, z.groups} {
		for topic, d := range listed {
			if d.key == key {
				return d.base, topic
			}
		}
	}
	return "", ""
}

// learn reports whether a message is a device list. If so, it replaces the devices of that gateway.
func (z *zigbeeDevices) learn(topic string, payload []byte, limit int) bool {
	base, isList := strings.CutSuffix(topic, deviceList)
	if !isList {
		return false
	}
	var list []struct {
		Name       string `json:"friendly_name"`
		Address    string `json:"ieee_address"`
		Model      string `json:"model_id"`
		Definition struct {
			Model   string
			Exposes []expose
		}
	}
	var odd *json.UnmarshalTypeError // one odd field does not spoil the others
	if err := json.Unmarshal(payload, &list); list == nil || err != nil && !errors.As(err, &odd) {
		return false
	}

	z.mu.Lock()
	defer z.mu.Unlock()
	z.bridge(base, limit).listed = true
	before := map[string]string{} // topics by address
	for own, d := range z.byTopic {
		if d.base == base {
			before[d.id] = own
			delete(z.byTopic, own)
		}
	}
	for _, entry := range list {
		if own := base + "/" + entry.Name; len(z.byTopic) < limit && checkTopic(own) == nil {
			d := &zigbeeDevice{base: base, key: keyOfTopic(own), id: entry.Address, fields: map[string]*expose{}}
			d.modelID = entry.Model
			d.model = entry.Definition.Model
			d.add("", entry.Definition.Exposes, "")
			z.byTopic[own] = d
			if old := before[d.id]; d.id != "" && old != "" && old != own { // Zigbee2MQTT will publish its cached state under the new name
				delete(z.echoes, old)
				z.echoes[own] = echoes{cache: true, until: time.Now().Add(repeatWithin)}
			}
		}
	}
	return true
}

// add flattens exposes into z.fields.
func (z *zigbeeDevice) add(prefix string, exposes []expose, group string) {
	for _, e := range exposes {
		switch {
		case len(prefix)+len(e.Property) > maxNameBytes: // it gets no variable
		case e.Type == "composite" && e.Property != "":
			z.add(prefix+e.Property+"/", e.Features, group)
		case e.Features != nil:
			z.add(prefix, e.Features, e.Type)
		case len(z.fields) < maxFields:
			e.group = group
			z.fields[prefix+e.Property] = &e
		}
	}
}

// maxZigbeeUnit keeps the schema of a device with maxFields below model.MaxSchemaBytes.
const maxZigbeeUnit = 16

func (z *zigbeeDevice) unit(field string, _ []jsonField) string {
	if e := z.fields[field]; e != nil && len(e.Unit) <= maxZigbeeUnit {
		return e.Unit
	}
	return ""
}

func (*zigbeeDevice) output(string) string { return "" }

// zigbeeOutputs lists the features that operate a device, by group. Locks are omitted on purpose.
var zigbeeOutputs = map[string][]string{
	"switch":  {"state"},
	"light":   {"state", "brightness", "color_temp", "x", "y", "hue", "saturation"},
	"cover":   {"state", "position", "tilt"},
	"fan":     {"state", "mode", "speed"},
	"climate": {"system_mode", "fan_mode", "preset", "current_heating_setpoint", "occupied_heating_setpoint", "occupied_cooling_setpoint"},
}

func (z *zigbeeDevice) controls(field string) bool {
	e := z.fields[field]
	return e != nil && e.Access&accessSettable != 0 && slices.Contains(zigbeeOutputs[e.group], e.Name)
}

// otherCoordinate pairs the coordinates of a color.
var otherCoordinate = map[string]string{"x": "y", "y": "x"}

// completeColor adds the other coordinate to a command for x or y. Zigbee2MQTT refuses one alone.
func (d *discovered) completeColor(o *setCommand, field string) {
	color, given, _ := strings.Cut(field, "/")
	other := otherCoordinate[given]
	if other == "" || !strings.HasPrefix(color, "color") {
		return
	}
	i := d.index[color+"/"+other]
	if i == 0 || !d.isCurrent(i) {
		o.caution = "the device needs both x and y, and its current " + other + " is not known"
		return
	}
	o.payload = fmt.Appendf(nil, `{%s:{%q:%s,%q:%s}}`, model.String(color).JSON(), given, o.wanted.JSON(), other, d.last[i].Value.JSON())
	o.tolerance = 0.0001 // it reports four decimals
}

func (z *zigbeeDevice) adapt(o *setCommand, field string) {
	e := z.fields[field]
	if e == nil {
		return
	}
	if e.Access&accessSettable == 0 {
		o.caution = "the device declares " + e.Property + " as read-only"
	} else {
		o.outOfRange = e.check(o.wanted)
	}
	o.tolerance = e.Step / 2
	o.anyCase = e.Type != "text"
	moves := e.group == "cover"
	if moves {
		o.within = travelTime
	}

	switch word := strings.ToLower(o.wanted.String()); {
	case e.Access&accessPublished == 0:
		o.unverifiable = "the device does not report this value"
	case e.Type == "binary" && word == "toggle", moves && word == "stop":
		o.unverifiable = "the command names no state to compare with"
	}
}

// check says why a value contradicts what the device declares, or returns "".
func (e *expose) check(value model.Value) string {
	isValue := func(declared any) bool { return strings.EqualFold(fmt.Sprint(declared), value.String()) }
	switch {
	case len(e.Values) > 0 && !slices.ContainsFunc(e.Values, isValue):
		return fmt.Sprintf("%.80s is not among the device's values %.200s", value, fmt.Sprint(e.Values))
	case slices.ContainsFunc(e.Presets, func(p struct{ Value float64 }) bool { return value.Equal(model.Float64(p.Value)) }):
		return ""
	}
	return limits{e.Min, e.Max}.check(value)
}

// applyDeviceList applies a new device list to the topics that are already known. A device that is
// missing from it was removed or renamed, so its values become stale.
func (g *Gateway) applyDeviceList(base string) {
	for _, m := range g.membersIn(keyOfTopic(base), false) {
		d, is := m.view.(*discovered)
		if !is || m.family != "" {
			continue
		}
		m.mu.Lock()
		if z := g.zigbee.device(d.topic); z != nil {
			d.firmware = z
			if d.lastMessageAt != 0 || d.stored == nil { // new variables would drop the values of an earlier run
				d.declare()
			}
			d.assignUnits(nil)
			d.assignRights()
			d.storeChanges()
		} else if d.firmware != nil {
			d.firmware = nil
			d.assignRights()
			d.mark(model.QualityStale)
		}
		m.mu.Unlock()
	}
}
