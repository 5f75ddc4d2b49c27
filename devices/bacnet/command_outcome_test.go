package bacnet

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/bacnet/simulated"
	"banyan/internal/bacnet/wire"
	"banyan/internal/command"
	"banyan/internal/command/commandtest"
	"banyan/model"
)

// confirm runs "OBJECT:FUNCTION NAME=VALUE ...", and returns its final report.
func (r *running) confirm(line string) command.Report {
	r.Helper()
	tracker := &command.Tracker{Confirm: true}
	answer := r.callIn(command.With(r.Context(), tracker), line)
	if !strings.Contains(answer, "|") {
		r.Fatal(answer)
	}
	return tracker.Report()
}

// countWrites counts the WriteProperty requests that reach a device. The hook, if any, handles them.
func countWrites(d *simulated.Device, hook simulated.Hook) *atomic.Int64 {
	var n atomic.Int64
	d.SetHook(onWrite(func(r request, run execute) *wire.APDU {
		n.Add(1)
		if hook != nil {
			return hook(r, run)
		}
		return run()
	}))
	return &n
}

func ignoreWrite(r request, _ execute) *wire.APDU { return r.Ack() }

func loseAck(_ request, run execute) *wire.APDU {
	run()
	return nil
}

// storeInstead has a device store another value in the valve's priority 8.
func storeInstead(d *simulated.Device, value float32) {
	countWrites(d, func(r request, _ execute) *wire.APDU {
		d.Command(valve, 8, wire.Real(value))
		return r.Ack()
	})
}

func TestCommandContract(t *testing.T) {
	for _, id := range []wire.Object{setpoint, valve} {
		for _, b := range commandtest.Behaviours {
			t.Run(fmt.Sprint(id, " ", b), func(t *testing.T) {
				inSite(t, func(s *site) { commandtest.Check(s.T, b, s.rig(id, b)) })
			})
		}
	}
}

func (s *site) rig(id wire.Object, b commandtest.Behaviour) commandtest.Rig {
	d := airHandler(simulated.Options{})
	d.Command(valve, 16, wire.Real(commandtest.Initial))
	r := s.monitor(d)
	store := func(value float32) { d.Set(id, wire.PresentValue, wire.Real(value)) }
	if id == valve {
		store = func(value float32) { d.Command(id, 8, wire.Real(value)) }
	}

	writes := countWrites(d, func(q request, run execute) *wire.APDU {
		switch b {
		case commandtest.Follows:
			return run()
		case commandtest.Clamps:
			store(commandtest.Limit)
		case commandtest.Late:
			time.AfterFunc(commandtest.Delay, func() { store(commandtest.Wanted) })
		case commandtest.Dies:
			s.filter(func(p packet) bool { return p.to.Addr() == nodeIP })
		}
		return q.Ack()
	})
	if b == commandtest.Dead {
		s.cut()
	}
	return commandtest.Rig{
		Received: func() int { return int(writes.Load()) },
		Write: func(ctx context.Context) error {
			command.From(ctx).Confirm = true // or the manager would close the publisher
			return r.manager.WriteChild(ctx, deviceID, []string{id.String()}, "value", model.Float64(commandtest.Wanted))
		},
	}
}

