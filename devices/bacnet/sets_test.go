package bacnet

import (
	"fmt"
	"testing"
	"time"

	"banyan/internal/bacnet/simulated"
	"banyan/internal/bacnet/wire"
	"banyan/model"
)

// reboot loses the values of the valve and the setpoint, and keeps the others.
func reboot(d *simulated.Device) {
	d.Restart()
	d.Command(valve, 8, wire.Null())
	d.Set(setpoint, wire.PresentValue, wire.Real(20))
}

func TestSetLostInARebootIsReportedAndNotWritten(t *testing.T) {
	for _, c := range []struct {
		nodeStopped, tellsRestarts bool
		want                       string
	}{{false, true, "was lost when"}, {true, true, "was lost when"}, {true, false, "is gone, possibly"}} {
		inSite(t, func(s *site) {
			d := airHandler(simulated.Options{})
			if !c.tellsRestarts {
				d.Delete(d.ID(), wire.TimeOfDeviceRestart)
			}
			r := s.monitor(d, "alarms=off")
			s.must(r.set(valve, model.Float64(40)))
			s.must(r.set(setpoint, model.Float64(22)))
			s.must(r.set(fan, model.Bool(true)))
			writes := countWrites(d, nil)

			reboot(d)
			if c.nodeStopped {
				r.restartNode()
			}
			pass(30 * time.Second)
			r.alerts("Valve: 40 at priority 8 " + c.want)
			r.alerts("Setpoint: 22 " + c.want)
			s.has(r.events(valve.String()), c.want)
			s.equal(len(r.Alarms()), 2)
			s.equal(writes.Load(), 0)

			s.must(r.set(valve, model.Float64(41)))
			for _, a := range r.Alarms() {
				if a.Child == setpoint.String() {
					s.must(r.manager.Acknowledge(s.Context(), deviceID, a.Key, a.Occurrence, "ann"))
				}
			}
			r.alerts("")
		})
	}
}

func TestSetThatAnotherChangesRaisesNoAlert(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		r := s.monitor(d)
		s.must(r.set(valve, model.Float64(40)))
		d.Restart() // which it survives
		pass(30 * time.Second)
		d.Command(valve, 8, wire.Null())
		pass(30 * time.Second)
		reboot(d)
		pass(30 * time.Second)
		r.alerts("")
		s.equal(r.events(valve.String()), "Valve: 40 at priority 8 was set by Banyan, and has been changed at the device")
	})
}

func TestTooManySetsGiveAWarning(t *testing.T) {
	inSite(t, func(s *site) {
		d := airHandler(simulated.Options{})
		for i := range uint32(maxSets/10 + 1) {
			d.Add(wire.AnalogOutput.Instance(i), "Valve")
		}
		r := s.monitor(d, "cov=false")
		for i := range maxSets + 1 {
			report := r.confirm(fmt.Sprintf("analog-output-%d:write value=1 priority=%d", i/10, 7+i%10))
			s.equal(len(report.Warnings), i/maxSets)
		}
	})
}
