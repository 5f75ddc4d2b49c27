package archive

import (
	"encoding/binary"
	"hash/maphash"
	"math/bits"
	"slices"
)

// minBeat is the least distance of two beats. It bounds the length of a pulse, and what a mark expands to.
const minBeat = 500

// pulse is the times at which variables of one context repeated their values. They are polled
// together, so one list serves them all. Beats are added at the end only, and so never inside a run.
type pulse struct {
	id        uint64
	times     []int64 // readers keep the slice, so its elements never change
	journaled int
	dirty     bool
	needed    int64 // during a checkpoint: no run begins before this time
}

const (
	// A series that skips minSkipped beats or more between two readings has an interval of its own.
	minSkipped = 4
	// intervalBits is how many of the lowest bits of a pulse's ID tell such intervals apart.
	intervalBits = 4
)

// choosePulse gives a series the pulse for a run whose first repeat is at a time. mu is held.
func (a *Archive) choosePulse(s *series, at int64) {
	if s.key.scraped && s.pulse != nil {
		return
	}

	id := pulseID(&s.key, at)
	if usual := a.pulses[id]; usual != nil && !s.key.scraped {
		id += intervalClass(usual.times, s.until, at)
	}
	if s.pulse == nil || s.pulse.id != id {
		s.pulse, s.named = a.pulseOf(id), false
	}
}

// intervalClass is 0 for a series that keeps up with some beats. It is the same for those that skip
// about equally many between two readings, such as the static columns of an SNMP table.
func intervalClass(beats []int64, previous, at int64) uint64 {
	from, _ := slices.BinarySearch(beats, previous+1)
	until, _ := slices.BinarySearch(beats, at)
	if until-from < minSkipped {
		return 0
	}
	return uint64(min(bits.Len(uint(until-from)), 1<<intervalBits-1))
}

// pulseID returns the usual pulse of a series. The IDs of a node's contexts differ only in their lowest
// bytes, since each flush writes them all, and random ones would not compress.
//
// A scraped series is a context of its own, at DEVICE/METRIC/SERIES, so a pulse for each would take 8
// bytes a sample. Those of a device share one if they first repeat at the same time. That keeps apart
// the series with timestamps of their own, which would make the others miss beats.
func pulseID(key *packedKey, at int64) uint64 {
	context := key.unpack().Context
	if key.scraped {
		context.Number = maphash.Comparable(slotSeeds[0], key.Path.Parent().Parent()) + uint64(at)
	}

	origin := context.Epoch.Random ^ binary.LittleEndian.Uint64(context.Node[:])
	const notZero = 1 << 55
	return (origin+context.Number)<<intervalBits%notZero | notZero
}

// pulseOf finds or makes a pulse. If two contexts have the same ID, they merely repeat less often.
func (a *Archive) pulseOf(id uint64) *pulse {
	if a.pulses[id] == nil {
		a.pulses[id] = &pulse{id: id}
	}
	return a.pulses[id]
}
