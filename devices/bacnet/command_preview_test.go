package bacnet

import (
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/internal/bacnet/simulated"
	"banyan/internal/bacnet/wire"
	"banyan/model"
)

func TestRiskyCommandsWarnOrAreRefused(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		d.Set(valve, wire.MinPresentValue, wire.Real(10))
		d.Set(valve, wire.MaxPresentValue, wire.Real(30.1))
		r := s.monitor(d)
		risks := map[string]string{
			"analog-output-1:write value=215":              "215 is above the object's maximum of 30.1",
			"analog-output-1:write value=9":                "9 is below the object's minimum of 10",
			"multi-state-value-1:write value=1 priority=3": "priority 3 ranks above",
			"binary-output-1:release priority=5":           "not known to be from Banyan",
		}
		countWrites(d, func(q request, run execute) *wire.APDU { run(); return q.Ack() })
		s.has(r.call("analog-output-1:write value=215"), "nothing was written: 215 is above")
		s.equal(slot(d, valve, 8), "null")
		s.has(r.confirm("multi-state-value-1:write value=1 priority=3").Warnings, "priority 3 ranks above")

		r.stop()
		r.resume("strict_commands=false")
		pass(time.Second)
		for line, want := range risks {
			d.Command(fan, 5, wire.Enum(0))
			s.has(r.confirm(line).Warnings, want)
		}
		r.call("analog-output-1:write value=20 priority=4 for=1m")

		r.stop()
		r.resume("strict_commands=true")
		pass(time.Second)
		d.Command(fan, 5, wire.Enum(0))
		writes := countWrites(d, nil)
		for line, want := range risks {
			s.has(r.call(line), want)
		}
		s.equal(writes.Load(), 0)

		s.equal(r.confirm("multi-state-value-1:release priority=3").Replaced, "Off at priority 3, from Banyan")
		pass(time.Minute)
		s.equal(slot(d, valve, 4), "null")
		s.must(r.set(valve, model.Float64(30.1)))
		d.Set(valve, wire.MaxPresentValue, wire.Real(50))
		s.must(r.set(valve, model.Float64(50)))
	})
}

func TestPreviewWritesNothing(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		d.Set(setpoint, wire.MaxPresentValue, wire.Real(30))
		r := s.monitor(d)
		s.must(r.set(valve, model.Float64(40)))
		d.Command(fan, 8, wire.Enum(1))
		writes := countWrites(d, nil)

		const foreign = "On at priority 8, from another workstation or program|true|"
		for line, want := range map[string]string{
			"analog-output-1:preview value=1 for=1h":            "40 at priority 8, from Banyan|false|40 returns at priority 8|",
			"analog-output-1:preview value=1 for=1h priority=9": "|false|priority 9 is released|priority 8 (manual-operator) holds the value at 40, and will hide this value",
			"binary-output-1:preview text=Off for=1h":           foreign + "priority 8 is released, and an alert asks a person whether to write On again|",
			"binary-output-1:preview release=true":              foreign + "|",
		} {
			s.equal(r.call(line), want)
		}
		s.has(r.call("analog-value-1:preview value=215"), "nothing was written: 215 is above the object's maximum of 30")
		s.has(r.call("analog-output-1:preview value=1 priority=1"), "life-safety")
		s.equal(writes.Load(), 0)
		r.shows("timed_overrides 0")
	})
}

func TestStateTextsAreReadBeforeOneIsWritten(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{Without: []byte{wire.ReadPropertyMultiple}})
		r := s.monitor(d)
		d.Set(mode, wire.StateText, wire.Text("Auto"), wire.Text("Off"), wire.Text("Day"))
		s.has(r.confirm("multi-state-value-1:write text=Off").Warnings, "states have changed")
		s.equal(slot(d, mode, 8), 2)
		s.equal(r.events(mode.String()), "Mode: its states have changed from (1 Off, 2 Night, 3 Day) to (1 Auto, 2 Off, 3 Day)")

		d.Set(fan, wire.ActiveText, wire.Text("Run"))
		s.has(r.confirm("binary-output-1:write text=Run"), "confirmed")

		d.SetHook(func(q request, run execute) *wire.APDU {
			if property, _ := q.Args.Field(1).Unsigned(); property == uint64(wire.StateText) {
				return q.Refuse(wire.ErrBusy)
			}
			return run()
		})
		s.has(r.call("multi-state-value-1:write text=Day"), "nothing was written: the names of its states")
	})
}

