package bacnet

import (
	"cmp"
	"context"
	"errors"
	"math"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/bacnet/simulated"
	"banyan/internal/bacnet/wire"
	"banyan/model"
)

func slot(d *simulated.Device, id wire.Object, priority int) string {
	return d.Get(id, wire.PriorityArray)[priority-1].String()
}

func TestWriteAndRelease(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		d.Command(valve, 16, wire.Real(30))
		r := s.monitor(d, "cov=false")
		s.must(r.set(valve, model.Float64(55.5)))
		s.must(r.set(setpoint, model.Float64(21.3)))
		r.shows("analog-output-1:value 55.5", "analog-output-1:priority 8", "analog-output-1:overridden true", "analog-value-1:value 21.3",
			"analog-output-1:priorities 8 manual-operator 55.5 - 16 - 30 - 0 default 0 -")

		s.equal(r.call("analog-output-1:release"), "30|16|priority 8 is released; priority 16 holds the value at 30")
		r.shows("analog-output-1:overridden false")
		s.equal(r.call("binary-output-1:write text=on priority=10"), "On|10|written at priority 10|false|false")
		s.equal(d.Get(fan, wire.PriorityArray)[9].Is(wire.TagEnum), true)
		r.call("multi-state-value-1:write text=Night")
		s.equal(slot(d, mode, 8), 2)

		d.Set(fan, wire.OutOfService, wire.Bool(true))
		s.has(r.call("binary-output-1:write value=false"), "out of service, so its output does not follow|false|true")
	})
}

func TestHiddenWriteSaysSo(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		r := s.monitor(d, "cov=false")
		d.Command(valve, 5, wire.Real(100))
		s.has(r.set(valve, model.Float64(10)), "nothing was written: priority 5 (critical-equipment) holds the value at 100")
		s.equal(slot(d, valve, 8), "null")

		s.equal(r.call("analog-output-1:write value=10"), "100|5|written at priority 8, but hidden: priority 5 (critical-equipment) holds the value at 100|true|true")
		s.equal(slot(d, valve, 8), 10)
	})
}

func TestRefusedCommands(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		lock := d.Add(wire.BinaryOutput.Instance(2), "Strike")
		d.Add(door, "Entrance", simulated.Properties{wire.DoorMembers: {wire.ID(wire.Device.Instance(5)).In(0), wire.ID(fan).In(1), wire.ID(lock).In(1)}})
		r := s.monitor(d)
		s.filter(func(p packet) bool {
			s.equal(p.is(wire.ConfirmedRequest, wire.WriteProperty), false)
			return false
		})

		for line, want := range map[string]string{
			"analog-output-1:write value=1 priority=1":                 "life-safety",
			"analog-output-1:release priority=2":                       "life-safety",
			"analog-output-1:write value=1 priority=6":                 "minimum on and off",
			"analog-output-1:write value=1 priority=4294967304":        "outside of 1 to 16",
			"analog-output-1:write value=1e39":                         "cannot hold",
			"analog-output-1:write value=16777217":                     "cannot hold",
			"analog-output-1:write value=1 for=0s":                     "in the future",
			"analog-output-1:write value=1 until=2100-01-01T00:00:00Z": "366 days",
			"multi-state-value-1:write value=4":                        "no state 4",
			"multi-state-value-1:write text=Auto":                      "Off, Night, Day",
			"binary-output-1:write":                                    "either value or text",
			"access-door-1:write text=unlock":                          "commands to doors",
			"access-door-1:release":                                    "commands to doors",
			"binary-output-2:write value=true":                         "commands to doors",
			":read object=access-credential-1 property=257":            "reading credentials",
		} {
			s.has(r.call(line), want)
		}
		s.has(r.set(door, model.Int64(1)), "commands to doors")
		s.has(r.set(supply, model.Float64(1)), "read-only")
		s.has(r.set(valve, model.Float64(math.NaN())), "cannot hold")

		r.stop()
		r.resume("objects=binary-*")
		pass(time.Second)
		s.has(r.set(lock, model.Bool(true)), "commands to doors")

		s.heal()
		r.stop()
		r.resume("objects=", "allow_doors=true", "allow_life_safety=true")
		pass(time.Second)
		s.has(r.call("access-door-1:write text=unlock priority=1"), "unlock|1|")
	})
}

