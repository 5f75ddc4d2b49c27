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

// batteryShellies are the models that sleep, as their default names begin. Renamed ones are recognized
// by their messages.
var batteryShellies = []string{
	"shellyht", "shellyflood", "shellydw", "shellydw2", "shellysmoke", "shellybutton1",
	"shellyplusht", "shellyhtg3", "shellyplussmoke",
}

func isBatteryShelly(scope []string) bool {
	product, _, _ := strings.Cut(scope[len(scope)-1], "-")
	return slices.Contains(batteryShellies, product)
}

// firstShelly is a topic of the first generation, below shellies/ID. See shelly-api-docs.shelly.cloud/gen1.
type firstShelly struct {
	channel string // like shellies/ID/relay/0
	what    string // the levels after the ID, without the channel's number
}

func firstShellyOf(levels []string) (firstShelly, bool) {
	if _, isLater := shellyOf(levels); isLater || len(levels) < 3 || levels[0] != "shellies" {
		return firstShelly{}, false
	}
	what := slices.DeleteFunc(slices.Clone(levels[2:]), func(level string) bool { return withoutNumber(level) == "" })
	return firstShelly{strings.Join(levels[:min(4, len(levels))], "/"), strings.Join(what, "/")}, true
}

// firstShellyUnits lacks sensor/temperature, which is in °C or °F by a setting that is not published.
var firstShellyUnits = map[string]string{
	"relay/power": "W", "relay/energy": "Wmin", "light/power": "W", "light/energy": "Wmin",
	"roller/power": "W", "roller/energy": "Wmin", "roller/pos": "%",
	"emeter/power": "W", "emeter/reactive_power": "var", "emeter/voltage": "V", "emeter/current": "A",
	"emeter/energy": "Wmin", "emeter/returned_energy": "Wmin", "emeter/total": "Wh", "emeter/total_returned": "Wh",
	"temperature": "°C", "temperature_f": "°F", "ext_temperature": "°C", "ext_temperature_f": "°F", "ext_humidity": "%",
	"voltage": "V", "sensor/humidity": "%", "sensor/battery": "%", "sensor/lux": "lx",
	"adc": "V", "relay/overpower_value": "W", "sensor/tilt": "°", "sensor/concentration": "ppm",
}

// firstShellyFieldUnits are by the topic and the field, without the numbers of channels.
var firstShellyFieldUnits = map[string]string{
	"color/status:gain": "%", "color/status:temp": "K", "light/status:temp": "K", "color/status:power": "W", "white/status:power": "W",
	"ext_temperatures:/tC": "°C", "ext_temperatures_f:/tF": "°F", "ext_humidities:/hum": "%", "status:bat": "%", "status:lux": "lx",
	"info:tmp/tC": "°C", "info:tmp/tF": "°F", "info:bat/value": "%", "info:bat/voltage": "V", "info:wifi_sta/rssi": "dBm", "info:uptime": "s",
	"info:meters/power": "W", "info:meters/overpower": "W", "info:meters/counters": "Wmin", "info:meters/total": "Wmin", "info:total_power": "W",
	"info:emeters/power": "W", "info:emeters/reactive": "var", "info:emeters/voltage": "V", "info:emeters/current": "A",
	"info:emeters/total": "Wh", "info:emeters/total_returned": "Wh",
}

func (s firstShelly) unit(field string, _ []jsonField) string {
	switch field {
	case "":
		return firstShellyUnits[s.what]
	case "brightness":
		return "%"
	}
	return firstShellyFieldUnits[s.what+":"+strings.TrimLeft(field, "0123456789")]
}

// firstShellyInvalid are the numbers that stand for a roller that is not calibrated and a probe that does not answer.
var firstShellyInvalid = map[string]float64{
	"roller/pos": -1, "ext_temperature": 999, "ext_temperature_f": 999, "ext_humidity": 999,
	"ext_temperatures": 999, "ext_temperatures_f": 999, "ext_humidities": 999,
}

// shellyValidity is the field with which the first generation says whether the numbers beside it are readings.
const shellyValidity = "is_valid"

// markInvalid makes such a number bad, and those that the message declares as invalid.
func (s firstShelly) markInvalid(d *discovered) {
	invalid, has := firstShellyInvalid[s.what]
	for i := range d.batch {
		u := &d.batch[i]
		validity := valueAt(d.fields, path.Join(path.Dir(d.pointerOf(u.Variable)), shellyValidity))
		isDeclared := u.Value.Type() == model.TypeFloat64 && validity.Equal(model.Bool(false))
		if isDeclared || has && u.Value.Equal(model.Float64(invalid)) {
			u.Quality = mapping.Unsupported
		}
	}
}

func (s firstShelly) output(field string) string {
	if s.what == "roller" && field == "" {
		return s.channel
	}
	return ""
}

// noteMotion reads the roller's own topic, which says open or close while it moves.
func (s firstShelly) noteMotion(m *motion, _ string, outputs map[string]devices.Update) {
	if s.what == "roller/pos" {
		state := outputs[s.channel].Value
		m.note(state, state.String() == "open" || state.String() == "close", model.Value{})
	}
}

func (s firstShelly) controls(field string) bool { return hasCommand(s, field) }

// hasCommand reports whether a firmware has a topic of its own for setting a field.
func hasCommand(f firmware, field string) bool {
	var trial order
	f.adapt(&trial, field)
	return trial.topic != ""
}

func (s firstShelly) adapt(o *order, field string) {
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

func (s firstShelly) sleeps([]jsonField) time.Duration {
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
	prefix, last := strings.Join(levels[:n], "/"), levels[n+1]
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

// withdrawPassed ends the transients that a status no longer has. A notification has only the changes.
func (s shelly) withdrawPassed(d *discovered) {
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

// output is every attribute, since both topics can report each.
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
func (s shelly) query(component string) send {
	return send{topic: s.prefix + "/command/" + component, payload: []byte("status_update")}
}

func (s shelly) adapt(o *order, field string) {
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

// inquiry counts the requests for a device's outputs since its values were last in doubt.
type inquiry struct {
	rounds int
	next   time.Time
}

// A request is repeated, since the device may not have subscribed yet.
const (
	maxInquiries = 3
	inquiryPause = 5 * time.Second
)

// inquire asks a device that is back for its outputs. By itself it reports only their changes.
func (s shelly) inquire(d *discovered, now time.Time, tell func(send)) {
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
			tell(s.query(component))
		}
	}
}
