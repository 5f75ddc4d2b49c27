package archive

import (
	"math"
	"slices"
)

// rememberFor is how long Changed knows of a series that has left memory.
const rememberFor = 120_000

// changes numbers the calls of Changed. Each series has the number that was current at its last point.
type changes struct {
	tick      uint64
	compacted uint64 // the tick that the last compaction ended
	unknown   uint64 // until this tick, series may have changed that are in no list
	recent    []ticked
	departed  []departed
}

type ticked struct {
	tick uint64
	at   int64
}

type departed struct {
	key  Key
	tick uint64
}

// advance ends the current tick and returns it.
func (c *changes) advance(now int64) uint64 {
	for len(c.recent) > 0 && (c.recent[0].at < now-rememberFor || c.recent[0].at > now) {
		c.unknown, c.recent = max(c.unknown, c.recent[0].tick), c.recent[1:]
	}
	if c.departed = slices.DeleteFunc(c.departed, func(d departed) bool { return d.tick <= c.unknown }); len(c.departed) == 0 {
		c.departed = nil
	}
	if c.tick >= math.MaxUint32 { // a series has only so many bits of it
		c.unknown = c.tick + 1
	}
	c.recent = append(c.recent, ticked{c.tick, now})
	c.tick++
	return c.tick - 1
}

func (c *changes) depart(s *series) {
	if len(c.departed) >= 5*manySeries {
		c.unknown = max(c.unknown, uint64(s.changed))
	} else if uint64(s.changed) > c.unknown {
		c.departed = append(c.departed, departed{s.key.unpack(), uint64(s.changed)})
	}
}

// Changed returns the series that got points since an earlier call returned since as next. If all is
// set it cannot tell, and the caller looks at every series: at first, with 0, or after some minutes.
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

// noteChanged tells Changed of points that did not pass through a buffer.
func (a *Archive) noteChanged(key Key) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if s := a.inMemory(key); s != nil {
		s.changed = uint32(a.changes.tick)
	} else {
		a.changes.depart(&series{key: pack(key), changed: uint32(a.changes.tick)})
	}
}
