package mqtt

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/devices"
	"banyan/devices/internal/mapping"
	"banyan/model"
)

// batteryShellies lists the prefixes of the default names of models that sleep. A renamed device is
// recognized by its messages instead.
var batteryShellies = []string{
	"shellyht", "shellyflood", "shellydw", "shellydw2", "shellysmoke", "shellybutton1",
	"shellyplusht", "shellyhtg3", "shellyplussmoke",
}

func isBatteryShelly(scope []string) bool {
	product, _, _ := strings.Cut(scope[len(scope)-1], "-")
	return slices.Contains(batteryShellies, product)
}

// shellyGen1 is a topic of a first-generation Shelly, below shellies/ID. See
// shelly-api-docs.shelly.cloud/gen1.
type shellyGen1 struct {
	channel string // like shellies/ID/relay/0
	what    string // the levels after the ID, without the channel's number
}

func shellyGen1Of(levels []string) (shellyGen1, bool) {
	if _, isLater := shellyOf(levels); isLater || len(levels) < 3 || levels[0] != "shellies" {
		return shellyGen1{}, false
	}
	what := slices.DeleteFunc(slices.Clone(levels[2:]), func(level string) bool { return withoutNumber(level) == "" })
	return shellyGen1{strings.Join(levels[:min(4, len(levels))], "/"), strings.Join(what, "/")}, true
}

// shellyGen1Units omits sensor/temperature, which is in °C or °F depending on an unpublished setting.
var shellyGen1Units = map[string]string{
	"relay/power": "W", "relay/energy": "Wmin", "light/power": "W", "light/energy": "Wmin",
	"roller/power": "W", "roller/energy": "Wmin", "roller/pos": "%",
	"emeter/power": "W", "emeter/reactive_power": "var", "emeter/voltage": "V", "emeter/current": "A",
	"emeter/energy": "Wmin", "emeter/returned_energy": "Wmin", "emeter/total": "Wh", "emeter/total_returned": "Wh",
	"temperature": "°C", "temperature_f": "°F", "ext_temperature": "°C", "ext_temperature_f": "°F", "ext_humidity": "%",
	"voltage": "V", "sensor/humidity": "%", "sensor/battery": "%", "sensor/lux": "lx",
	"adc": "V", "relay/overpower_value": "W", "sensor/tilt": "°", "sensor/concentration": "ppm",
}

// shellyGen1FieldUnits is keyed by "topic:field", without channel numbers.
var shellyGen1FieldUnits = map[string]string{
	"color/status:gain": "%", "color/status:temp": "K", "light/status:temp": "K", "color/status:power": "W", "white/status:power": "W",
	"ext_temperatures:/tC": "°C", "ext_temperatures_f:/tF": "°F", "ext_humidities:/hum": "%", "status:bat": "%", "status:lux": "lx",
	"info:tmp/tC": "°C", "info:tmp/tF": "°F", "info:bat/value": "%", "info:bat/voltage": "V", "info:wifi_sta/rssi": "dBm", "info:uptime": "s",
	"info:meters/power": "W", "info:meters/overpower": "W", "info:meters/counters": "Wmin", "info:meters/total": "Wmin", "info:total_power": "W",
	"info:emeters/power": "W", "info:emeters/reactive": "var", "info:emeters/voltage": "V", "info:emeters/current": "A",
	"info:emeters/total": "Wh", "info:emeters/total_returned": "Wh",
}

func (s shellyGen1) unit(field string, _ []jsonField) string {
	switch field {
	case "":
		return shellyGen1Units[s.what]
	case "brightness":
		return "%"
	}
	return shellyGen1FieldUnits[s.what+":"+strings.TrimLeft(field, "0123456789")]
}

// shellyGen1Invalid has the placeholder numbers for an uncalibrated roller and a probe that does not
// answer.
var shellyGen1Invalid = map[string]float64{
	"roller/pos": -1, "ext_temperature": 999, "ext_temperature_f": 999, "ext_humidity": 999,
	"ext_temperatures": 999, "ext_temperatures_f": 999, "ext_humidities": 999,
}

// shellyValidity is the field in which a first-generation device says whether its sibling fields are
// valid.
const shellyValidity = "is_valid"

