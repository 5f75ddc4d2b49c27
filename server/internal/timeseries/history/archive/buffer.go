package archive

import (
	"bytes"
	"cmp"
	"slices"

	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
)

// buffer appends a point or a mark to the buffer of a series. A value that is the same as at the
// beat before takes no room. mu is held.
func (a *Archive) buffer(s *series, p Point) {
	if s.unitDue && !a.formerUnit && p.HasValue() {
		s.unitDue = false
		a.buffer(s, Point{Time: p.Time, Code: codec.MarkUnit, Text: s.unitText()})
	}
	a.shipPoint(s, p)
	a.markDirty(s)
	if s.changed = uint32(a.changes.tick); p.Code == codec.MarkThrough {
		s.through = p.Time
		return
	}
	a.behind.note(s, p)
	if !a.repeat(s, p) {
		a.markRun(s)
		before := len(s.buffer)
		a.appendItem(s, p)
		// Until the journal is read, its pulses are unknown. A received series is alone in its context.
		if a.recovered && !p.IsGap() && !s.key.received {
			s.base = int32(before + codec.WholeTimeSize(p.Time))
		}
	}
	s.until = p.Time
}

// appendItem writes a point or a mark out, as a difference if the journal's format has those.
func (a *Archive) appendItem(s *series, p Point) {
	before := len(s.buffer)
	if a.segmented.Load() {
		s.buffer = s.trail.Append(s.buffer, s.key.Type, p, p.Time-s.until)
	} else {
		s.buffer = codec.AppendWhole(s.buffer, s.key.Type, p)
	}
	a.buffered += len(s.buffer) - before
}

// endsWith reports whether the last point of a buffer has the code and the value of another.
func (a *Archive) endsWith(s *series, p Point) bool {
	if s.trail.HasNumber() {
		return p.Good() && p.Bits == s.trail.Bits
	}
	a.compared = codec.AppendContent(a.compared[:0], s.key.Type, p)
	return bytes.Equal(s.buffer[s.base:], a.compared)
}

// repeat extends the run at the end of a buffer by a point, if it can.
func (a *Archive) repeat(s *series, p Point) bool {
	if s.base == 0 || p.Time <= s.until || !a.endsWith(s, p) {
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
	s.trail.Repeat(p.Time - s.until)
	s.repeating, s.runsFrom = true, min(cmp.Or(s.runsFrom, p.Time), p.Time)
	return true
}

// markRun makes the buffer hold all points of a series. The next one is written out. mu is held.
func (a *Archive) markRun(s *series) {
	if s.repeating {
		a.appendItem(s, Point{Time: s.until, Code: codec.MarkRepeat})
	}
	s.repeating, s.base = false, 0
}

// endRun is markRun for a buffer that is about to be stored, so that what follows stands alone.
func (a *Archive) endRun(s *series) {
	a.markRun(s)
	s.trail = codec.Trail{}
}

func (a *Archive) markDirty(s *series) {
	if s.dirty {
		return
	}

	if a.dirty == nil { // a flush has taken the list, and growing it anew would allocate five times its size
		a.dirty = make([]*series, 0, a.lastDirty+a.lastDirty/4)
	}
	s.dirty, a.dirty = true, append(a.dirty, s)
	a.lastDirty = len(a.dirty)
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
