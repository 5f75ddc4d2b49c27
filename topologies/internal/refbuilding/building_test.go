package refbuilding

import (
	"math"
	"testing"
	"time"

	"banyan/internal/bacnet/simulated"
	"banyan/internal/bacnet/wire"
)

var (
	mondayAfternoon = time.Date(2026, 3, 2, 15, 0, 0, 0, time.UTC)
	sundayNight     = time.Date(2026, 3, 1, 3, 0, 0, 0, time.UTC)
)

func (e *equipment) pass(start time.Time, d time.Duration) {
	for range d / time.Second {
		e.step(start.Add(e.age))
	}
}

func TestSupplyAirFollowsItsSetpoint(t *testing.T) {
	for _, start := range []time.Time{mondayAfternoon, sundayNight} {
		e := newEquipment(start)
		for _, setpoint := range []float64{12, 20, 30} {
			e.air.Set(supplySetpoint, wire.PresentValue, tenths(setpoint))
			e.pass(start, 2*time.Minute)

			if got := e.air.analog(supplyAir); math.Abs(got-setpoint) > 0.6 {
				t.Errorf("%s: the supply air has %v °C, want %v", start, got, setpoint)
			}
			if e.air.analog(heatingValve) > 0 && e.air.analog(coolingValve) > 0 {
				t.Errorf("%s: it both heats and cools for %v °C", start, setpoint)
			}
		}
	}
}

// The guide relies on this at any time of day.
func TestFullFanSpeedRaisesTheFilterAlarm(t *testing.T) {
	for _, start := range []time.Time{mondayAfternoon, sundayNight} {
		e := newEquipment(start)
		for _, step := range []struct {
			speed wire.Element
			want  uint64
		}{{wire.Real(100), simulated.AboveLimit}, {wire.Null(), simulated.Normal}} {
			e.air.Command(fanSpeed, 8, step.speed)
			e.pass(start, 10*time.Second)
			if got := e.air.state(filterPressure, wire.EventState); got != step.want {
				t.Errorf("%s: at speed %s the filter is %s", start, step.speed, wire.EventStates[got])
			}
		}
	}
}

func TestStoppedFanClosesTheValves(t *testing.T) {
	e := newEquipment(sundayNight)
	e.air.Set(mode, wire.PresentValue, wire.Unsigned(modeOff))
	e.pass(sundayNight, time.Minute)

	for _, id := range []wire.Object{fanStatus, fanPower, heatingValve, outsideDamper} {
		if got := e.air.Get(id, wire.PresentValue).String(); got != "0" {
			t.Errorf("%s is %s", id, got)
		}
	}
}

func TestLockedEntranceAdmitsNobody(t *testing.T) {
	e := newEquipment(mondayAfternoon)
	check := func(event, position uint64) {
		t.Helper()
		if got := e.doors.state(cardReader, wire.AccessEvent); got != event {
			t.Errorf("the reader reports %s", wire.AccessEvents[got])
		}
		if got := e.doors.state(entrance, wire.DoorStatus); got != position {
			t.Errorf("the entrance is %s", wire.DoorStatuses[got])
		}
	}
	check(granted, 1)

	e.doors.Command(entrance, 8, wire.Enum(lock))
	e.pass(mondayAfternoon, visitEvery)
	check(lockedByHigherPriority, 0)
}
