package mqtt

import (
	"maps"
	"slices"

	"banyan/model"
)

// example returns a value of the type that the device declares, or no value if it cannot be set.
func (e *expose) example() model.Value {
	declared := e.On
	switch {
	case e.Access&accessSettable == 0:
		return model.Value{}
	case e.Type == "numeric":
		return model.Float64(0)
	case e.Type == "text", slices.ContainsFunc(e.Values, func(v any) bool { _, is := v.(string); return is }):
		return model.String("")
	case len(e.Values) > 0:
		declared = e.Values[0]
	}

	switch declared.(type) {
	case string:
		return model.String("")
	case bool:
		return model.Bool(false)
	case float64:
		return model.Float64(0)
	}
	return model.Value{}
}

// settable returns the fields that can be set on their own. That excludes the parts of a composite.
func (z *zigbeeDevice) settable() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(z.fields)), func(field string) bool {
		return field == "" || !isPlainKey([]byte(field)) || z.fields[field].example().IsNone()
	})
}

// declare adds variables, without values, for the settable fields that a Zigbee device has not reported.
// It leaves half of maxFields for the fields that the device does report.
func (d *discovered) declare() {
	z, is := d.firmware.(*zigbeeDevice)
	if !is || z == d.declaredBy || !d.format.IsAuto() {
		return
	}
	d.declaredBy = z
	if d.unreported == nil {
		d.unreported = map[int]bool{}
	}
	for _, field := range z.settable() {
		if d.index[field] == 0 && len(d.variables) <= maxFields/2 {
			d.unreported[d.variableOf(&jsonField{pointer: []byte(field), value: z.fields[field].example()})] = true
		}
	}
}

// adoptType gives a declared variable the type of its first reported value.
func (d *discovered) adoptType(variable int, first model.Value) {
	if !d.unreported[variable] || first.IsNone() {
		return
	}
	delete(d.unreported, variable)
	if v := &d.variables[variable]; v.Type != first.Type() {
		v.Type = first.Type()
		v.Unit = ""
		d.bound = 0
	}
}

// settableTopics returns the topics of a gateway's devices that take commands.
func (z *zigbeeDevices) settableTopics(base string) []string {
	z.mu.RLock()
	defer z.mu.RUnlock()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(z.byTopic)), func(topic string) bool {
		return z.byTopic[topic].base != base || len(z.byTopic[topic].settable()) == 0
	})
}

// openListed adds the listed devices that accept commands but have never published. It leaves half of
// max_devices for devices that do publish.
func (g *Gateway) openListed(base string, from *Sender) {
	for _, topic := range g.zigbee.settableTopics(base) {
		if g.Counts().Devices >= int64(g.cfg.MaxDevices/2) {
			return
		}
		place, err := g.cfg.Mapping.Place(topic)
		if err != nil || !g.isUndiscovered(&place) {
			continue
		}
		if m, err := g.member(&place); err == nil { // otherwise its first message adds it
			g.staysOffline(m, from, false)
			m.mu.Lock()
			m.setSender(from)
			m.mu.Unlock()
		}
	}
}

// isUndiscovered reports whether a message at a place would be the first of a discovered device.
func (g *Gateway) isUndiscovered(p *Place) bool {
	if p.names == nil || p.rule != nil || p.edge {
		return false
	}
	g.treeMu.Lock()
	defer g.treeMu.Unlock()
	b := g.existing(p.names)
	return g.lookup(keyOf(p.names)) == nil && (b == nil || len(b.schema.Variables) == 0)
}
