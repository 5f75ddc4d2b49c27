package http

import (
	"context"
	"fmt"
	"net/netip"
	"net/url"

	"banyan/devices"
	"banyan/model"
)

// Discover requests / on the default ports, HTTPS first, or the port and path in the hint url:
// "https://:8443/status". Any HTTP response counts, whatever the certificate, which is a matter for
// the device's settings.
func (d Driver) Discover(ctx context.Context, addr netip.Addr, hints devices.Settings) (devices.Found, bool, error) {
	wanted := []string{"https:///", "http:///"}
	if hint := hints["url"].Text(); hint != "" {
		wanted = []string{hint}
	}
	for _, text := range wanted {
		u, err := url.Parse(text)
		if err != nil || u.Hostname() != "" {
			return devices.Found{}, false, devices.BadSetting("url", "as a hint it names a port and a path without a host, like https://:8443/status")
		}
		host := addr.Unmap().String()
		if addr.Unmap().Is6() {
			host = "[" + host + "]"
		}
		u.Host = host + u.Host
		found, ok, err := d.discoverAt(ctx, u)
		if ok || err != nil {
			return found, ok, err
		}
	}
	return devices.Found{}, false, ctx.Err()
}

func (d Driver) discoverAt(ctx context.Context, u *url.URL) (devices.Found, bool, error) {
	settings, err := devices.Resolve(devices.Complete(schema), devices.Settings{
		"url": model.String(u.String()), "method": model.String("HEAD"), "max_redirects": model.Int64(0), devices.SettingInsecureSkipVerify: model.Bool(true),
	})
	if err != nil {
		return devices.Found{}, false, err
	}
	o, err := parse(settings)
	if err != nil {
		return devices.Found{}, false, err
	}
	x := exchange{device: &device{options: o}}
	_ = x.run(ctx)
	if !x.answered {
		return devices.Found{}, false, ctx.Err() // no answer is not an error, but a timeout is
	}
	return devices.Found{
		Kind: Kind, Name: u.Host, Description: fmt.Sprintf("answers over %s with the status %d", x.protocol, x.status),
		Settings: devices.Settings{"url": model.String(u.String())},
	}, true, nil
}
