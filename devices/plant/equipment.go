package plant

import (
	"math"

	"banyan/model"
)

// state is the simulated state from which readings are derived.
type state struct {
	control model.Value // the last value written, or the equipment's default
	load    float64     // demand, which drifts between 0 and 1
	size    float64     // size relative to other equipment of its type, 0 to 1
	fault   float64     // rises to 1 during a fault and falls back to 0 after it
	total   float64     // load integrated over hours
	noise   func(amplitude float64) float64
}

// equipment is one type of plant.
type equipment struct {
	variables []model.Variable
	// control is the default of the one writable variable, which is the last; no value for none.
	control model.Value
	// minimum and maximum bound a numeric control.
	minimum, maximum float64
	// read returns the values of all variables but the control.
	read func(s *state) []model.Value
}

func measured(name, unit, description string) model.Variable {
	return model.Variable{Name: name, Type: model.TypeFloat64, Unit: unit, Description: description}
}

func writable(v model.Variable) model.Variable {
	v.Writable, v.Right = true, model.RightOperate
	return v
}

// interpolate interpolates a reading between its normal and faulty values, by the progress of the
// fault.
func (s *state) interpolate(normal, faulty float64) float64 { return normal + s.fault*(faulty-normal) }

// tenths rounds as a sensor with one decimal does.
func tenths(v float64) model.Value { return model.Float64(math.Round(max(v, 0)*10) / 10) }

var types = map[string]*equipment{
	"pump": {
		variables: []model.Variable{
			measured("flow", "m³/h", "Delivered flow."),
			measured("pressure", "bar", "Discharge pressure."),
			measured("bearing_temperature", "°C", "Temperature of the drive-end bearing; a fault overheats it."),
			measured("power", "kW", "Motor power."),
			writable(measured("speed", "%", "Speed setpoint, 0 to 100.")),
		},
		control: model.Float64(80), maximum: 100,
		read: func(s *state) []model.Value {
			speed := s.control.Float64() / 100 // flow, head and power follow the affinity laws
			return []model.Value{
				tenths(speed * (110 + 60*s.size + 40*s.load + s.noise(2))),
				tenths(speed * speed * (8.5 - s.load + s.noise(0.1))),
				tenths(22 + speed*s.interpolate(22+18*s.size+12*s.load, 88+5*s.load) + s.noise(0.3)),
				tenths(speed * speed * speed * (45 + 6*s.load + 8*s.fault + s.noise(0.5))),
			}
		},
	},
	"meter": {
		variables: []model.Variable{
			measured("power", "kW", "Active power; a fault overloads the feeder."),
			measured("voltage", "V", "Mean phase voltage."),
			measured("frequency", "Hz", "Grid frequency."),
			measured("energy", "kWh", "Active energy since the device was started."),
		},
		read: func(s *state) []model.Value {
			return []model.Value{
				tenths(s.interpolate((60+160*s.size)*(0.7+0.85*s.load), 440+60*s.load) + s.noise(4)),
				tenths(233 - 4*s.load - 12*s.fault + s.noise(0.4)),
				model.Float64(math.Round(5000+s.noise(3)) / 100),
				tenths((68 + 180*s.size) * s.total),
			}
		},
	},
	"chiller": {
		variables: []model.Variable{
			measured("supply_temperature", "°C", "Chilled water leaving; a fault warms it."),
			measured("return_temperature", "°C", "Chilled water returning."),
			measured("power", "kW", "Compressor power."),
			writable(measured("supply_setpoint", "°C", "Target for the supply temperature, 4 to 12.")),
		},
		control: model.Float64(6.5), minimum: 4, maximum: 12,
		read: func(s *state) []model.Value {
			supply := s.control.Float64() + 10*s.fault + s.noise(0.2)
			return []model.Value{tenths(supply), tenths(supply + 4 + 2*s.load), tenths((60 + 50*s.load + s.noise(1)) * (1 - 0.8*s.fault))}
		},
	},
	"door": {
		variables: []model.Variable{
			{Name: "open", Type: model.TypeBool, Description: "Whether it is open; a fault forces it."},
			writable(model.Variable{Name: "locked", Type: model.TypeBool, Description: "Whether the lock is engaged."}),
		},
		control: model.Bool(true),
		read: func(s *state) []model.Value {
			return []model.Value{model.Bool(s.fault > 0.5 || !s.control.Bool() && s.load > 0.8)}
		},
	},
}
