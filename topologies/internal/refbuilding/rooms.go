package refbuilding

import (
	"fmt"
	"math"
	"time"

	"banyan/internal/bacnet/simulated"
	"banyan/internal/bacnet/wire"
)

// A room controller's objects.
var (
	roomAir       = wire.AnalogInput.Instance(1)
	roomCO2       = wire.AnalogInput.Instance(2)
	radiatorValve = wire.AnalogOutput.Instance(1)
	roomSetpoint  = wire.AnalogValue.Instance(1)
)

type room struct {
	controller
	number      uint32
	load        float64 // how full it is, 0 to 1
	temperature float64 // °C
	co2         float64 // ppm
}

// newRooms returns three rooms. The last has an old controller, which has lost its CO2 sensor.
func newRooms() []*room {
	const noSensor = 1

	old := newRoom(103, 0.2, simulated.Options{
		MaxAPDU: 206, NoSegmentation: true,
		Without: []byte{wire.ReadPropertyMultiple, wire.SubscribeCOV, wire.GetEventInformation, wire.ReadRange},
	})
	old.Set(old.ID(), wire.ModelName, wire.Text("Simulated old room controller"))
	for _, recent := range []wire.Property{wire.SerialNumber, wire.DatabaseRevision, wire.TimeOfDeviceRestart} {
		old.Delete(old.ID(), recent)
	}
	old.Set(roomCO2, wire.Reliability, wire.Enum(noSensor))

	mstp := simulated.Options{MaxAPDU: 480}
	return []*room{newRoom(101, 0.5, mstp), newRoom(102, 0.9, mstp), old}
}

func newRoom(number uint32, load float64, options simulated.Options) *room {
	c := newController(2000+number, fmt.Sprint("Room ", number), "Simulated room controller", options)
	c.Add(roomAir, "Room temperature", celsius)
	c.Add(roomCO2, "CO2", ppm, simulated.Properties{wire.COVIncrement: {wire.Real(10)}})
	c.Add(radiatorValve, "Radiator valve", percent, between(0, 100))
	c.Add(roomSetpoint, "Room setpoint", celsius, between(16, 26), simulated.Value(wire.Real(21.5)))
	return &room{controller: c, number: number, load: load, temperature: 21 + load, co2: 420 + 500*load}
}

// step balances the heat of people and the radiator against the supply air and the walls.
func (r *room) step(air *airHandler, age time.Duration) {
	const walls, wallLoss, outsideCO2 = 18, 0.5, 420

	load := r.load * (1 + 0.2*wave(age, 5*time.Minute))
	radiator := r.drive(radiatorValve, 0.2+r.analog(roomSetpoint)-r.temperature)
	balance := (air.flow*air.supply + wallLoss*walls + 4*load + 8*radiator) / (air.flow + wallLoss)
	r.temperature = approach(r.temperature, balance, 3*time.Minute)
	r.measure(roomAir, r.temperature)

	if r.state(roomCO2, wire.Reliability) == 0 {
		r.co2 = approach(r.co2, outsideCO2+500*load/(air.flow+0.3), 2*time.Minute)
		r.measure(roomCO2, math.Round(r.co2))
	}
}
