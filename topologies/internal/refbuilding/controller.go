package refbuilding

import (
	"math"
	"time"

	"banyan/internal/bacnet/simulated"
	"banyan/internal/bacnet/wire"
)

// programPriority is where a controller's own program writes: the lowest, so any override wins.
const programPriority = 16

var (
	kilowattHours = simulated.Unit(19)
	kilowatts     = simulated.Unit(48)
	pascals       = simulated.Unit(53)
	celsius       = simulated.Unit(62)
	ppm           = simulated.Unit(96)
	percent       = simulated.Unit(98)

	alarms = wire.NotificationClass.Instance(1)
)

// controller is a simulated device with the helpers that its control program uses.
type controller struct{ *simulated.Device }

func newController(instance uint32, name, model string, options simulated.Options) controller {
	c := controller{simulated.NewDevice(instance, name, options)}
	c.Set(c.ID(), wire.ModelName, wire.Text(model))

	_, offset := time.Now().Zone()
	c.SetClock(time.Duration(offset) * time.Second)
	return c
}

func between(low, high float32) simulated.Properties {
	return simulated.Properties{simulated.MinPresentValue: {wire.Real(low)}, simulated.MaxPresentValue: {wire.Real(high)}}
}

func (c controller) analog(id wire.Object) float64 {
	v, _ := c.Get(id, wire.PresentValue).At(0).Float()
	return v
}

func (c controller) state(id wire.Object, property wire.Property) uint64 {
	v, _ := c.Get(id, property).At(0).Unsigned()
	return v
}

func (c controller) measure(input wire.Object, v float64) { c.Set(input, wire.PresentValue, tenths(v)) }

// drive asks for a position from 0 to 1, and returns the one in effect, which may be an override.
func (c controller) drive(output wire.Object, position float64) float64 {
	c.Command(output, programPriority, tenths(math.Round(100*min(max(position, 0), 1))))
	return c.analog(output) / 100
}

// setEventState makes a transition, unless the object is in that event state already.
func (c controller) setEventState(id wire.Object, state uint64, message string) {
	if c.state(id, wire.EventState) != state {
		c.Transition(id, state, message)
	}
}

func tenths(v float64) wire.Element { return wire.Real(float32(math.Round(10*v) / 10)) }

func binary(active bool) wire.Element {
	if active {
		return wire.Enum(1)
	}
	return wire.Enum(0)
}

// approach is one second of a first-order lag.
func approach(from, to float64, timeConstant time.Duration) float64 {
	return from + (to-from)/timeConstant.Seconds()
}

func wave(at, period time.Duration) float64 {
	return math.Sin(2 * math.Pi * at.Seconds() / period.Seconds())
}
