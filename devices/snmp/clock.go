package snmp

import (
	"time"
)

// tickWrap is where sysUpTime, in hundredths of a second, wraps to 0: after 497 days.
const tickWrap = 1 << 32

// minSlack is the smallest difference between a device's clock and ours that indicates a restart.
const minSlack = 30 * time.Second

// sameBoot is how far two times of one boot may differ, since the clocks drift apart.
const sameBoot = 2 * time.Minute

// noteBoot is the name of the note with the device's boot time.
const noteBoot = "boot"

// clock tracks a device's uptime across wraps, and detects restarts.
type clock struct {
	known    bool
	ticks    uint64    // uptime in hundredths of a second, wraps counted
	seen     time.Time // when the uptime was read, by this node's clock
	boots    int64     // snmpEngineBoots; 0 if not reported
	restarts int64
	boot     time.Time // when the device, or its agent, started

	noted     time.Time // the stored boot, at first from an earlier run of the node
	notedAt   time.Time
	continued bool // the device has not restarted since that run
}

// moment is an instant by both our clock and the device's. restart counts the device's restarts;
// counters are never compared across one.
type moment struct {
	wall    time.Time
	ticks   uint64
	timed   bool // ticks is known
	restart int64
}

// observe records an uptime, and reports whether the device has restarted since the last one.
// engineTime (in seconds) and engineBoots come from SNMP-FRAMEWORK-MIB, and are 0 if not reported.
func (c *clock) observe(low uint32, engineTime, engineBoots int64, wall time.Time) (restarted bool) {
	ticks := uint64(low)
	switch {
	case !c.known:
		ticks = c.resume(low, ticks+wrapsIn(low, engineTime), wall)
	case engineBoots > 0 && c.boots > 0 && engineBoots != c.boots, c.fellBehind(low, wall):
		restarted = true
		c.restarts++
		ticks += wrapsIn(low, engineTime)
	default:
		ticks = c.extend(low)
	}
	c.known = true
	c.ticks = ticks
	c.seen = wall
	c.boots = engineBoots
	if boot := wall.Add(-tickDuration(ticks)); restarted || boot.Sub(c.boot).Abs() > 2*time.Second {
		c.boot = boot // ignore small differences, or the boot time would jitter with every poll
	}
	return restarted
}

// resume returns the first uptime of this run. If the device has run on since the noted boot, that
// tells how often its uptime has wrapped.
func (c *clock) resume(low uint32, ticks uint64, wall time.Time) uint64 {
	if c.noted.IsZero() || wall.Before(c.noted) {
		return ticks
	}
	expected := wall.Sub(c.noted)
	wraps := max(0, (expected-tickDuration(uint64(low))+sameBoot)/tickDuration(tickWrap))
	resumed := uint64(wraps)*tickWrap + uint64(low)
	c.continued = (tickDuration(resumed) - expected).Abs() <= sameBoot
	if c.continued {
		return max(ticks, resumed)
	}
	return ticks
}

// fellBehind reports whether an uptime is lower than the elapsed time implies. Neither a frozen clock
// nor a wrap counts as a restart.
func (c *clock) fellBehind(low uint32, wall time.Time) bool {
	if low == uint32(c.ticks) {
		return false
	}
	passed := wall.Sub(c.seen)
	behind := passed - tickDuration(c.extend(low)-c.ticks)
	if uint32(c.ticks) > low { // the uptime decreased: a counter wrap if it came at the expected time, else a restart
		return behind.Abs() > max(minSlack, passed/4)
	}
	return behind > max(minSlack, passed/4)
}

// extend converts a 32-bit uptime to 64 bits, assuming that it follows the last one seen.
func (c *clock) extend(low uint32) uint64 {
	return c.ticks + uint64(low-uint32(c.ticks))
}

// at returns the moment of a response within a poll.
func (c *clock) at(r reading, wall time.Time) *moment {
	m := &moment{wall: wall, restart: c.restarts}
	if r.form == ticks && c.known {
		m.ticks, m.timed = c.extend(uint32(r.number)), true
	}
	return m
}

// wrapsIn returns the ticks that the uptime has lost to wraps. It uses snmpEngineTime, which lasts
// 68 years, and returns 0 unless both started together.
func wrapsIn(low uint32, engineTime int64) uint64 {
	if engineTime <= 0 || engineTime >= 1<<31 {
		return 0
	}
	engine := uint64(engineTime) * 100
	whole := (engine - uint64(low) + tickWrap/2) / tickWrap * tickWrap
	if engine < uint64(low) {
		return 0
	}
	if off := int64(engine - uint64(low) - whole); off < -1000 || off > 1000 {
		return 0
	}
	return whole
}

func tickDuration(ticks uint64) time.Duration {
	return time.Duration(min(ticks, 1<<62/uint64(10*time.Millisecond))) * 10 * time.Millisecond
}

// since returns the time between two moments. It prefers the device's clock if that is plausible,
// because it was read with the counters, whereas ours includes network delay.
func (m *moment) since(before *moment) time.Duration {
	wall := m.wall.Sub(before.wall)
	if !m.timed || !before.timed || m.ticks < before.ticks {
		return wall
	}
	own := tickDuration(m.ticks - before.ticks)
	if (own - wall).Abs() > max(wall/4, min(wall/2, 2*time.Second)) {
		return wall
	}
	return own
}
