package refbuilding

import (
	"math"
	"slices"
	"time"

	"banyan/internal/bacnet/simulated"
	"banyan/internal/bacnet/wire"
)

// The air handler's objects. The mimic and the guides name them.
var (
	supplyAir      = wire.AnalogInput.Instance(1)
	returnAir      = wire.AnalogInput.Instance(2)
	outsideAir     = wire.AnalogInput.Instance(3)
	mixedAir       = wire.AnalogInput.Instance(4)
	filterPressure = wire.AnalogInput.Instance(5)
	fanPower       = wire.AnalogInput.Instance(6)
	heatingValve   = wire.AnalogOutput.Instance(1)
	coolingValve   = wire.AnalogOutput.Instance(2)
	outsideDamper  = wire.AnalogOutput.Instance(3)
	fanSpeed       = wire.AnalogOutput.Instance(4)
	supplySetpoint = wire.AnalogValue.Instance(1)
	fanStatus      = wire.BinaryInput.Instance(1)
	fanCommand     = wire.BinaryOutput.Instance(1)
	mode           = wire.MultiStateValue.Instance(1)
	occupancy      = wire.Schedule.Instance(1)
	fanEnergy      = wire.Accumulator.Instance(1)
	supplyLog      = wire.TrendLog.Instance(1)
)

// The states of mode.
const (
	modeAuto = iota + 1
	modeOccupied
	modeSetback
	modeOff
)

const (
	opens, closes = 6, 20 // hours, Monday to Friday

	// At full air flow:
	heatingRise = 16.0  // K
	coolingDrop = 12.0  // K
	ratedPower  = 7.5   // kW
	cleanFilter = 290.0 // Pa

	filterLimit    = 250              // Pa
	filterDeadband = 20               // Pa
	filterLife     = 12 * time.Minute // it clogs towards the end, and is then replaced
	logInterval    = 10 * time.Second
)

type airHandler struct {
	controller
	supply float64 // °C
	flow   float64 // 0 to 1
	energy float64 // kWh
}

func newAirHandler() *airHandler {
	c := newController(1234, "Air handler 1", "Simulated air handler", simulated.Options{})
	c.Add(supplyAir, "Supply air temperature", celsius)
	c.Add(returnAir, "Return air temperature", celsius)
	c.Add(outsideAir, "Outside air temperature", celsius)
	c.Add(mixedAir, "Mixed air temperature", celsius)
	c.Add(filterPressure, "Filter pressure drop", pascals, simulated.ReportsTo(alarms))
	c.Set(filterPressure, simulated.HighLimit, wire.Real(filterLimit))
	c.Add(fanPower, "Fan power", kilowatts)
	c.Add(fanStatus, "Fan status")
	c.Add(fanEnergy, "Fan energy", kilowattHours, simulated.Properties{wire.Scale: {wire.Signed(-2).In(1)}})

	c.Add(heatingValve, "Heating valve", percent, between(0, 100))
	c.Add(coolingValve, "Cooling valve", percent, between(0, 100))
	c.Add(outsideDamper, "Outside air damper", percent, between(0, 100))
	c.Add(fanSpeed, "Fan speed", percent, between(0, 100))
	c.Add(fanCommand, "Fan command")
	c.Add(supplySetpoint, "Supply air setpoint", celsius, between(12, 30), simulated.Value(wire.Real(20)))
	c.Add(mode, "Operating mode", simulated.States("Auto", "Occupied", "Setback", "Off"))

	at := func(hour byte) wire.Element { return wire.Primitive(wire.TagTime, hour, 0, 0, 0) }
	workday := wire.Group(0, at(opens), binary(true), at(closes), binary(false))
	dayOff := wire.Group(0, at(0), binary(false))
	c.Add(occupancy, "Occupancy", simulated.Properties{wire.WeeklySchedule: append(slices.Repeat(wire.List{workday}, 5), dayOff, dayOff)})
	c.Add(supplyLog, "Supply air log", simulated.Logs(supplyAir, logInterval))
	c.Add(alarms, "Maintenance alarms", simulated.Properties{simulated.Priority: slices.Repeat(wire.List{wire.Unsigned(150)}, 3)})
	return &airHandler{controller: c, supply: 19.5, flow: 0.7, energy: 18_400}
}

