// Package ping is the driver that monitors hosts with ICMP echo requests. Each poll measures loss,
// round-trip time and jitter.
//
// It owns the sockets, one per address family for all of a node's pings, and matching replies to
// probes. It does not decide which hosts are down; that follows from the state of the device and
// its parent.
package ping

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"time"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/internal/net/egress"
	"banyan/model"
)

// Kind is the driver's kind.
const Kind = "ping"

// resolveEvery is how long a resolved address is cached.
const resolveEvery = time.Minute

// Driver is the ping driver. Its devices share its sockets, which are open only while a device that
// has been polled exists.
type Driver struct{ pool *pool }

var _ devices.Discoverer = Driver{}

// New makes a driver. A node has one.
func New() Driver { return Driver{pool: newPool()} }

// Schema declares the device.
func (Driver) Schema() *model.Schema { return schema }

// Open makes the device. The socket is opened, or shared, by its first poll.
func (d Driver) Open(settings devices.Settings) (devices.Device, error) {
	o, err := parse(settings)
	if err != nil {
		return nil, err
	}
	if d.pool == nil {
		return nil, model.Errorf(model.KindInternal, "the driver was not made by New")
	}
	return &device{FixedChecks: checks, options: o, pool: d.pool}, nil
}

var checks = func() devices.FixedChecks {
	loss := profiles.Standard("packet-loss", "", "loss")
	loss.Unless = "value >= 100" // a host that answers no ping is down, which is an alert of its own
	latency := profiles.Standard("ping-latency", "", "rtt_avg")
	latency.Learn = `value < duration("75ms")` // a distant host, or one behind a satellite, is always slow
	return devices.FixedChecks{loss, latency}
}()

// Checks lists the checks of packet loss and latency.
func (Driver) Checks() []profiles.DeviceCheck { return checks }

type device struct {
	devices.FixedChecks
	options  options
	pool     *pool
	counters counters // guarded by the pool's mu

	mu       sync.Mutex // guards what is below
	held     [2]bool    // which of the pool's sockets it holds
	previous *round     // the previous poll's round
	address  netip.Addr
	resolved time.Time
}

// Poll sends a round of pings. It fails when none of them is answered.
func (d *device) Poll(ctx context.Context, publish devices.Publisher) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	addr, err := d.resolve(ctx)
	if err != nil {
		return err
	}
	if err := egress.Check(ctx, netip.AddrPortFrom(addr, 0).String()); err != nil {
		return err
	}
	r := &round{
		target: addr, ipv6: addr.Is6(), count: d.options.probes, size: d.options.size, spacing: d.options.spacing, wait: d.options.wait,
		counters: &d.counters, changed: make(chan struct{}, 1),
	}
	if err := d.acquire(r.ipv6); err != nil {
		return err
	}
	if d.previous != nil {
		d.pool.forget(d.previous)
	}
	d.previous = r
	err = r.run(ctx, d.pool)
	if errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	s := r.computeStats(d.pool)
	publish.Publish(s.updates(addr, model.TimeOf(time.Now())))
	if s.received == 0 {
		d.resolved = time.Time{} // the name may have another address by now
	}
	return s.pollError(addr, d.options.wait, err)
}

// Repeatable is true: a poll only reads.
func (*device) Repeatable() bool { return true }

func (d *device) acquire(ipv6 bool) error {
	if d.held[slot(ipv6)] {
		return nil
	}
	err := d.pool.acquire(ipv6)
	d.held[slot(ipv6)] = err == nil
	return err
}

// resolve returns the address to ping. If the name stops resolving, the last address stays in use.
func (d *device) resolve(ctx context.Context) (netip.Addr, error) {
	if addr, err := netip.ParseAddr(d.options.host); err == nil {
		return addr.Unmap(), nil
	}
	if d.address.IsValid() && time.Since(d.resolved) < resolveEvery {
		return d.address, nil
	}
	all, err := net.DefaultResolver.LookupNetIP(ctx, d.options.network, d.options.host)
	if err == nil && len(all) == 0 {
		err = &net.DNSError{Name: d.options.host, IsNotFound: true}
	}
	if err == nil {
		err = checkAddress(all[0], d.options.network)
	}
	if err != nil {
		if d.address.IsValid() && ctx.Err() == nil {
			return d.address, nil
		}
		return netip.Addr{}, devices.NetworkError("resolving "+d.options.host, err)
	}
	d.address, d.resolved = all[0].Unmap(), time.Now()
	return d.address, nil
}

