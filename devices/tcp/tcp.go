// Package tcp is the driver that monitors TCP ports: whether a connection is accepted, how long
// that takes, and optionally whether TLS works and the expected text is received.
//
// It owns one short connection per poll. It speaks no application protocol beyond STARTTLS: http and
// dns have their own drivers.
package tcp

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"time"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/model"
)

// Kind is the driver's kind.
const Kind = "tcp"

// Driver is the driver.
type Driver struct{}

var _ devices.Discoverer = Driver{}

// Expectations names the settings that a response is checked against.
func (Driver) Expectations() []string { return []string{"expect", "expect_pattern"} }

// Schema declares the device.
func (Driver) Schema() *model.Schema { return schema }

// Open makes the device. Each poll is a connection of its own.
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

// Poll connects once and publishes whatever it could measure.
func (d *device) Poll(ctx context.Context, publish devices.Publisher) error {
	c := conversation{options: d.options}
	err := c.run(ctx)
	if errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	publish.Publish(c.updates(err == nil))
	if _, undecodable := c.decoded(); undecodable {
		devices.ReportUndecodable(publish, "")
	}
	return err
}

// Repeatable holds unless the poll sends a text, which may be a command.
func (d *device) Repeatable() bool { return d.options.send == "" }

// Call refuses: there are no functions but the common ones.
func (d *device) Call(context.Context, int, []model.Argument, devices.Publisher) ([]model.Argument, error) {
	return nil, model.Errorf(model.KindUnsupported, "a tcp device has no such function")
}

// Write refuses: nothing is writable.
func (d *device) Write(context.Context, int, model.Value, devices.Publisher) error {
	return model.Errorf(model.KindUnsupported, "a tcp device has no writable variable")
}

// Close does nothing: between polls there is no connection.
func (d *device) Close() error { return nil }

// Discover connects to one port, which the hint address names: ":22". As for SNMP, a host before it
// is ignored, so that one hint serves both kinds. A well-known service that proves healthy gets its
// ServiceSettings.
func (Driver) Discover(ctx context.Context, at netip.Addr, hints devices.Settings) (devices.Found, bool, error) {
	var port uint16
	_, digits, _ := net.SplitHostPort(hints["address"].Text()) // empty if it is malformed
	if _, err := fmt.Sscanf(digits, "%d", &port); err != nil || port == 0 {
		return devices.Found{}, false, devices.BadSetting("address", "it has to name the port to look for, like :22")
	}
	endpoint := devices.Endpoint{Host: at.String(), Port: port}
	found := devices.Settings{"address": model.String(endpoint.String())}
	c := conversation{options: options{endpoint: endpoint, wanted: wantedOpen}}
	service := ServiceSettings(port, hints)
	if service != nil {
		all := maps.Clone(hints)
		maps.Copy(all, found)
		maps.Copy(all, service)
		resolved, err := devices.Resolve(devices.Complete(schema), all)
		if err != nil {
			return devices.Found{}, false, err
		}
		if c.options, err = parse(resolved); err != nil {
			return devices.Found{}, false, err
		}
	}

	err := c.run(ctx)
	if !c.open {
		return devices.Found{}, false, ctx.Err()
	}
	if err == nil {
		maps.Copy(found, service)
	}
	return devices.Found{
		Kind: Kind, Name: endpoint.String(), Description: fmt.Sprintf("accepts connections on port %d", port), Settings: found,
	}, true, nil
}

// updates returns the connection's results. After a success it includes every variable, and marks
// those that do not apply as not configured.
func (c *conversation) updates(all bool) []devices.Update {
	now := model.TimeOf(time.Now())
	var batch []devices.Update
	add := func(variable int, known bool, v model.Value) {
		switch {
		case known:
			batch = append(batch, devices.Update{Variable: variable, Value: v, Source: now})
		case all:
			none := model.Quality{Level: model.Uncertain, Reason: model.ReasonNotSet}
			batch = append(batch, devices.Update{Variable: variable, Quality: none, Source: now})
		}
	}
	add(variableOpen, true, model.Bool(c.open))
	add(variableConnectTime, c.open, model.Duration(c.connectTime))
	add(variableServerAddress, c.server != "", model.String(c.server))
	add(variableTLSTime, c.secured, model.Duration(c.tlsTime))
	add(variableResponseTime, c.received, model.Duration(c.responseTime))
	text, undecodable := c.decoded()
	add(variableBanner, c.received, model.String(banner(text)))
	if undecodable && c.received {
		batch[len(batch)-1].Quality = devices.QualityUndecodable
	}
	add(variableMatches, c.checked, model.Bool(c.matches))
	if all || c.certificate.Leaf != nil {
		batch = append(batch, devices.CertificateUpdates(firstCertificate, c.certificate, now)...)
		batch = append(batch, devices.FirstExpiryUpdates(variableFirstExpiry, c.certificate.FirstToExpire, now)...)
	}
	return batch
}
