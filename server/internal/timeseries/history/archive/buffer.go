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
	s.repeating, s.runsFrom = true, min(cmp.Or(s.runsFrom, p.Time), p.Time)
	return true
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
