package archive

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"hash/maphash"
	"slices"

	"banyan/devices"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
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

// buffer appends a point or a mark to the buffer of a series. A value that is the same as at the
// beat before takes no room. mu is held.
func (a *Archive) buffer(s *series, p Point) {
	if s.unitDue && !s.formerUnit && p.HasValue() {
		s.unitDue = false
		a.buffer(s, Point{Time: p.Time, Code: codec.MarkUnit, Text: s.unit})
	}
	a.shipPoint(s, p)
	a.markDirty(s)
	if s.changed = a.changes.tick; p.Code == codec.MarkThrough {
		s.through = p.Time
		return
	}
	a.behind.note(s, p)
	if !a.repeat(s, p) {
		a.endRun(s)
		before := len(s.buffer)
		s.buffer = codec.AppendLoose(s.buffer, s.key.Type, p)
		// Until the journal is read, its pulses are unknown. A received series is alone in its context.
		if a.buffered += len(s.buffer) - before; a.recovered && !p.IsGap() && !s.key.received {
			s.base = int32(before + codec.TimeSize(p.Time))
		}
	}
	s.until = p.Time
}

// repeat extends the run at the end of a buffer by a point, if it can.
func (a *Archive) repeat(s *series, p Point) bool {
	if s.base == 0 || p.Time <= s.until {
		return false
	}
	// Most values that have changed show it here, and reading the buffer would miss the CPU's cache.
	if s.last.Time == s.until && s.last.Bits != p.Bits {
		return false
	}
	if a.compared = codec.AppendContent(a.compared[:0], s.key.Type, p); !bytes.Equal(s.buffer[s.base:], a.compared) {
		return false
	}
	if s.pulse == nil {
		s.pulse, s.named = a.pulseOf(pulseID(s.key.unpack(), p.Time)), false
	}
	times := s.pulse.times
	i, found := len(times)-1, true
	if i < 0 || times[i] != p.Time {
		i, found = slices.BinarySearch(times, p.Time)
	}
	switch {
	case i > 0 && times[i-1] > s.until: // it has missed a beat
		return false
	case found:
	case i < len(times) || i > 0 && p.Time < times[i-1]+minBeat:
		return false
	default:
		if s.pulse.times = append(times, p.Time); !s.pulse.dirty {
			s.pulse.dirty, a.beating = true, append(a.beating, s.pulse)
		}
	}
	s.repeating, s.runsFrom = true, min(cmp.Or(s.runsFrom, p.Time), p.Time)
	return true
}

// pulseID chooses the pulse of a series at its first repeat.
//
// A scraped series is a context of its own, at DEVICE/METRIC/SERIES, so a pulse for each would take 8
// bytes a sample. Those of a device share one if they first repeat at the same time. That keeps apart
// the series with timestamps of their own, which would make the others miss beats.
func pulseID(key Key, at int64) uint64 {
	id := key.Context.Number
	if key.Kind == devices.KindScraped {
		id = maphash.Comparable(slotSeeds[0], key.Path.Parent().Parent()) + uint64(at)
	}
	return (id*0x9e3779b97f4a7c15^key.Context.Epoch.Random^binary.LittleEndian.Uint64(key.Context.Node[:]))>>8 | 1
}

// pulseOf finds or makes a pulse. If two contexts have the same ID, they merely repeat less often.
func (a *Archive) pulseOf(id uint64) *pulse {
	if a.pulses[id] == nil {
		a.pulses[id] = &pulse{id: id}
	}
	return a.pulses[id]
}

// endRun makes the buffer hold all points of a series. The next one is written out. mu is held.
func (a *Archive) endRun(s *series) {
	if s.repeating {
		before := len(s.buffer)
		s.buffer = codec.AppendLoose(s.buffer, s.key.Type, Point{Time: s.until, Code: codec.MarkRepeat})
		a.buffered += len(s.buffer) - before
	}
	s.repeating, s.base = false, 0
}

func (a *Archive) markDirty(s *series) {
	if !s.dirty {
		s.dirty, a.dirty = true, append(a.dirty, s)
	}
}

// snapshot is cheap: buffers and pulses are only appended to. mu is held.
func (s *series) snapshot() disk.Snapshot {
	p := disk.Snapshot{Buffer: s.buffer, Through: s.through}
	if s.pulse != nil {
		p.Beats = s.pulse.times
	}
	if s.repeating {
		p.Repeats = s.until
	}
	return p
}
