package mqtt

import (
	"encoding/hex"
	"slices"
	"strconv"
	"strings"

	"banyan/devices"
	"banyan/model"
)

func (t tasmota) output(field string) string {
	if shutter, key, _ := strings.Cut(field, "/"); withoutNumber(shutter) == "Shutter" && key != "Position" && key != "" {
		return field
	}
	if name := t.command(field); name != "POWER1" {
		return name
	}
	return "POWER" // SetOption26 chooses between the two names
}

func (t tasmota) controls(field string) bool { return t.command(field) != "" }

// command returns the command that sets a field. Only outputs have one: others would reconfigure the device.
func (t tasmota) command(field string) string {
	if field == "" {
		field = t.leaf
	}
	if shutter, is := strings.CutSuffix(field, "/Position"); is && withoutNumber(shutter) == "Shutter" {
		return "ShutterPosition" + strings.TrimPrefix(shutter, "Shutter")
	}
	if kind := withoutNumber(field); kind != field && (kind == "Channel" || kind == "PWM/PWM") {
		return strings.TrimPrefix(field, "PWM/")
	}
	if slices.Contains([]string{"POWER", "Dimmer", "CT", "Color", "HSBColor", "White", "FanSpeed"}, withoutNumber(field)) {
		return field
	}
	return ""
}

func (t tasmota) adapt(o *setCommand, field string) {
	name := t.command(field)
	if name == "" {
		o.caution = noCommand("Tasmota")
		return
	}
	o.redirect(strings.Join(t.under("cmnd"), "/")+"/"+name, o.wanted.String())

	switch withoutNumber(name) {
	case "POWER":
		o.expectSwitch()
	case "Dimmer", "White", "Channel":
		o.expectWhole(0, 100)
	case "CT":
		o.expectWhole(153, 500)
	case "FanSpeed":
		o.expectWhole(0, 3)
	case "ShutterPosition":
		o.expectWhole(0, 100)
		o.within = travelTime
	case "PWM":
		o.expectWhole(0, 1023)
	case "Color":
		o.canonical = tasmotaColor
		if tasmotaColor(o.wanted.String()) == "" {
			o.unverifiable = "the command names no color to compare with"
		}
	case "HSBColor":
		o.canonical = func(text string) string { return strings.ReplaceAll(text, " ", "") }
	}
}

// noteMotion ignores the sign of Direction, because ShutterInvert inverts the positions but not the sign.
func (t tasmota) noteMotion(m *motion, field string, outputs map[string]devices.Update) {
	if shutter, is := strings.CutSuffix(field, "/Position"); is {
		direction := outputs[shutter+"/Direction"].Value
		m.note(direction, !direction.Equal(model.Float64(0)), outputs[shutter+"/Target"].Value)
	}
}

// tasmotaColor returns a color such as #FF0000 or 255,0,0 as five channels in hexadecimal. It is empty
// for anything else, such as the number of a preset.
func tasmotaColor(text string) string {
	channels, err := hex.DecodeString(strings.TrimPrefix(text, "#"))
	if err != nil {
		channels = nil
		for part := range strings.SplitSeq(text, ",") {
			level, err := strconv.ParseUint(strings.TrimSpace(part), 10, 8)
			if err != nil {
				return ""
			}
			channels = append(channels, byte(level))
		}
	}

	var all [5]byte
	if copy(all[:], channels) < 2 {
		return ""
	}
	return hex.EncodeToString(all[:])
}

// reconcileOutputs handles a device that was reconfigured. If an output has a new name, the variables
// of both names get its value. An output that is missing from a full report is withdrawn.
func (t tasmota) reconcileOutputs(d *discovered) {
	isFull := t.leaf == "STATE" && !valueAt(d.fields, "UptimeSec").IsNone()
	for i := 1; i < len(d.variables); i++ {
		name := t.output(d.pointerOf(i))
		if name == "" || slices.ContainsFunc(d.batch, func(u devices.Update) bool { return u.Variable == i }) {
			continue
		}
		alias := slices.IndexFunc(d.batch, func(u devices.Update) bool {
			return t.output(d.pointerOf(u.Variable)) == name && u.Value.Type() == d.variables[i].Type
		})
		if alias >= 0 {
			u := d.batch[alias]
			u.Variable = i
			d.batch = append(d.batch, u)
		} else if isFull {
			d.withdraw(i)
		}
	}
}