func TestCommandOutcomes(t *testing.T) {
	type controller = *simulated.Device
	const start, open = "binary-output-1:write value=true", "analog-output-1:write value=20.2"
	rounds := func(resolution, to float32) func(controller) {
		return func(d controller) {
			d.Set(valve, wire.Resolution, wire.Real(resolution))
			storeInstead(d, to)
		}
	}

	for _, c := range []struct {
		line, want string
		arrange    func(controller)
	}{
		{"analog-output-1:write value=20.123456789", "confirmed: the device shows 20.123457", func(controller) {}},
		{open, "confirmed: the device shows 20", rounds(0.5, 20)},
		{open, "not followed: the device shows 20.1; it has probably limited", rounds(0.1, 20.1)},
		{open, "not followed: the device shows 9; the value is hidden: priority 5", func(d controller) { d.Command(valve, 5, wire.Real(9)) }},
		{"binary-output-1:write value=false", "not followed: the device shows Off; priority 8 has not taken", func(d controller) { countWrites(d, ignoreWrite) }},
		{start, "not followed: the device shows On; the object is out of service", func(d controller) { d.Set(fan, wire.OutOfService, wire.Bool(true)) }},
		{start, "not followed: the device shows On; the output is overridden", func(d controller) { d.Set(fan, wire.StatusFlags, wire.Bits(4, wire.FlagOverridden)) }},
		{start, "not followed: the device shows On; the device reports a fault", func(d controller) { d.Set(fan, wire.Reliability, wire.Enum(4)) }},
		{start, "not followed: the device shows Off; its minimum on or off time", func(d controller) { d.Command(fan, 6, wire.Enum(0)) }},
		{start, "not followed: the device shows Off; the output has switched but its feedback", func(d controller) { d.Set(fan, wire.FeedbackValue, wire.Enum(0)) }},
		{start, "confirmed: the device shows On", func(d controller) {
			d.Set(fan, wire.FeedbackValue, wire.Enum(0))
			time.AfterFunc(14*time.Second, func() { d.Set(fan, wire.FeedbackValue, wire.Enum(1)) })
		}},
		{start, "not followed: the device shows Off", func(d controller) {
			time.AfterFunc(11100*time.Millisecond, func() { d.Command(fan, 8, wire.Enum(0)) }) // its program's next scan
		}},
		{"binary-output-1:release", "confirmed: the device shows Off; the default", func(d controller) { d.Command(fan, 8, wire.Enum(1)) }},
		{"access-door-1:write text=pulse-unlock", "sent: the device ends", func(d controller) { d.Add(door, "Entrance") }},
	} {
		inSite(t, func(s *site) {
			d := airHandler(simulated.Options{})
			c.arrange(d)
			s.has(s.monitor(d, "allow_doors=true").confirm(c.line), c.want)
		})
	}
}

func TestSetThatStartsTheMinimumOnTimeSucceeds(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		countWrites(d, func(_ request, run execute) *wire.APDU {
			d.Command(fan, 6, wire.Enum(1))
			return run()
		})
		s.must(s.monitor(d).set(fan, model.Bool(true)))
	})
}

func TestLostAcknowledgementRepeatsNoWrite(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		d.Add(door, "Entrance")
		r := s.monitor(d, "allow_doors=true")
		writes := countWrites(d, loseAck)
		s.must(r.set(setpoint, model.Float64(1)))
		s.has(r.confirm("analog-output-1:write value=1"), "confirmed")
		s.has(r.confirm("analog-output-1:release"), "confirmed")
		s.has(r.confirm("access-door-1:write value=2"), "sent")
		s.equal(writes.Load(), 4)

		// These may have acted and reset themselves.
		pass(time.Minute)
		writes = countWrites(d, func(request, execute) *wire.APDU { return nil })
		confirming := command.With(s.Context(), &command.Tracker{Confirm: true})
		s.has(r.callIn(confirming, "access-door-1:write value=2"), "may or may not")
		s.has(r.callIn(confirming, "analog-output-1:write value=2"), "may or may not")
		s.equal(writes.Load(), 2)
	})
}

func TestLostRequestStillArrivesOnce(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		r := s.monitor(d)
		writes := countWrites(d, nil)
		var lost atomic.Bool
		s.filter(func(p packet) bool { return p.is(wire.ConfirmedRequest, wire.WriteProperty) && !lost.Swap(true) })
		s.has(r.call("analog-output-1:write value=1"), "written at priority")
		lost.Store(false)
		s.must(r.set(setpoint, model.Float64(2)))
		s.equal(writes.Load(), 2)
	})
}