// markInvalid marks as bad the placeholder numbers, and the numbers that is_valid declares invalid.
func (s shellyGen1) markInvalid(d *discovered) {
	invalid, has := shellyGen1Invalid[s.what]
	for i := range d.batch {
		u := &d.batch[i]
		validity := valueAt(d.fields, path.Join(path.Dir(d.pointerOf(u.Variable)), shellyValidity))
		isDeclared := u.Value.Type() == model.TypeFloat64 && validity.Equal(model.Bool(false))
		if isDeclared || has && u.Value.Equal(model.Float64(invalid)) {
			u.Quality = mapping.Unsupported
		}
	}
}

func (s shellyGen1) output(field string) string {
	if s.what == "roller" && field == "" {
		return s.channel
	}
	return ""
}

// noteMotion reads the roller's own topic, which says open or close while it moves.
func (s shellyGen1) noteMotion(m *motion, _ string, outputs map[string]devices.Update) {
	if s.what == "roller/pos" {
		state := outputs[s.channel].Value
		m.note(state, state.String() == "open" || state.String() == "close", model.Value{})
	}
}

func (s shellyGen1) controls(field string) bool { return hasCommand(s, field) }

// hasCommand reports whether a firmware has a topic of its own for setting a field.
func hasCommand(f firmware, field string) bool {
	var candidate setCommand
	f.adapt(&candidate, field)
	return candidate.topic != ""
}

func (s shellyGen1) adapt(o *setCommand, field string) {
	switch s.what + ":" + field {
	case "relay:", "light:", "white:", "color:":
		o.expectSwitch()
		o.redirect(s.channel+"/command", strings.ToLower(o.wanted.String()))
	case "roller:":
		o.redirect(s.channel+"/command", o.wanted.String())
		if o.wanted.String() == "rc" { // calibration
			o.unverifiable = "the command names no state to compare with"
		}
	case "roller/pos:":
		o.redirect(s.channel+"/command/pos", o.wanted.String())
		o.expectWhole(0, 100)
		o.within = travelTime
	case "light/status:brightness", "white/status:brightness":
		o.redirect(s.channel+"/set", string(o.payload))
		o.expectWhole(0, 100)
	default:
		o.caution = noCommand("Shelly")
	}
}

func (s shellyGen1) sleeps([]jsonField) time.Duration {
	if s.what == "sensor/act_reasons" { // why it has woken
		return defaultSleep
	}
	return 0
}

// shelly is PREFIX/events/rpc or PREFIX/status/COMPONENT, from the second generation on. See
// shelly-api-docs.shelly.cloud/gen2.
type shelly struct {
	prefix    string
	component string // like switch:0; empty for notifications, whose fields name it
}

func shellyOf(levels []string) (shelly, bool) {
	n := len(levels) - 2
	if n < 1 {
		return shelly{}, false
	}
	prefix := strings.Join(levels[:n], "/")
	last := levels[n+1]
	if levels[n] == "status" {
		return shelly{prefix, last}, last == "sys" || strings.HasSuffix(withoutNumber(last), ":")
	}
	return shelly{prefix: prefix}, levels[n] == "events" && last == "rpc"
}

// split returns the component of a field, and the field within its status.
func (s shelly) split(field string) (component, attribute string) {
	if s.component != "" {
		return s.component, field
	}
	if rest, is := strings.CutPrefix(field, "params/"); is {
		component, attribute, _ = strings.Cut(rest, "/")
	}
	return component, attribute
}

var shellyUnits = map[string]string{
	"apower": "W", "act_power": "W", "aprt_power": "VA", "voltage": "V", "current": "A", "freq": "Hz",
	"aenergy/total": "Wh", "ret_aenergy/total": "Wh", "act_energy": "Wh", "act_ret_energy": "Wh", "act": "Wh", "act_ret": "Wh",
	"tC": "°C", "tF": "°F", "temperature/tC": "°C", "temperature/tF": "°F", "rh": "%", "lux": "lx",
	"battery/V": "V", "battery/percent": "%", "brightness": "%", "current_pos": "%", "target_pos": "%",
	"rssi": "dBm", "uptime": "s", "wakeup_period": "s",
	"aenergy/by_minute": "mWh", "ret_aenergy/by_minute": "mWh", "percent": "%", "slat_pos": "%", "ct": "K",
	"timer_duration": "s", "move_timeout": "s", "ram_size": "B", "ram_free": "B", "fs_size": "B", "fs_free": "B",
}