// onWrite intercepts WriteProperty.
func onWrite(hook simulated.Hook) simulated.Hook {
	return func(r request, run execute) *wire.APDU {
		if r.Is(wire.WriteProperty) {
			return hook(r, run)
		}
		return run()
	}
}

func TestTimedOverrideIsReleased(t *testing.T) {
	for name, c := range map[string]struct {
		meanwhile func(*running, *simulated.Device)
		left      string
	}{
		"on time": {func(*running, *simulated.Device) {}, "null"},
		"after a restart that hides the object": {func(r *running, _ *simulated.Device) {
			r.stop()
			r.resume("objects=binary-*")
		}, "null"},
		"after a refused write": {func(r *running, d *simulated.Device) {
			d.SetHook(onWrite(func(r request, _ execute) *wire.APDU { return r.Refuse(wire.ErrWriteDenied) }))
			r.has(r.call("analog-output-1:write value=70 for=5h"), "write-access-denied")
		}, "null"},
		"after a lost write": {func(r *running, d *simulated.Device) {
			d.SetHook(onWrite(func(request, execute) *wire.APDU { return nil }))
			r.equal(model.KindOf(r.set(valve, model.Float64(70))), model.KindUnknownFate)
		}, "null"},
		"after a lost confirmation": {func(r *running, d *simulated.Device) {
			d.SetHook(onWrite(func(_ request, run execute) *wire.APDU { run(); return nil }))
			r.has(r.call("analog-output-1:write value=70 for=30m"), "70|9|written")
		}, "null"},
		"though the device has rounded": {func(r *running, d *simulated.Device) {
			d.SetHook(onWrite(func(r request, _ execute) *wire.APDU { d.Command(valve, 9, wire.Real(70)); return r.Ack() }))
			r.call("analog-output-1:write value=70.4 for=30m")
		}, "null"},
		"unless it was made permanent":  {func(r *running, _ *simulated.Device) { r.must(r.set(valve, model.Float64(60))) }, "60"},
		"unless another has taken over": {func(_ *running, d *simulated.Device) { d.Command(valve, 9, wire.Real(5)) }, "5"},
		"unless it is forgotten":        {func(r *running, _ *simulated.Device) { r.equal(r.call(":forget_overrides"), 1) }, "60"},
	} {
		t.Run(name, func(t *testing.T) {
			inSite(t, func(s *site) {
				d := airHandler(simulated.Options{})
				r := s.monitor(d, "poll_interval=24h", "write_priority=9")
				end := time.Now().Add(time.Hour)
				s.has(r.call("analog-output-1:write value=60 for=1h"), "until 2000-01-01T01:00:11Z")
				r.shows("analog-output-1:priorities ~9 - 60 2000-01-01T01:00:11", "analog-output-1:overridden true", "timed_overrides 1")

				c.meanwhile(r, d)
				d.SetHook(nil)
				pass(29 * time.Minute)
				s.equal(slot(d, valve, 9) == "null", false)
				pass(time.Until(end))
				s.equal(slot(d, valve, 9), c.left)
				stored, _ := r.Obligations(t.Context())
				s.equal(len(stored.State), 0)
			})
		})
	}
}

