package archive

import (
	"bytes"
	"cmp"
	"slices"

	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
)

// buffer appends a point or a mark to the buffer of a series. A value that equals the previous one
// usually takes no space, because it only extends a run; see pulse. mu is held.
func (a *Archive) buffer(s *series, p Point) {
	if s.unitDue && !a.formerUnit && p.HasValue() {
		s.unitDue = false
		a.buffer(s, Point{Time: p.Time, Code: codec.MarkUnit, Text: s.unitText()})
	}
	a.shipPoint(s, p)
	a.markDirty(s)
	s.changed = uint32(a.changes.tick)
	if p.Code == codec.MarkThrough {
		s.through = p.Time
		return
	}
	a.setBack.note(s, p)
	if !a.repeat(s, p) {
		a.markRun(s)
		before := len(s.buffer)
		a.appendItem(s, p)
		// Allow the point to be repeated, with two exceptions. Until the journal is read, its pulses
		// are unknown. A received series is alone in its context, so a pulse would save nothing.
		if a.recovered && !p.IsGap() && !s.key.received {
			s.repeatOffset = int32(before + codec.WholeTimeSize(p.Time))
		}
	}
	s.until = p.Time
}

// appendItem encodes a point or a mark into the buffer, as a delta if the file's format allows.
func (a *Archive) appendItem(s *series, p Point) {
	before := len(s.buffer)
	if a.segmented.Load() {
		s.buffer = s.trail.Append(s.buffer, s.key.Type, p, p.Time-s.until)
	} else {
		s.buffer = codec.AppendWhole(s.buffer, s.key.Type, p)
	}
	a.buffered += len(s.buffer) - before
}

// endsWith reports whether the last point in the buffer has the same code and value as p.
func (a *Archive) endsWith(s *series, p Point) bool {
	if s.trail.HasNumber() {
		return p.Good() && p.Bits == s.trail.Bits
	}
	a.compared = codec.AppendContent(a.compared[:0], s.key.Type, p)
	return bytes.Equal(s.buffer[s.repeatOffset:], a.compared)
}

// repeat tries to store p as one more repeat of the buffer's last point, and reports whether it
// did. That works only if p's time is the next beat of the series' pulse, or can be added as such.
func (a *Archive) repeat(s *series, p Point) bool {
	if s.repeatOffset == 0 || p.Time <= s.until || !a.endsWith(s, p) {
		return false
	}
	if s.runsFrom == 0 { // nothing in the buffer refers to a pulse
		a.choosePulse(s, p.Time)
	}
	times := s.pulse.times
	i, found := len(times)-1, true
	if i < 0 || times[i] != p.Time {
		i, found = slices.BinarySearch(times, p.Time)
	}

	switch {
	case i > 0 && times[i-1] > s.until: // the series has missed a beat
		return false
	case found: // another series has already added this beat
	case i < len(times) || i > 0 && p.Time < times[i-1]+minBeat: // no beat can be added at this time
		return false
	default:
		s.pulse.times = append(times, p.Time)
		if !s.pulse.dirty {
			s.pulse.dirty = true
			a.dirtyPulses = append(a.dirtyPulses, s.pulse)
		}
	}
	s.trail.Repeat(p.Time - s.until)
	s.repeating = true
	s.runsFrom = min(cmp.Or(s.runsFrom, p.Time), p.Time)
	return true
}

// markRun ends the current run of repeats with a mark, so that the buffer describes all points of
// the series. The next point is encoded in full. mu is held.
func (a *Archive) markRun(s *series) {
	if s.repeating {
		a.appendItem(s, Point{Time: s.until, Code: codec.MarkRepeat})
	}
	s.repeating, s.repeatOffset = false, 0
}

// endRun is markRun for a buffer that is about to be stored. It also resets the delta encoding, so
// that later points can be decoded without the stored part.
func (a *Archive) endRun(s *series) {
	a.markRun(s)
	s.trail = codec.Trail{}
}

func (a *Archive) markDirty(s *series) {
	if s.dirty {
		return
	}

	if a.dirty == nil { // a flush took the list; growing it from nothing would allocate five times its size
		a.dirty = make([]*series, 0, a.lastDirty+a.lastDirty/4)
	}
	s.dirty = true
	a.dirty = append(a.dirty, s)
	a.lastDirty = len(a.dirty)
}

// snapshot returns the buffered part of a series. It copies nothing, because buffers and pulses are
// append-only. mu is held.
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
