// Package plant is the driver of simulated equipment with plausible values: pumps, meters, chillers
// and doors, for the demo and for trying out alerts. It does not reach outside of the process.
package plant

import (
	"context"
	"math"
	"math/rand/v2"
	"sync"
	"time"

	"banyan/devices"
	"banyan/internal/command"
	"banyan/model"
)

// Kind is the driver's kind.
const Kind = "plant"

const (
	// faultRamp is how long a fault takes to develop fully, and to fade.
	faultRamp = 4 * time.Second
	maxFault  = 24 * time.Hour
)

// The functions, by their index in the schema.
const (
	functionFault = iota
	functionDisconnect
)

var duration = []model.Field{{Name: "for", Type: model.TypeDuration, Description: "Duration, up to 24h. 0s ends the condition."}}

var schema = &model.Schema{
	Kind:        Kind,
	Description: "Simulated equipment with plausible values, for demos and for trying out alerts.",
	Traits:      model.Traits{Tenants: model.Allowed},
	Form: model.Form{
		{Setting: "type", Basic: true, Choices: []string{"pump", "meter", "chiller", "door"}},
	},
	Settings: []model.Setting{
		model.Option("type", model.Plain, model.String("pump"), "Type of equipment: pump, meter, chiller or door."),
		model.Option("seed", model.Plain, model.Int64(1), "Devices with different seeds move differently."),
	},
	Functions: []model.Function{
		functionFault:      {Name: "fault", Right: model.RightOperate, Idempotent: true, Parameters: duration, Description: "Makes the equipment run outside its normal range."},
		functionDisconnect: {Name: "disconnect", Right: model.RightOperate, Idempotent: true, Parameters: duration, Description: "Makes the device stop answering polls."},
	},
}

// Driver is the driver.
type Driver struct{}

var _ devices.Driver = Driver{}

// Schema declares the settings and functions. The variables depend on the type.
func (Driver) Schema() *model.Schema { return schema }

// Open makes a device.
func (Driver) Open(settings devices.Settings) (devices.Device, error) {
	equip := types[settings["type"].Text()]
	if equip == nil {
		return nil, devices.BadSetting("type", "%q is not a type: use chiller, door, meter or pump", settings["type"].Text())
	}
	shape := *schema
	shape.Variables = equip.variables
	random := rand.New(rand.NewPCG(uint64(settings["seed"].Int64()), 1))
	return &device{
		equipment: equip, shape: &shape, phase: 2 * math.Pi * random.Float64(),
		state: state{control: equip.control, size: random.Float64(), noise: func(amplitude float64) float64 { return amplitude * (2*random.Float64() - 1) }},
	}, nil
}

type device struct {
	equipment *equipment
	shape     *model.Schema
	phase     float64

	mu           sync.Mutex // guards the rest
	state        state
	polled       time.Time
	faultUntil   time.Time
	offlineUntil time.Time
}

var _ devices.Shaper = (*device)(nil)

// Shape has the variables of the type.
func (d *device) Shape() *model.Schema { return d.shape }

// Poll advances the simulation to the present and publishes it.
func (d *device) Poll(_ context.Context, publish devices.Publisher) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := time.Now()
	if now.Before(d.offlineUntil) {
		return errOffline
	}
	d.advance(now)
	values := d.values()
	updates := make([]devices.Update, len(values))
	for i, v := range values {
		updates[i] = devices.Update{Variable: i, Value: v, Source: model.TimeOf(now)}
	}
	publish.Publish(updates)
	return nil
}

// values returns the present value of every variable.
func (d *device) values() []model.Value {
	values := d.equipment.read(&d.state)
	if !d.state.control.IsNone() {
		values = append(values, d.state.control)
	}
	return values
}

var errOffline = model.Errorf(model.KindUnavailable, "no answer (simulated)")

func (d *device) advance(now time.Time) {
	var elapsed time.Duration
	if !d.polled.IsZero() {
		elapsed = now.Sub(d.polled)
	}
	d.polled = now
	wave := func(period time.Duration) float64 {
		return math.Sin(d.phase + 2*math.Pi*float64(now.UnixNano()%int64(period))/float64(period))
	}
	s := &d.state
	// Demand peaks in the early afternoon, a little later at some devices than at others.
	hour := float64(now.Hour()) + float64(now.Minute())/60
	day := math.Cos(2 * math.Pi * (hour - 12 - d.phase/2) / 24)
	s.load = 0.5 + 0.35*day + 0.08*wave(197*time.Minute) + 0.04*wave(23*time.Minute) + 0.03*wave(47*time.Second)
	s.total += (0.75 + s.load/2) * elapsed.Hours()
	step := float64(elapsed) / float64(faultRamp)
	if !now.Before(d.faultUntil) {
		step = -step
	}
	s.fault = min(max(s.fault+step, 0), 1)
}

// Call starts or ends a fault or an outage.
func (d *device) Call(_ context.Context, function int, arguments []model.Argument, _ devices.Publisher) ([]model.Argument, error) {
	length := devices.Argument(arguments, "for").Duration()
	if length < 0 || length > maxFault {
		return nil, model.Errorf(model.KindInvalid, "for is %s, but must be between 0s and 24h", length)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if function == functionFault {
		d.faultUntil = time.Now().Add(length)
	} else {
		d.offlineUntil = time.Now().Add(length)
	}
	return nil, nil
}

// Write sets the equipment's control.
func (d *device) Write(ctx context.Context, variable int, value model.Value, publish devices.Publisher) error {
	equip := d.equipment
	if value.Type() == model.TypeFloat64 && !(value.Float64() >= equip.minimum && value.Float64() <= equip.maximum) {
		return model.Errorf(model.KindInvalid, "%s is outside of %v to %v", value, equip.minimum, equip.maximum)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if time.Now().Before(d.offlineUntil) {
		return errOffline
	}
	d.state.control = value
	publish.Publish([]devices.Update{{Variable: variable, Value: value, Source: model.TimeOf(time.Now())}})
	command.Expect(ctx, command.Check{Seen: command.Compare(true, model.Value{}, value)})
	return nil
}

// Close does nothing.
func (d *device) Close() error { return nil }