// isScheduled reports whether the weekly schedule, which users can change, is on at a time.
func (a *airHandler) isScheduled(now time.Time) (on bool) {
	clock, _ := wire.DateTime(now)[1].TimeOfDay()
	today := a.Get(occupancy, wire.WeeklySchedule)[(now.Weekday()+6)%7]
	for entry := range slices.Chunk(today.List, 2) {
		if from, _ := entry[0].TimeOfDay(); from <= clock {
			state, _ := entry.At(1).Unsigned()
			on = state == 1
		}
	}
	return on
}

func (a *airHandler) step(now time.Time, age time.Duration, indoors float64) {
	scheduled := a.isScheduled(now)
	a.Set(occupancy, wire.PresentValue, binary(scheduled))

	speed, freshAir := 0.6, 0.35
	switch m := a.state(mode, wire.PresentValue); {
	case m == modeOff:
		speed, freshAir = 0, 0
	case m == modeOccupied, m == modeAuto && scheduled:
		speed, freshAir = 0.7, 0.6
	}
	running := a.turnFan(speed)
	a.watchFilter(age)

	sinceNine := time.Duration(now.Hour()-9)*time.Hour + time.Duration(now.Minute())*time.Minute
	outside := 10 + 5*wave(sinceNine, 24*time.Hour) + 0.4*wave(age, 170*time.Second)
	leaving := indoors
	if running {
		leaving = a.condition(outside, indoors, freshAir) + 0.3*wave(age, 70*time.Second)
	} else {
		a.drive(outsideDamper, 0)
		a.drive(heatingValve, 0)
		a.drive(coolingValve, 0)
		a.measure(mixedAir, indoors)
	}

	a.supply = approach(a.supply, leaving, 15*time.Second)
	a.measure(supplyAir, a.supply)
	a.measure(returnAir, indoors)
	a.measure(outsideAir, outside)
	if age%logInterval == 0 {
		a.Log(supplyLog, tenths(a.supply), 0)
	}
}

// turnFan follows the fan laws: flow goes with the speed, and power with its cube.
func (a *airHandler) turnFan(speed float64) (running bool) {
	a.Command(fanCommand, programPriority, binary(speed > 0))
	speed = a.drive(fanSpeed, speed) * float64(a.state(fanCommand, wire.PresentValue))
	a.flow = approach(a.flow, speed, 3*time.Second)
	running = a.flow > 0.1
	a.Set(fanStatus, wire.PresentValue, binary(running))

	power := ratedPower * a.flow * a.flow * a.flow
	a.energy += power * time.Second.Hours()
	a.measure(fanPower, power)
	a.Set(fanEnergy, wire.PresentValue, wire.Unsigned(uint64(100*a.energy)))
	return running
}

func (a *airHandler) watchFilter(age time.Duration) {
	dirt := 2 * math.Pow(float64(age%filterLife)/float64(filterLife), 8)
	drop := math.Round(cleanFilter * (1 + dirt) * a.flow * a.flow)
	a.measure(filterPressure, drop)

	if drop > filterLimit {
		a.setEventState(filterPressure, simulated.AboveLimit, "Check the supply air filter")
	} else if drop < filterLimit-filterDeadband {
		a.setEventState(filterPressure, simulated.Normal, "The filter is clear")
	}
}

// condition returns the temperature after the damper and both coils. Each stage corrects the error
// that the previous one left, so outside air cools first, and the cooling coil counteracts an
// overridden heater.
func (a *airHandler) condition(outside, indoors, freshAir float64) float64 {
	setpoint := a.analog(supplySetpoint)
	if outside < indoors {
		freshAir = max(freshAir, (indoors-setpoint)/(indoors-outside))
	}
	air := indoors + a.drive(outsideDamper, freshAir)*(outside-indoors)
	a.measure(mixedAir, air)

	flow := max(a.flow, 0.5) // slower air gains no more, as it nears the water's temperature
	air += a.drive(heatingValve, (setpoint-air)*flow/heatingRise) * heatingRise / flow

	const deadband = 0.2 // K
	return air - a.drive(coolingValve, (air-setpoint-deadband)*flow/coolingDrop)*coolingDrop/flow
}
