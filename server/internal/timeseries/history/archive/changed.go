package archive

import (
	"math"
	"slices"
)

// rememberFor is how long Changed still reports a series that has left memory, in milliseconds.
const rememberFor = 120_000

// changeLog is the state behind Changed. A counter, the tick, advances with each call of Changed
// and each compaction. Each series stores the tick that was current at its last point.
type changeLog struct {
	tick      uint64
	compacted uint64 // the tick that the last compaction ended
	unknown   uint64 // changes up to this tick may have been forgotten
	recent    []tickEnd
	departed  []departed
}

// tickEnd is the time at which a tick ended.
type tickEnd struct {
	tick uint64
	at   int64
}

// departed is a series that has left memory, with the tick of its last change.
type departed struct {
	key  Key
	tick uint64
}

// advance ends the current tick and returns it.
func (c *changeLog) advance(now int64) uint64 {
	for len(c.recent) > 0 && (c.recent[0].at < now-rememberFor || c.recent[0].at > now) {
		c.unknown, c.recent = max(c.unknown, c.recent[0].tick), c.recent[1:]
	}
	if c.departed = slices.DeleteFunc(c.departed, func(d departed) bool { return d.tick <= c.unknown }); len(c.departed) == 0 {
		c.departed = nil
	}
	if c.tick >= math.MaxUint32 { // a series stores only 32 bits of the tick
		c.unknown = c.tick + 1
	}
	c.recent = append(c.recent, tickEnd{c.tick, now})
	c.tick++
	return c.tick - 1
}

// depart remembers a series that leaves memory.
func (c *changeLog) depart(s *series) {
	if len(c.departed) >= 5*manySeries {
		c.unknown = max(c.unknown, uint64(s.changed))
	} else if uint64(s.changed) > c.unknown {
		c.departed = append(c.departed, departed{s.key.unpack(), uint64(s.changed)})
	}
}

// Changed returns the series that got points since an earlier call. Pass that call's next as since,
// or 0 the first time. If all is true the changes are unknown, and the caller must check every
// series. That happens on the first call, and when the previous call was minutes ago.
func (a *Archive) Changed(since uint64) (keys []Key, next uint64, all bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	next = a.changes.advance(a.now()) + 1
	if since <= a.changes.unknown || since >= next {
		return nil, next, true
	}
	for _, s := range a.series {
		if uint64(s.changed) >= since {
			keys = append(keys, s.key.unpack())
		}
	}
	for _, d := range a.changes.departed {
		if d.tick >= since {
			keys = append(keys, d.key)
		}
	}
	return keys, next, false
}

// noteChanged makes Changed report a series whose points did not pass through a buffer.
func (a *Archive) noteChanged(key Key) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if s := a.inMemory(key); s != nil {
		s.changed = uint32(a.changes.tick)
	} else {
		a.changes.depart(&series{key: pack(key), changed: uint32(a.changes.tick)})
	}
}
