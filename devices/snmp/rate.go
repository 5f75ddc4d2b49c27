package snmp

import (
	"math"
	"time"

	"banyan/model"
)

// minRateSpan is the shortest interval over which a rate is computed, because agents briefly
// cache their counters.
const minRateSpan = time.Second

// counter holds a counter's previous reading and its last rate.
type counter struct {
	value   uint64
	at      *moment
	started bool
	rate    float64
	peak    float64 // the highest good rate
	quality model.Quality
	rated   bool // rate and quality are valid
	which   int  // which of the point's OIDs was read
}

// The qualities of missing or doubtful values.
var (
	qualityFirst       = model.QualityNotRead                                             // nothing to compare with yet
	qualityUnsupported = model.Quality{Level: model.Bad, Reason: model.ReasonUnsupported} // the device has no such object
	qualityFailed      = model.Quality{Level: model.Bad, Reason: model.ReasonFailed}
	qualityRange       = model.Quality{Level: model.Uncertain, Reason: model.ReasonRange}
)

// next records a counter reading and returns its increase per second. maxRate is the highest
// plausible rate, or 0 if unknown. The rate is never negative. A 32-bit counter that decreased has
// wrapped, unless that gives an impossible rate; then, as for a 64-bit counter, it was reset and the
// rate starts over. An increase is always accepted, because loopback interfaces report 10 Mbit/s and
// carry a thousand times that.
func (c *counter) next(r reading, at *moment, maxRate float64) (rate float64, quality model.Quality) {
	before := *c
	if before.started && before.at.restart == at.restart && at.wall.Sub(before.at.wall) < minRateSpan {
		return c.last()
	}
	c.value = r.number
	c.at = at
	c.started = true
	c.rated = false
	if !before.started || before.at.restart != at.restart {
		return c.last()
	}
	passed := at.since(before.at).Seconds()
	if !(passed > 0) {
		return c.last()
	}
	risen, ok := increase(r, before.value)
	rate = float64(risen) / passed
	wrapped := r.number < before.value
	implausible := maxRate > 0 && rate > 1.25*maxRate
	if !ok || wrapped && implausible {
		return c.last()
	}
	c.rate = rate
	c.quality = model.QualityGood
	c.rated = true
	if r.form == counter32 && maxRate > 0 && maxRate*passed > math.MaxUint32 {
		c.quality = qualityRange // it may have wrapped more than once
	}
	if r.number < before.value && !before.nearWrap(passed) {
		c.quality = qualityRange // it may have been reset
	}
	if c.quality == model.QualityGood {
		c.peak = max(c.peak, rate)
	}
	return c.last()
}

// nearWrap reports whether a 32-bit counter would reach its maximum in the given time at four times its
// last rate. If it is almost there, a burst like an earlier one will do, or any rate while none is known.
func (c *counter) nearWrap(seconds float64) bool {
	left := float64(math.MaxUint32 - uint32(c.value))
	burstFits := !c.rated || left < c.peak*seconds
	reachedAtLastRate := c.rated && left < 4*c.rate*seconds
	return reachedAtLastRate || left < 1<<24 && burstFits
}

func (c *counter) last() (float64, model.Quality) {
	if !c.rated {
		return 0, qualityFirst
	}
	return c.rate, c.quality
}

// increase returns a counter's increase, or false if it was reset. A decrease counts as a wrap only
// for a 32-bit counter, and only if the implied increase is below half of its range.
func increase(r reading, before uint64) (uint64, bool) {
	if r.number >= before {
		return r.number - before, true
	}
	if r.form != counter32 {
		return 0, false
	}
	risen := uint64(uint32(r.number) - uint32(before))
	return risen, risen < 1<<31
}

// drop discards the previous reading, after a counter discontinuity.
func (c *counter) drop() { *c = counter{} }
