package flows

import (
	"math"
	"time"

	"banyan/model"
)

// origin holds the header fields of a datagram that its records depend on.
type origin struct {
	arrived  model.Time // arrival time, by this node's clock
	exported model.Time // by the exporter's clock
	up       uint32     // the exporter's uptime then, in milliseconds, if hasUp
	hasUp    bool
	bootTime model.Time // its boot time, if reported separately; otherwise 0
}

// uptime converts an uptime in milliseconds to an instant on the exporter's clock. Uptimes wrap
// after 49 days, so it chooses the closest instant.
func (o *origin) uptime(ms uint32) model.Time {
	switch {
	case o.hasUp:
		return o.exported - model.Time(int32(o.up-ms))*model.Time(time.Millisecond)
	case o.bootTime != 0:
		ran := (o.exported - o.bootTime) / model.Time(time.Millisecond)
		return o.exported - model.Time(int32(uint32(ran)-ms))*model.Time(time.Millisecond)
	}
	return o.exported
}

// addUnits returns from plus n units, or 0 if that overflows.
func addUnits(from model.Time, n uint64, unit time.Duration) model.Time {
	if n > math.MaxInt64/uint64(unit) || n*uint64(unit) > uint64(math.MaxInt64-from) {
		return 0
	}
	return from + model.Time(n*uint64(unit))
}

// ntpEpoch is 1970 in the seconds of NTP, which count from 1900.
const ntpEpoch = 2_208_988_800

// fromNTP converts an NTP timestamp: 32 bits of seconds, and a fraction of 32 bits.
func fromNTP(n uint64) model.Time {
	seconds, fraction := n>>32, n&(1<<32-1)
	if seconds < ntpEpoch {
		return 0
	}
	return model.Time((seconds-ntpEpoch)*1e9 + fraction*1e9>>32)
}