func TestOverdueOverrideRaisesAnAlarm(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		r := s.monitor(d)
		r.call("binary-output-1:write value=true for=1m")
		s.cut()
		r.stop()
		r.resume()
		pass(3 * time.Minute)
		s.has(r.alarms(), "binary-output-1 error active=true awaiting=0 Fan: the override at priority 8 was to end")

		d.SetHook(onWrite(func(r request, _ execute) *wire.APDU { return r.Ack() }))
		s.heal()
		pass(time.Minute)
		s.has(r.call("binary-output-1:release"), "still shows a value")
		s.has(r.alarms(), "active=true")

		d.SetHook(nil)
		pass(30 * time.Second)
		r.shows("binary-output-1:value false", "warning ")
		s.equal(r.alarms(), "")
		s.equal(r.events("binary-output-1"), "Fan: the timed override has ended, and priority 8 was released")
	})
}

func TestNoOverrideWithoutAStoredEnd(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		r := s.monitor(d)
		r.Refuse(errors.New("the disk is full"))
		s.has(r.call("analog-output-1:write value=60 for=1h"), "nothing was written")
		s.equal(slot(d, valve, 8), "null")
		r.shows("timed_overrides 0")
	})
}

func TestLostOverrideRaisesAnAlarm(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		r := s.monitor(d)
		d.Command(valve, 8, wire.Real(5))
		s.has(r.call("analog-output-1:write value=55 for=1h"), "in place of 5|")
		pass(time.Minute)
		s.equal(r.alarms(), "")

		d.Restart()
		d.Command(valve, 8, wire.Null())
		pass(30 * time.Second)
		s.has(r.alarms(), "the device no longer has it")

		r.call("analog-output-1:write value=55 for=30s")
		d.SetHook(onWrite(func(_ request, run execute) *wire.APDU { run(); return nil }))
		r.call("analog-output-1:write value=66 for=40s")
		d.SetHook(nil)
		pass(time.Minute)
		s.equal(r.alarms(), "")
		s.equal(r.events("analog-output-1"), "Valve: the timed override has ended, and priority 8 was released")
	})
}

func TestLockOfAnotherControllersDoor(t *testing.T) {
	inSite(t, func(s *site) {
		d, doors := airHandler(simulated.Options{}), simulated.NewDevice(7, "Doors", simulated.Options{})
		doors.Add(door, "Entrance", simulated.Properties{wire.DoorMembers: {wire.ID(d.ID()).In(0), wire.ID(fan).In(1)}})
		stop := s.serve("10.0.0.7", simulated.Server{Direct: doors})
		other := s.start("address=10.0.0.7", "instance=7")
		r := s.monitor(d)
		for range 2 {
			s.has(r.set(fan, model.Bool(true)), "commands to doors")
			s.must(r.set(valve, model.Float64(1)))
			stop()
			other.stop()
			other.resume()
			pass(time.Second)
		}
	})
}

type lockMemory struct{ value atomic.Pointer[[]byte] }

func (m *lockMemory) Load(context.Context) ([]byte, error) {
	return *cmp.Or(m.value.Load(), new([]byte)), nil
}

func (m *lockMemory) Save(_ context.Context, value []byte) error {
	m.value.Store(&value)
	return nil
}

func TestLockStaysProtectedWithoutItsDoor(t *testing.T) {
	stored := &lockMemory{}
	inSite(t, func(s *site) {
		s.driver.Locks = stored
		d, doors := airHandler(simulated.Options{}), simulated.NewDevice(7, "Doors", simulated.Options{})
		doors.Add(door, "Entrance", simulated.Properties{wire.DoorMembers: {wire.ID(d.ID()).In(0), wire.ID(fan).In(1)}})
		s.serve("10.0.0.7", simulated.Server{Direct: doors})
		other := s.start("address=10.0.0.7", "instance=7")
		r := s.monitor(d)
		r.call(":forget_locks") // the door still lists it
		other.stop()
		s.has(r.set(fan, model.Bool(true)), "commands to doors")
	})

	inSite(t, func(s *site) { // after a restart, in a device that was created anew
		s.driver.Locks = stored
		r := s.monitor(airHandler(simulated.Options{}))
		s.has(r.set(fan, model.Bool(true)), "commands to doors")
		r.call(":forget_locks")
		s.must(r.set(fan, model.Bool(true)))
	})
}
