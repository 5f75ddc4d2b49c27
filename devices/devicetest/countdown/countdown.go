// Package countdown is the example driver of docs/develop/writing-a-driver.md: it reports the time left
// until a deadline. It is not part of any program.
package countdown

import (
	"context"
	"time"

	"banyan/devices"
	"banyan/model"
)

// Driver counts down.
type Driver struct{}

var schema = &model.Schema{
	Kind: "countdown", Description: "Time left until a deadline.",
	Traits: model.Traits{Tenants: model.Refused},
	Settings: []model.Setting{
		{Name: "until", Means: model.Plain, Type: model.TypeTime, Right: model.RightConfigure, Description: "The deadline."},
	},
	Variables: []model.Variable{
		variableLeft: {Name: "left", Type: model.TypeDuration, Description: "Time left; 0 after the deadline."},
		variableOver: {Name: "over", Type: model.TypeBool, Description: "Whether the deadline has passed."},
	},
}

// The variables by their index in the schema.
const (
	variableLeft = iota
	variableOver
)

// Schema declares the settings and variables of each device.
func (Driver) Schema() *model.Schema { return schema }

// Open validates the settings. It does not connect.
func (Driver) Open(settings devices.Settings) (devices.Device, error) {
	until := settings["until"]
	if until.IsNone() {
		return nil, devices.BadSetting("until", "it is missing")
	}
	return &device{until: until.Time().Std()}, nil
}

type device struct{ until time.Time }

// Poll publishes everything that it reads, each time.
func (d *device) Poll(_ context.Context, publish devices.Publisher) error {
	now := time.Now()
	left := max(d.until.Sub(now), 0)
	publish.Publish([]devices.Update{
		{Variable: variableLeft, Value: model.Duration(left), Source: model.TimeOf(now)},
		{Variable: variableOver, Value: model.Bool(left == 0), Source: model.TimeOf(now)},
	})
	return nil
}

// Call is never called: no function is declared.
func (*device) Call(context.Context, int, []model.Argument, devices.Publisher) ([]model.Argument, error) {
	return nil, model.Errorf(model.KindUnsupported, "a countdown has no functions")
}

// Write is never called: no variable is declared writable.
func (*device) Write(context.Context, int, model.Value, devices.Publisher) error {
	return model.Errorf(model.KindUnsupported, "a countdown has nothing that can be set")
}

// Close has no resources to release.
func (*device) Close() error { return nil }
