package bacnet

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/devices"
	"banyan/internal/bacnet/simulated"
	"banyan/internal/bacnet/wire"
	"banyan/model"
)

func (r *running) restartNode(pairs ...string) {
	r.stop()
	r.resume(pairs...)
	pass(11 * time.Second)
}

// alerts checks that an active alarm has a text, or for "" that none is active.
func (r *running) alerts(want string) {
	r.Helper()
	got := r.alarms()
	r.has(got, want)
	if strings.Contains(got, "active=true") != (want != "") {
		r.Errorf("the alarms are %q, want %q", got, want)
	}
}

func TestOverridePutsBackWhatItReplaced(t *testing.T) {
	type controller = *simulated.Device
	const again = "analog-output-1:write value=70 for=2m"
	for name, c := range map[string]struct {
		meanwhile   func(*running, controller)
		left, alert string
	}{
		"on time":         {func(*running, controller) {}, "21.3", ""},
		"after a restart": {func(r *running, _ controller) { r.restartNode("objects=binary-*") }, "21.3", ""},
		"after another override": {func(r *running, _ controller) {
			r.restartNode()
			report := r.confirm(again)
			r.equal(report.Replaced, "60 at priority 8, from Banyan")
			r.equal(report.Restores, "21.3 returns at priority 8")
		}, "21.3", ""},
		"after an ignored one": {func(r *running, d controller) { countWrites(d, ignoreWrite); r.call(again) }, "21.3", ""},
		"after a limited one":  {func(r *running, d controller) { storeInstead(d, 65); r.call(again) }, "21.3", ""},
		"after an unconfirmed one": {func(r *running, d controller) {
			countWrites(d, func(_ request, run execute) *wire.APDU { r.cut(); return run() })
			r.has(r.call(again), "may or may not")
			r.heal()
		}, "21.3", ""},
		"the latest value of another": {func(r *running, d controller) { d.Command(valve, 8, wire.Real(5)); r.call(again) }, "5", ""},
		"not over another's value":    {func(_ *running, d controller) { d.Command(valve, 8, wire.Real(5)) }, "5", ""},
		"not over an unclear value": {func(r *running, d controller) {
			countWrites(d, ignoreWrite)
			r.call(again)
			d.Command(valve, 8, wire.Real(65))
		}, "65", "it is unclear whose"},
		"not after a set":     {func(r *running, _ controller) { r.must(r.set(valve, model.Float64(60))) }, "60", ""},
		"not after a release": {func(r *running, _ controller) { r.call("analog-output-1:release") }, "null", ""},
		"not after a reboot":  {func(_ *running, d controller) { reboot(d) }, "null", "21.3 at priority 8 was not put back"},
		"not if 0.4.0 has stored it": {func(r *running, _ controller) {
			r.stop()
			stored, _ := r.Obligations(r.Context())
			until := time.Date(2000, 1, 1, 0, 1, 11, 0, time.UTC).Local().Format(time.RFC3339)
			old := fmt.Sprintf(`[{"object":%d,"priority":8,"until":%q,"value":"60"`, valve, until)
			r.has(string(stored.State), old)
			r.must(r.SaveObligations(r.Context(), devices.Obligations{State: []byte(old + "}]")}))
			r.resume()
		}, "null", ""},
	} {
		t.Run(name, func(t *testing.T) {
			inSite(t, func(s *site) {
				d := airHandler(simulated.Options{})
				r := s.monitor(d)
				s.must(r.set(valve, model.Float64(21.3)))
				r.call("analog-output-1:write value=60 for=1m")
				c.meanwhile(r, d)
				d.SetHook(nil)
				pass(3 * time.Minute)
				s.equal(slot(d, valve, 8), c.left)
				r.shows("timed_overrides 0")
				r.alerts(c.alert)
			})
		})
	}
}

func TestOverrideNeverSwitchesAnOutputOn(t *testing.T) {
	off, on := wire.Enum(0), wire.Enum(1)
	lock, speed, text := wire.BinaryOutput.Instance(2), wire.MultiStateOutput.Instance(1), wire.CharacterstringValue.Instance(1)
	for _, c := range []struct {
		id      wire.Object
		held    wire.Element
		value   string
		returns bool
		writes  int
	}{
		{fan, off, "true", true, 1}, {fan, off, "false", true, 0}, {fan, on, "true", true, 0}, {fan, on, "false", false, 1},
		{wire.BinaryValue.Instance(1), on, "false", true, 1},
		{speed, wire.Unsigned(1), "3", true, 1}, {speed, wire.Unsigned(3), "1", false, 1},
		{door, off, "1", true, 1}, {door, on, "0", false, 1}, {lock, off, "true", false, 1},
		{text, wire.Text(""), strings.Repeat("x", 50), true, 1}, {text, wire.Text(strings.Repeat("x", maxReplaced)), "y", false, 1},
	} {
		t.Run(fmt.Sprintf("%s %.5s %.5s", c.id, c.held, c.value), func(t *testing.T) {
			inSite(t, func(s *site) {
				d := airHandler(simulated.Options{})
				d.Add(door, "Entrance", simulated.Properties{wire.DoorMembers: {wire.ID(lock).In(1)}})
				d.Add(c.id, "Point", simulated.Commandable(c.held))
				d.Command(c.id, 8, c.held)
				r := s.monitor(d, "allow_doors=true")
				report := r.confirm(c.id.String() + ":write for=10s value=" + c.value)
				s.equal(strings.Contains(report.Restores, "an alert asks"), !c.returns)

				writes := countWrites(d, nil)
				pass(20 * time.Second)
				r.restartNode()
				left, alert := c.held.String(), ""
				if !c.returns {
					left, alert = "null", "was not put back"
				}
				s.equal(slot(d, c.id, 8), left)
				s.equal(writes.Load(), c.writes)
				r.alerts(alert)
			})
		})
	}
}

func TestIgnoredRestoreIsReportedAndNotRepeated(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		d.Command(valve, 8, wire.Real(5))
		r := s.monitor(d)
		r.call("analog-output-1:write value=60 for=10s")
		writes := countWrites(d, ignoreWrite)
		pass(time.Minute)
		r.restartNode()
		pass(time.Minute)
		r.alerts("5 cannot be put back")
		s.equal(writes.Load(), 1)
	})
}

func TestIgnoredOverrideLeavesALaterValue(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		r := s.monitor(d)
		writes := countWrites(d, ignoreWrite)
		r.call("analog-output-1:write value=60 for=4m")
		pass(3 * time.Minute)
		d.Command(valve, 8, wire.Real(5))
		pass(2 * time.Minute)
		s.equal(writes.Load(), 1)
	})
}

func TestLargestStateCanBeStored(t *testing.T) {
	value, id := strings.Repeat("x", maxOverrideValue-2), wire.BinaryLightingOutput.Instance(wire.AnyInstance)
	overrides, _ := json.Marshal(slices.Repeat([]override{{
		Object: id, Priority: 16, Until: time.Now(), Value: value, Sent: value, Lost: true, Seen: true, Returned: true,
		predecessor: predecessor{strings.Repeat("x", maxReplaced), true},
	}}, maxOverrides))
	sets, _ := json.Marshal(slices.Repeat(setValues{{Object: id, Priority: 16, Value: value, Alert: alertWithheld, Since: math.MaxInt64}}, maxSets))
	if len(overrides) > 256<<10 || len(sets) > 48<<10 {
		t.Errorf("overrides take %d bytes, and set values %d", len(overrides), len(sets))
	}
}