// shellyTransients are in a component's status only while a move, a timer or an error lasts.
var shellyTransients = []string{"target_pos", "move_timeout", "move_started_at", "timer_started_at", "timer_duration", "errors"}

// withdrawEnded withdraws the transient fields that a full status no longer has. It ignores
// notifications, which have only the changes.
func (s shelly) withdrawEnded(d *discovered) {
	for _, field := range shellyTransients {
		if variable := d.index[field]; s.component != "" && variable > 0 {
			d.withdraw(variable)
		}
	}
}

func (s shelly) unit(field string, _ []jsonField) string {
	_, attribute := s.split(field)
	for _, phase := range []string{"a_", "b_", "c_", "n_", "total_"} {
		attribute = strings.TrimPrefix(attribute, phase)
	}
	return shellyUnits[attribute]
}

// shellyCalls are the methods that set attributes, by the type of component and the attribute.
var shellyCalls = map[string]struct{ method, parameter string }{
	"switch:output":     {"Switch.Set", "on"},
	"light:output":      {"Light.Set", "on"},
	"light:brightness":  {"Light.Set", "brightness"},
	"cover:current_pos": {"Cover.GoToPosition", "pos"},
}

// output treats every attribute as an output, since both topics can report any of them.
func (s shelly) output(field string) string {
	if component, attribute := s.split(field); attribute != "" {
		return component + "/" + attribute
	}
	return ""
}

func (s shelly) controls(field string) bool { return hasCommand(s, field) }

func (s shelly) noteMotion(m *motion, field string, outputs map[string]devices.Update) {
	if cover, attribute := s.split(field); attribute == "current_pos" {
		state := outputs[cover+"/state"].Value
		m.note(state, state.String() == "opening" || state.String() == "closing", outputs[cover+"/target_pos"].Value)
	}
}

// query asks for the status of a component.
func (s shelly) query(component string) outgoing {
	return outgoing{topic: s.prefix + "/command/" + component, payload: []byte("status_update")}
}

func (s shelly) adapt(o *setCommand, field string) {
	component, attribute := s.split(field)
	call, known := shellyCalls[withoutNumber(component)+attribute]
	id, err := strconv.Atoi(strings.TrimPrefix(component, withoutNumber(component)))
	if !known || err != nil {
		o.caution = noCommand("Shelly")
		return
	}

	// The device answers on SRC/rpc, which must be within its own rights.
	source := model.String(s.prefix + "/reply").JSON()
	o.redirect(s.prefix+"/rpc", fmt.Sprintf(`{"id":1,"src":%s,"method":%q,"params":{"id":%d,%q:%s}}`,
		source, call.method, id, call.parameter, o.wanted.JSON()))
	o.query = s.query(component)
	o.expectWhole(0, 100)
	if attribute == "current_pos" {
		o.within = travelTime
	}
}

func (s shelly) sleeps(message []jsonField) time.Duration {
	field := "params/sys/wakeup_period"
	if s.component == "sys" {
		field = "wakeup_period"
	}
	if seconds := valueAt(message, field); seconds.Type() == model.TypeFloat64 {
		return time.Duration(min(seconds.Float64(), maxSleep.Seconds())) * time.Second
	}
	return 0
}

// inquiry counts the status requests sent since the device's values were last marked as not good.
type inquiry struct {
	rounds int
	next   time.Time
}

// A request is repeated, since the device may not have subscribed yet.
const (
	maxInquiries = 3
	inquiryPause = 5 * time.Second
)

// inquire asks a device that is back online for the state of its outputs. Without a request it would
// report only changes.
func (s shelly) inquire(d *discovered, now time.Time, sendNow func(outgoing)) {
	isOnline := d.isCurrent(unitOnline) && d.last[unitOnline].Value.Bool()
	if !isOnline || d.inquiry.rounds >= maxInquiries || now.Before(d.inquiry.next) {
		return
	}
	d.inquiry = inquiry{d.inquiry.rounds + 1, now.Add(inquiryPause)}

	asked := map[string]bool{}
	for i := 1; i < len(d.variables); i++ {
		component, _ := s.split(d.pointerOf(i))
		if !d.isCurrent(i) && !asked[component] && s.controls(d.pointerOf(i)) {
			asked[component] = true
			sendNow(s.query(component))
		}
	}
}
