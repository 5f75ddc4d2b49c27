// Package dns is the driver that monitors a name server: whether it answers a query in time, with
// the expected response code and records.
//
// It owns one query per poll, sent to the configured server. It is not a resolver: it asks no other
// server, caches nothing, and does not verify signatures.
package dns

import (
	"context"
	"errors"
	"net/netip"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/model"
)

// Kind is the driver's kind.
const Kind = "dns"

// Driver is the driver.
type Driver struct{}

var _ devices.Discoverer = Driver{}

// Expectations names the settings that a response is checked against.
func (Driver) Expectations() []string { return []string{"expected_answers"} }

// Schema declares the device.
func (Driver) Schema() *model.Schema { return schema }

// Open makes the device. Each poll is a query of its own.
func (Driver) Open(settings devices.Settings) (devices.Device, error) {
	o, err := parse(settings)
	if err != nil {
		return nil, err
	}
	return &device{FixedChecks: devices.FirstExpiryChecks, options: o}, nil
}

// Checks lists the checks of the server's certificates.
func (Driver) Checks() []profiles.DeviceCheck { return devices.FirstExpiryChecks }

type device struct {
	devices.FixedChecks
	options options
}

// Poll sends the query and publishes whatever it could measure.
func (d *device) Poll(ctx context.Context, publish devices.Publisher) error {
	q := query{options: &d.options}
	err := q.run(ctx)
	if errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	publish.Publish(q.updates(err == nil))
	return err
}

// Repeatable is true: a poll only reads.
func (*device) Repeatable() bool { return true }

// Call refuses: there are no functions but the common ones.
func (d *device) Call(context.Context, int, []model.Argument, devices.Publisher) ([]model.Argument, error) {
	return nil, model.Errorf(model.KindUnsupported, "a dns device has no such function")
}

// Write refuses: nothing is writable.
func (d *device) Write(context.Context, int, model.Value, devices.Publisher) error {
	return model.Errorf(model.KindUnsupported, "a dns device has no writable variable")
}

// Close does nothing: between polls there is no connection.
func (d *device) Close() error { return nil }

// Discover sends a UDP query to port 53, or the port in the hint server (":5353"). It asks for the
// root's name servers, or for the hints name and type. Any DNS response counts, whatever its code.
func (d Driver) Discover(ctx context.Context, addr netip.Addr, hints devices.Settings) (devices.Found, bool, error) {
	server := addr.Unmap().String()
	if port := hints["server"].Text(); port != "" {
		server = netip.AddrPortFrom(addr.Unmap(), 0).String()
		server = server[:len(server)-len(":0")] + port
	}
	found := devices.Settings{"server": model.String(server), "name": model.String("."), "type": model.String("NS")}
	for _, name := range []string{"name", "type"} {
		if hint := hints[name]; !hint.IsNone() {
			found[name] = hint
		}
	}
	resolved, err := devices.Resolve(devices.Complete(schema), found)
	if err != nil {
		return devices.Found{}, false, err
	}
	o, err := parse(resolved)
	if err != nil {
		return devices.Found{}, false, err
	}
	q := query{options: &o}
	_ = q.run(ctx)
	if q.answer == nil {
		return devices.Found{}, false, ctx.Err()
	}
	return devices.Found{Kind: Kind, Name: server, Description: "answers DNS queries, this one with " + q.rcode(), Settings: found}, true, nil
}
