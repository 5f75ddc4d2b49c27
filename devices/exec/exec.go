// Package exec has the drivers exec and nagios, which collect values from a local program: each
// poll runs it once and parses its output.
//
// It owns the contract with the program: which programs may run, with what arguments and
// environment, for how long, and the output format. It is not a shell or a sandbox: the program has
// the node's privileges.
package exec

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"banyan/devices"
	"banyan/internal/text/charset"
	"banyan/model"
)

// Kind is the driver's kind.
const Kind = "exec"

// concurrency is how many programs a node runs at once. It is low so that they put no noticeable
// load on the machine.
const concurrency = 8

// Driver is the exec driver. Its devices share one concurrency limit.
type Driver struct {
	dir   string // absolute directory of the programs; empty if running programs is disabled
	slots *devices.Slots
}

var _ devices.Driver = Driver{}

// New creates a driver for programs in or below dir. With an empty dir, settings can be checked but
// nothing runs.
func New(dir string) Driver {
	return Driver{dir: absolute(dir), slots: devices.NewSlots(concurrency)}
}

// Schema declares the device; the points are added by its settings.
func (Driver) Schema() *model.Schema { return schema }

// Open creates the device. The program's permissions are checked before each run, because the file
// can change.
func (d Driver) Open(settings devices.Settings) (devices.Device, error) {
	o, err := parse(settings, d.dir)
	if err != nil {
		return nil, err
	}
	dev := newDevice(d, o)
	dev.shape, dev.outputIndex = shapeOf(o.points), -1
	if dev.shape.VariableIndex(variablePluginOutput.Name) < 0 {
		dev.outputIndex = len(dev.shape.Variables)
		dev.shape.Variables = append(dev.shape.Variables, variablePluginOutput)
	}
	return dev, nil
}

func newDevice(d Driver, o options) *device {
	idle := make(chan struct{})
	close(idle)
	return &device{options: o, driver: d, idle: idle}
}

type device struct {
	options     options
	driver      Driver
	shape       *model.Schema
	outputIndex int           // index of variablePluginOutput, or -1
	plugin      bool          // the program has been recognized as a Nagios plugin; used only by Poll
	hung        bool          // the last run timed out; used only by Poll
	idle        chan struct{} // closed when all processes of the last run are gone; used only by Poll and Close
}

var _ devices.Shaper = (*device)(nil)

// Shape returns the driver's schema with the points appended.
func (d *device) Shape() *model.Schema { return d.shape }

// Poll runs the program once. It publishes the valid points even if others are invalid.
func (d *device) Poll(ctx context.Context, publish devices.Publisher) error {
	release, err := d.waitForSlot(ctx)
	if err != nil {
		return err
	}
	if err := d.options.mayRun(d.driver.dir); err != nil {
		release()
		return err
	}
	r, err := d.run(ctx, release)
	if errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	d.hung = model.KindOf(err) == model.KindTimeout
	now := model.TimeOf(time.Now())
	values, summary, isPlugin := d.asPlugin(r)
	if isPlugin || err == nil && d.outputIndex >= 0 { // a failure must not clear the text, which would withdraw the alert
		publish.Publish([]devices.Update{{Variable: d.outputIndex, Value: model.String(summary), Quality: r.qualityOf(summary), Source: now}})
	}
	if isPlugin && r.undecodable {
		devices.ReportUndecodable(publish, "")
	}
	if r.ended {
		publish.Publish([]devices.Update{{Variable: variableExitCode, Value: model.Int64(int64(r.code)), Source: now}})
	}
	switch {
	case isPlugin:
		err = nil
	case err != nil:
		return err
	case r.undecodable:
		return fmt.Errorf("the program's output is not %s: check the setting encoding", strings.ToUpper(d.options.encoding.Name()))
	default:
		values, err = parseOutput(r.output, d.options.points)
	}
	publish.Publish(d.options.updates(values, now))
	return d.options.suspected.Err(err)
}

// qualityOf returns the quality of a text from the output.
func (r *result) qualityOf(text string) model.Quality {
	if r.undecodable && strings.ContainsRune(text, utf8.RuneError) {
		return devices.QualityUndecodable
	}
	return model.QualityGood
}

// waitForSlot waits until the last run is over and the concurrency limit allows another program.
func (d *device) waitForSlot(ctx context.Context) (func(), error) {
	select {
	case <-d.idle:
	case <-ctx.Done():
		return nil, model.Errorf(model.KindTimeout, "the program could not start in time: its previous run has not ended")
	}
	release := d.driver.slots.Take(ctx, d.hung)
	if release == nil {
		return nil, model.Errorf(model.KindTimeout, "the program could not start in time: this node is already running the maximum number of programs")
	}
	return release, nil
}

// run runs the program, and calls release when all its processes are gone. It returns as soon as ctx
// ends, without waiting for the cleanup: the search for leftover children reads every process of the
// machine, which can take longer than the node waits for a cancelled poll.
func (d *device) run(ctx context.Context, release func()) (result, error) {
	var r result
	var err error
	idle := make(chan struct{})
	d.idle = idle
	go func() {
		defer close(idle)
		defer release()
		r, err = run(ctx, &d.options)
		text, ok := charset.Decode(r.output, d.options.encoding)
		r.output, r.undecodable = text, !ok
	}()
	select {
	case <-idle:
		return r, err
	case <-ctx.Done():
		return result{}, errTimedOut()
	}
}

// updates converts the parsed values. A point that the program printed without a value is bad.
func (o *options) updates(values map[string]model.Value, now model.Time) []devices.Update {
	var batch []devices.Update
	for i, p := range o.points {
		v, printed := values[p.name]
		if !printed {
			continue
		}
		u := devices.Update{Variable: firstPoint + i, Value: v, Source: now}
		if v.IsNone() {
			u.Quality = model.Quality{Level: model.Bad, Reason: model.ReasonFailed}
		}
		batch = append(batch, u)
	}
	return batch
}

// Call refuses: there are no functions but the common ones.
func (d *device) Call(context.Context, int, []model.Argument, devices.Publisher) ([]model.Argument, error) {
	return nil, model.Errorf(model.KindUnsupported, "an exec device has no such function")
}

// Write refuses: nothing is writable.
func (d *device) Write(context.Context, int, model.Value, devices.Publisher) error {
	return model.Errorf(model.KindUnsupported, "an exec device has no writable variable")
}

// Close waits until all processes of the last run are gone.
func (d *device) Close() error {
	<-d.idle
	return nil
}
