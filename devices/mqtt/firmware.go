package mqtt

import (
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/model"
)

// firmware is built-in knowledge about one discovered topic of a common kind of device, such as
// Tasmota. Unlike a profile it declares no variables: paths, names and types come from discovery.
// A field is named by its JSON pointer without the first slash. A plain payload has the name "".
type firmware interface {
	// unit returns the unit of a numeric field, or nothing if it is not known.
	unit(field string, message []jsonField) string
	// output returns a name that identifies a field across the device's topics, or "" if the device
	// reports it on only one.
	output(field string) string
	// controls reports whether setting a field operates the device, as opposed to configuring it.
	controls(field string) bool
	// adapt rewrites the generic command for TOPIC/set into the one that the device understands.
	adapt(o *setCommand, field string)
}

// sleeper is a firmware that announces its sleep.
type sleeper interface {
	// sleeps returns how long the device will be away, or 0 if the message does not say.
	sleeps(message []jsonField) time.Duration
}

// recognize finds the firmware of a discovered topic, and the device that the topic belongs to.
func (m *member) recognize() firmware {
	levels := m.names[1:]
	m.isRequest = isRequest(levels)
	if m.isRequest {
		return nil
	}

	found, device := firmwareOf(levels)
	if found == nil {
		return nil
	}
	if t, is := found.(tasmota); is {
		m.scope = keyOfTopic(strings.Join(device, "/") + "/" + t.leaf)
	}
	m.family = keyOfTopic(strings.Join(device, "/"))
	return found
}

// firmwareOf returns the firmware that a topic's levels show and the levels of its device, or nil.
func firmwareOf(levels []string) (firmware, []string) {
	if t, is := tasmotaOf(levels); is {
		return t, t.under("tele")
	}
	if s, is := shellyGen1Of(levels); is {
		return s, levels[:2]
	}
	if s, is := shellyOf(levels); is {
		return s, strings.Split(s.prefix, "/")
	}
	return nil, nil
}

// isRequest reports whether a topic carries messages to a device. These do not show that it is online.
func isRequest(levels []string) bool {
	if last := len(levels) - 1; last > 0 && levels[last] == "rpc" {
		return levels[last-1] != "events"
	}
	return slices.ContainsFunc(levels, func(level string) bool {
		return slices.Contains([]string{"cmnd", "command", "get", commandLevel}, level)
	})
}

func keyOfTopic(topic string) string {
	return strings.Join(segmentsOf(topicsFolder, strings.Split(topic, "/")), "/")
}

// adapt applies what the firmware knows to the command for a field.
func (d *discovered) adapt(o *setCommand, field string) {
	if d.firmware != nil {
		d.firmware.adapt(o, field)
	}
	if o.within == travelTime {
		variable := d.wholeVariable
		if field != "" {
			variable = d.index[field]
		}
		o.motion = func() motion { return d.motions[variable] }
	}
}

// redirect gives a command the firmware's topic and payload, and keeps the old ones as its fallback.
func (o *setCommand) redirect(topic, payload string) {
	o.fallback = o.outgoing
	o.topic = topic
	o.payload = []byte(payload)
}

// noCommand is the caution for a field that a firmware only reports.
func noCommand(firmware string) string {
	return "no " + firmware + " command is known for this value, and " + firmware + " ignores the topic that ends in /set"
}

// expectSwitch expects on or off, however the command spells it.
func (o *setCommand) expectSwitch() {
	if o.wanted.Type() != model.TypeString {
		return
	}
	o.anyCase = true
	switch strings.ToLower(o.wanted.Text()) {
	case "1", "true":
		o.wanted = model.String("on")
	case "0", "false":
		o.wanted = model.String("off")
	case "2", "toggle", "3", "blink", "4", "blinkoff":
		o.unverifiable = "the command names no state to compare with"
	}
}

// expectWhole expects a whole number in a range.
func (o *setCommand) expectWhole(low, high float64) {
	o.outOfRange = between(low, high).check(o.wanted)
	o.tolerance = 0.5
}

// valueAt returns the value of a field, or no value.
func valueAt(message []jsonField, field string) model.Value {
	for i := range message {
		if string(message[i].pointer) == field {
			return message[i].value
		}
	}
	return model.Value{}
}

// pointerOf returns the JSON pointer of a variable's field, without the first slash.
func (d *discovered) pointerOf(variable int) string {
	if variable == d.wholeVariable {
		return ""
	}
	if pointer, is := strings.CutPrefix(d.variables[variable].Description, derivedPrefix); is {
		return pointer
	}
	return strings.TrimPrefix(d.variables[variable].Description, "/")
}

// assignUnits sets the units of the variables. If one changes, the next publish stores the schema.
func (d *discovered) assignUnits(message []jsonField) {
	for i := 1; i < len(d.variables); i++ {
		if v := &d.variables[i]; v.Type == model.TypeFloat64 {
			if unit := d.firmware.unit(d.fieldOf(i), message); unit != "" && unit != v.Unit {
				v.Unit = unit
				d.bound = 0
			}
		}
	}
}

// interpret applies the firmware's rules to the current message.
func (d *discovered) interpret() {
	d.declare()
	d.derive()
	d.assignUnits(d.fields)
	if s, can := d.firmware.(sleeper); can {
		if period := s.sleeps(d.fields); period > 0 {
			d.member.sleeps.Store(int64(min(period, maxSleep)))
		}
	}
	switch f := d.firmware.(type) {
	case tasmota:
		f.withdrawMissing(d)
		f.reconcileOutputs(d)
	case shellyGen1:
		f.markInvalid(d)
	case shelly:
		f.withdrawEnded(d)
	}
}

// noteReport counts a report that can confirm a command.
func (d *discovered) noteReport(u *devices.Update) {
	d.reports[u.Variable]++
	if d.firmware == nil || u.Quality != model.QualityGood {
		return
	}
	if name := d.firmware.output(d.pointerOf(u.Variable)); name != "" {
		if d.outputs == nil {
			d.outputs = map[string]devices.Update{}
		}
		d.outputs[name] = *u
	}
}

// shareOutputs copies the outputs in a live message to the other topics of the same device. Otherwise a
// relay that has just switched would show its old state there until the next periodic report.
func (g *Gateway) shareOutputs(m *member, from *Sender, reported presence) {
	m.mu.Lock()
	source, _ := m.view.(*discovered)
	outputs := source.outputs
	source.outputs = nil
	source.noteMotions(outputs)
	t, isTasmota := source.firmware.(tasmota)
	m.mu.Unlock()
	if outputs == nil && !isTasmota {
		return
	}

	for _, other := range g.membersIn(m.family, false) {
		if other == m || other.family != m.family {
			continue
		}
		other.mu.Lock()
		if d, _ := other.view.(*discovered); from.speaksFor(other) {
			d.noteMotions(outputs)
			if d.mirror(outputs) {
				other.setSender(from)
			}
			t.affectSibling(d, reported)
		}
		other.mu.Unlock()
	}
}

// mirror copies the outputs that the device has reported on another topic, and reports whether this
// topic has any of them.
func (d *discovered) mirror(outputs map[string]devices.Update) bool {
	var batch []devices.Update
	for i := 1; i < d.bound && outputs != nil; i++ {
		u, reported := outputs[d.firmware.output(d.pointerOf(i))]
		if reported && u.Value.Type() == d.variables[i].Type {
			u.Variable = i
			d.last[i] = u
			d.reports[i]++
			batch = append(batch, u)
		}
	}
	if batch != nil {
		d.to.Publish(batch)
	}
	return batch != nil
}