func TestRenamedObjectGivesAnEvent(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		r := s.monitor(d)
		d.Add(fan, "Smoke damper")
		pass(time.Minute)
		r.stop()
		d.Add(valve, "Bypass")
		r.resume()
		pass(time.Minute)
		s.equal(r.events(fan.String()), `Smoke damper: the object's name has changed from "Fan" to "Smoke damper"`)
		s.has(r.events(valve.String()), `from "Valve" to "Bypass"`)
		s.equal(r.events(mode.String()), "")
	})
}

func TestCommandIsTriedBeforeTheDeviceWasRead(t *testing.T) {
	for line, want := range map[string]string{
		"analog-output-1:write value=5":    "5|8|written",
		"analog-output-1:release":          "0|0|priority 8 is released",
		"binary-output-1:write value=true": "commands to doors",
		"binary-output-1:release":          "commands to doors",
	} {
		inSite(t, func(s *site) {
			d := airHandler(simulated.Options{})
			d.Add(door, "Entrance", simulated.Properties{wire.DoorMembers: {wire.ID(fan).In(1)}})
			d.Command(valve, 8, wire.Real(1))
			r := s.monitor(d, "poll_interval=1h")
			r.stop()
			s.cut()
			r.resume()
			pass(20 * time.Minute)
			r.shows("state no-response")

			s.heal()
			s.has(r.call(line), want)
			pass(time.Hour)
			r.shows("analog-input-1:value 21.3", "pending_objects 0")
		})
	}
}

func TestSuspendedDeviceTakesCommandsAndEndsOverrides(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		r := s.monitor(d)
		parent := devices.Spec{ID: model.ContextID{Number: 2}, Path: model.MustPath("/router"), Kind: Kind, Settings: settingsOf(t, "address=10.0.0.9", "instance=9")}
		child := devices.Spec{ID: deviceID, Kind: Kind, Settings: settingsOf(t, r.pairs...)}
		r.sink = devicetest.NewRecorder(devices.Complete(schema))
		s.must(r.manager.Reconcile([]devices.Spec{parent, child}))
		pass(time.Minute)
		r.sink = nil
		child.Settings = settingsOf(t, append(r.pairs, "parent=/router")...)
		s.must(r.manager.Reconcile([]devices.Spec{parent, child}))
		pass(time.Minute)

		s.must(r.set(valve, model.Float64(40)))
		s.has(r.confirm("analog-output-1:write value=60 for=1m"), "confirmed")
		pass(time.Minute)
		s.equal(slot(d, valve, 8), 40)
		r.shows("state suspended", "analog-output-1:value ~40 uncertain")

		s.serve("10.0.0.9", simulated.Server{Direct: simulated.NewDevice(9, "Router", simulated.Options{})})
		pass(5 * time.Minute)
		r.shows("state ok", "analog-output-1:value 40", "analog-output-1:priority 8", "analog-output-1:updates cov")
	})
}

func TestEarlyReleaseWarnsOfWhatDoesNotReturn(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		d.Command(valve, 8, wire.Real(5))
		r := s.monitor(d)
		r.confirm("analog-output-1:write value=1 for=1h")
		const warning = "which the timed override had replaced at priority 8, does not return"
		s.has(r.call("analog-output-1:preview release=true"), warning)
		s.has(r.confirm("analog-output-1:release").Warnings, warning)
	})
}