// pollError returns nil if at least one ping was answered, and otherwise the reason.
func (s *stats) pollError(addr netip.Addr, wait time.Duration, failed error) error {
	switch {
	case s.received > 0:
		return nil
	case s.reason != "":
		return model.Errorf(model.KindUnavailable, "%s: %s", addr, s.reason)
	case failed != nil:
		return devices.NetworkError("pinging "+addr.String(), failed)
	case s.sent == 0:
		return model.Errorf(model.KindTimeout, "no ping could be sent to %s in time: this node sends too many", addr)
	}
	return model.Errorf(model.KindTimeout, "no answer from %s to %d pings within %s", addr, s.sent, wait)
}

// updates converts the statistics to variables. Without a reply, the round-trip variables are left as
// they were.
func (s *stats) updates(addr netip.Addr, now model.Time) []devices.Update {
	batch := []devices.Update{
		{Variable: variableLoss, Value: model.Float64(s.loss), Source: now},
		{Variable: variableSent, Value: model.Int64(int64(s.sent)), Source: now},
		{Variable: variableReceived, Value: model.Int64(int64(s.received)), Source: now},
		{Variable: variableDuplicates, Value: model.Int64(s.duplicates), Source: now},
		{Variable: variableLate, Value: model.Int64(s.late), Source: now},
		{Variable: variableUnreachable, Value: model.String(s.reason), Source: now},
		{Variable: variableAddress, Value: model.String(addr.String()), Source: now},
	}
	if s.received == 0 {
		return batch
	}
	jitter := devices.Update{Variable: variableJitter, Value: model.Duration(s.jitter), Source: now}
	if s.pairs == 0 {
		jitter.Value, jitter.Quality = model.Value{}, model.QualityNotRead // jitter needs two consecutive replies
	}
	return append(batch, jitter,
		devices.Update{Variable: variableLast, Value: model.Duration(s.last), Source: now},
		devices.Update{Variable: variableMin, Value: model.Duration(s.minRTT), Source: now},
		devices.Update{Variable: variableAverage, Value: model.Duration(s.average), Source: now},
		devices.Update{Variable: variableMax, Value: model.Duration(s.maxRTT), Source: now},
		devices.Update{Variable: variableTTL, Value: model.Int64(int64(s.hops)), Source: now},
	)
}

// Call refuses: there are no functions but the common ones.
func (d *device) Call(context.Context, int, []model.Argument, devices.Publisher) ([]model.Argument, error) {
	return nil, model.Errorf(model.KindUnsupported, "a ping has no such function")
}

// Write refuses: nothing is writable.
func (d *device) Write(context.Context, int, model.Value, devices.Publisher) error {
	return model.Errorf(model.KindUnsupported, "a ping has no writable variable")
}

// Close releases the device's share of the sockets.
func (d *device) Close() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.previous != nil {
		d.pool.forget(d.previous)
		d.previous = nil
	}
	var errs []error
	for family, held := range d.held {
		if held {
			d.held[family] = false
			errs = append(errs, d.pool.release(family == 1))
		}
	}
	return errors.Join(errs...)
}

// Discover pings an address twice.
func (d Driver) Discover(ctx context.Context, addr netip.Addr, _ devices.Settings) (devices.Found, bool, error) {
	addr = addr.Unmap()
	if err := checkAddress(addr, "ip"); err != nil {
		return devices.Found{}, false, err
	}
	if err := d.pool.acquire(addr.Is6()); err != nil {
		return devices.Found{}, false, err
	}
	r := &round{target: addr, ipv6: addr.Is6(), count: 2, size: 56, spacing: 100 * time.Millisecond, wait: time.Second, counters: &counters{}, changed: make(chan struct{}, 1)}
	err := r.run(ctx, d.pool)
	d.pool.forget(r)
	s := r.computeStats(d.pool)
	err = errors.Join(err, d.pool.release(addr.Is6()))
	if s.received == 0 {
		if ctx.Err() == nil && err != nil {
			return devices.Found{}, false, nil // there is no route, so there is nothing to find
		}
		return devices.Found{}, false, ctx.Err()
	}
	return devices.Found{
		Kind: Kind, Name: addr.String(), Description: fmt.Sprintf("answers pings, in %s", s.average),
		Settings: devices.Settings{"host": model.String(addr.String())},
	}, true, nil
}
