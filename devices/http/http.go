// Package http is the driver that monitors web pages and HTTP services: status, time per phase,
// body content, and certificate expiry.
//
// It owns one request per poll, with its redirects, and with a profile the values in a JSON body. It
// reads no other format.
package http

import (
	"context"
	"crypto/tls"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"banyan/devices"
	"banyan/devices/internal/mapping"
	"banyan/devices/profiles"
	"banyan/internal/net/httpclient"
	"banyan/model"
)

// Kind is the driver's kind.
const Kind = "http"

// Driver is the driver.
type Driver struct{ Profiles mapping.Profiles }

var _ devices.Discoverer = Driver{}

// Expectations names the settings that a response is checked against.
func (Driver) Expectations() []string {
	return []string{"body_contains", "body_pattern", "body_excludes"}
}

// Schema declares the device.
func (Driver) Schema() *model.Schema { return schema }

// Open makes the device. Nothing is connected before the first poll.
func (d Driver) Open(settings devices.Settings) (devices.Device, error) {
	o, err := parse(settings)
	if err != nil {
		return nil, err
	}
	dev := &device{FixedChecks: checks, options: o, shape: schema}
	if name := settings[devices.SettingProfile].Text(); name != "" {
		if err := dev.useProfile(d.Profiles, name); err != nil {
			return nil, err
		}
	}
	return dev, nil
}

var checks = slices.Concat(devices.FirstExpiryChecks, devices.FixedChecks{
	profiles.Standard("site-redirect", "", "redirect_host"), profiles.Standard("site-slow", "", "latency"),
	profiles.Standard("dead-address", "", "dead_addresses"),
})

// Checks lists the checks of the server's certificates, redirects, response time and addresses.
func (Driver) Checks() []profiles.DeviceCheck { return checks }

type device struct {
	devices.FixedChecks
	options options
	shape   *model.Schema
	values  *mapping.Snapshot // nil without a profile

	mu              sync.Mutex // held during a poll; guards what is below
	addresses       addressProbe
	connection      *http.Transport
	connCertificate devices.Certificate // the certificate of the keep-alive connection

	current atomic.Pointer[phases] // phase timings of the poll that is using the keep-alive connection
}

// Poll does one exchange and publishes whatever it could measure.
func (d *device) Poll(ctx context.Context, publish devices.Publisher) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	x := exchange{device: d}
	err := x.run(ctx)
	if errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	if err == nil {
		d.addresses.start(ctx, x.names)
	}
	var problem string
	if err == nil {
		problem, err = d.publishValues(publish, &x)
	}
	if err != nil && d.values != nil {
		d.values.Interrupt()
	}
	batch := x.updates(err == nil)
	if err == nil {
		batch = append(batch, devices.Update{Variable: variableUnreadable, Value: model.String(problem), Source: model.TimeOf(time.Now())})
	}
	publish.Publish(batch)
	return err
}

// Repeatable holds for the safe methods of RFC 9110, 9.2.1.
func (d *device) Repeatable() bool {
	method := d.options.method
	return method == http.MethodGet || method == http.MethodHead || method == http.MethodOptions
}

// Shape is the schema with the profile's points.
func (d *device) Shape() *model.Schema { return d.shape }

// transport returns a transport for one request; call done after reading the response. Each server
// needs its own, because certificate verification depends on its name. With keep_alive, the one for
// the device's URL is reused.
func (d *device) transport(to *url.URL, p *phases) (t *http.Transport, done func()) {
	reuse := d.options.keepAlive && sameOrigin(to, d.options.url)
	onCertificate := p.setCertificate
	if reuse {
		d.current.Store(p)
		onCertificate = func(c devices.Certificate) { d.current.Load().setCertificate(c) }
	}
	if reuse && d.connection != nil {
		return d.connection, func() {}
	}
	t = httpclient.Transport(httpclient.Config{
		TLS: d.options.verification.Config(to.Hostname(), onCertificate), Proxy: d.options.proxy, HTTP2: d.options.http2,
	})
	t.DisableKeepAlives = !reuse // a kept connection has no idle timeout: polls can be days apart
	t.DisableCompression = true  // so that size is what the server sent
	t.MaxConnsPerHost = 1
	if !d.options.http2 {
		t.TLSNextProto = map[string]func(string, *tls.Conn) http.RoundTripper{}
	}
	if reuse {
		d.connection = t
		return t, func() {}
	}
	return t, t.CloseIdleConnections
}

// updates returns the exchange's results. After a success it includes every variable, and marks
// those that do not apply as not configured.
func (x *exchange) updates(all bool) []devices.Update {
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
	p := &x.phases
	certificate := p.lastCertificate()
	p.mu.Lock()
	defer p.mu.Unlock()
	add(variableStatus, x.answered, model.Int64(int64(x.status)))
	add(variableLatency, x.bodyRead, model.Duration(x.latency))
	add(variableDNSTime, x.answered, model.Duration(p.dns))
	add(variableConnectTime, x.answered, model.Duration(p.connect))
	add(variableTLSTime, x.secured, model.Duration(p.tls))
	add(variableFirstByteTime, x.answered, model.Duration(p.firstByte))
	add(variableBodyTime, x.bodyRead, model.Duration(p.body))
	add(variableSize, x.answered, model.Int64(x.size))
	add(variableBodyComplete, x.answered, model.Bool(x.complete))
	add(variableBodyMatches, x.bodyChecked, model.Bool(x.matches))
	add(variableProtocol, x.answered, model.String(x.protocol))
	add(variableRedirects, x.answered, model.Int64(int64(x.redirects)))
	add(variableFinalURL, x.answered, model.String(x.finalURL))
	add(variableRedirectHost, x.answered, model.String(x.redirectHost))
	if dead := x.device.addresses.dead.Load(); dead != nil { // "none" before the first probe would end an alert at a restart
		add(variableDeadAddresses, x.answered, model.String(*dead))
	}
	add(variableServerAddress, p.server != "", model.String(p.server))
	if all || certificate.Leaf != nil {
		batch = append(batch, devices.CertificateUpdates(firstCertificate, certificate, now)...)
		batch = append(batch, devices.FirstExpiryUpdates(variableFirstExpiry, p.firstToExpire, now)...)
	}
	return batch
}

// Call refuses: there are no functions but the common ones.
func (d *device) Call(context.Context, int, []model.Argument, devices.Publisher) ([]model.Argument, error) {
	return nil, model.Errorf(model.KindUnsupported, "an http device has no such function")
}

// Write refuses: nothing is writable.
func (d *device) Write(context.Context, int, model.Value, devices.Publisher) error {
	return model.Errorf(model.KindUnsupported, "an http device has no writable variable")
}

// Close ends the probe of addresses, and the connection that may have been kept.
func (d *device) Close() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.addresses.stop()
	if d.connection != nil {
		d.connection.CloseIdleConnections()
		d.connection = nil
	}
	return nil
}
