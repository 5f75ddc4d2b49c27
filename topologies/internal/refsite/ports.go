package refsite

import (
	"slices"
	"time"
)

// port is a gigabit Ethernet interface.
type port struct {
	device            *Device
	index             int
	name, description string

	peer   *port  // the other end, if that is a device of the site
	poller string // or the name of the polling machine
	user   bool   // or something that is not monitored
	cut    bool

	traffic
}

// freePort returns the last port that has no cable.
func (d *Device) freePort() *port {
	for _, p := range slices.Backward(d.ports) {
		if !p.plugged() {
			return p
		}
	}
	panic(d.Name + " has no free port") // Config.validate rules that out
}

// plugUsers fills half of a switch's ports, and always those that faults affect.
func (d *Device) plugUsers() {
	missing := len(d.ports) / 2
	for _, p := range d.ports {
		if p.plugged() {
			missing--
		}
	}
	if d.Kind == Switch {
		for _, p := range d.ports[:max(missing, 4)] {
			p.user = true
		}
	}
}

func (p *port) plugged() bool { return p.peer != nil || p.poller != "" || p.user }

// linked reports whether the port has a working cable to another device of the site.
func (p *port) linked() bool { return p.peer != nil && !p.cut && !p.peer.device.has(Dead) }

// mode is how a port behaves.
type mode struct{ up, flapping, saturated, errors bool }

// traffic computes a port's state and counters from the time and their values at the last change.
type traffic struct {
	mode
	seed                   uint64
	booted, since, changed time.Time // of the device, of this mode, and of the link state
	before                 totals    // at since
}

// totals are what a port has received and sent, and the packets that it has received with errors.
type totals struct {
	in, out volume
	errors  float64
}

const (
	lineRate  = 1e9 / 8 // octets a second
	flapEvery = 23 * time.Second
	flapDown  = 7 * time.Second
)

// update starts a new mode if the port's circumstances have changed.
func (p *port) update(now time.Time) {
	has := func(f Fault) bool { return p.device.has(f) && f.Part() == p.name }
	connected := p.plugged() && (p.peer == nil || p.linked())
	m := mode{connected && !has(PortDown), has(PortFlapping), has(PortSaturated), has(PortErrors)}
	if m == p.mode {
		return
	}
	up, changed := p.link(now)
	p.before = p.totals(now)
	p.since = now
	p.changed = pick(up == m.up, changed, now)
	p.mode = m
}

// link returns whether the link is up, and since when it has been in that state.
func (t traffic) link(now time.Time) (up bool, changed time.Time) {
	if !t.up || !t.flapping {
		return t.up, t.changed
	}
	into := now.Sub(t.since) % flapEvery
	if into < flapDown {
		return false, now.Add(-into)
	}
	return true, now.Add(flapDown - into)
}

func (t traffic) totals(now time.Time) totals {
	if !t.up || now.Before(t.since) {
		return t.before
	}

	passed := now.Sub(t.since).Seconds()
	in := flow(t.seed, t.since, now)
	switch {
	case t.saturated:
		in = volume{bulk: 0.98 * lineRate * passed}
	case t.errors:
		in[bulk] += 2e6 * passed // so that even a quiet port has many errors
	}

	return totals{
		in:     t.before.in.plus(in),
		out:    t.before.out.plus(flow(t.seed+500, t.since, now)),
		errors: t.before.errors + pick(t.errors, 0.05*in.unicasts(), 0),
	}
}

// objects adds the port's rows of ifTable and ifXTable (RFC 2863), without the deprecated columns.
func (p *port) objects(m *mib) {
	t := p.traffic
	count := func(tag byte, field func(totals) float64) value {
		if !t.up {
			return number(tag, uint64(field(t.before)))
		}
		return moving(tag, func(now time.Time) uint64 { return uint64(field(t.totals(now))) })
	}
	in := func(tag byte, field func(volume) float64) value {
		return count(tag, func(s totals) float64 { return field(s.in) })
	}
	out := func(tag byte, field func(volume) float64) value {
		return count(tag, func(s totals) float64 { return field(s.out) })
	}
	zero := number(tagCounter32, 0)
	m.row("1.3.6.1.2.1.2.2.1", p.index, cells{
		1: p.index, 2: p.description, 3: 6, 4: 1500, 5: gauge(1e9), 6: p.device.mac(p.index), 7: 1,
		8: moving(tagInteger, func(now time.Time) uint64 {
			up, _ := t.link(now)
			return pick[uint64](up, 1, 2)
		}),
		9: moving(tagTicks, func(now time.Time) uint64 {
			_, changed := t.link(now)
			return ticks(changed.Sub(t.booted))
		}),
		10: in(tagCounter32, volume.octets), 11: in(tagCounter32, volume.unicasts), 13: zero, 14: count(tagCounter32, func(s totals) float64 { return s.errors }), 15: zero,
		16: out(tagCounter32, volume.octets), 17: out(tagCounter32, volume.unicasts), 19: zero, 20: zero,
	})
	alias := p.poller
	if p.peer != nil {
		alias = p.peer.device.Name
	}
	m.row("1.3.6.1.2.1.31.1.1.1", p.index, cells{
		1: p.name, 2: in(tagCounter32, volume.multicasts), 3: in(tagCounter32, volume.broadcasts), 4: out(tagCounter32, volume.multicasts), 5: out(tagCounter32, volume.broadcasts),
		6: in(tagCounter64, volume.octets), 7: in(tagCounter64, volume.unicasts), 8: in(tagCounter64, volume.multicasts), 9: in(tagCounter64, volume.broadcasts),
		10: out(tagCounter64, volume.octets), 11: out(tagCounter64, volume.unicasts), 12: out(tagCounter64, volume.multicasts), 13: out(tagCounter64, volume.broadcasts),
		14: 1, 15: gauge(1000), 16: 2, 17: 1, 18: alias, 19: number(tagTicks, 0),
	})
}
