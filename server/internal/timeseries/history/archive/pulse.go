package archive

import (
	"encoding/binary"
	"hash/maphash"
	"math/bits"
	"slices"
)

// minBeat is the minimum time between two beats, in milliseconds. It bounds the length of a pulse,
// and the number of points that a repeat mark expands to.
const minBeat = 500

// pulse is a shared list of timestamps, called beats: the times at which variables of one context
// repeated their values. The variables are polled together, so one list serves them all, and a
// series stores a run of repeats as just the value and the time of the last repeat. Beats are only
// added at the end, and so never inside an existing run.
type pulse struct {
	id        uint64
	times     []int64 // readers keep the slice, so its elements never change
	journaled int     // how many of the times are in the journal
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

// intervalClass groups series by how many beats they skip between two readings. It is 0 for a
// series that keeps up with the beats, and the same for series that skip about equally many, such
// as the static columns of an SNMP table.
func intervalClass(beats []int64, previous, at int64) uint64 {
	from, _ := slices.BinarySearch(beats, previous+1)
	until, _ := slices.BinarySearch(beats, at)
	if until-from < minSkipped {
		return 0
	}
	return uint64(min(bits.Len(uint(until-from)), 1<<intervalBits-1))
}

// pulseID returns the ID of the usual pulse of a series. The IDs of a node's contexts differ only
// in their lowest bytes, because each flush writes them all and random IDs would not compress.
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

// pulseOf finds or creates a pulse. If two contexts get the same ID, they merely save less space.
func (a *Archive) pulseOf(id uint64) *pulse {
	if a.pulses[id] == nil {
		a.pulses[id] = &pulse{id: id}
	}
	return a.pulses[id]
}
