package memlimit

import (
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"time"
)

// idleWindow is the minimum time for which the lowest Status.Needed is remembered. No query takes longer.
const idleWindow = 30 * time.Second

// ceiling works out how much memory the process may use before users' requests are stopped.
type ceiling struct {
	current, previous int64 // the lowest need in this window, and in the one before
	began             time.Time
}

// next returns the ceiling for a status. hard is the memory beyond which the process is killed.
//
// A process that is at its limit even when idle gets a little more, so that small queries still work.
func (c *ceiling) next(now time.Time, s Status, u usage, hard int64) int64 {
	need := s.Needed + minGrowth + u.live/10
	if now.Sub(c.began) >= idleWindow {
		c.current, c.previous, c.began = 0, c.current, now
	}
	c.current = lowest(c.current, need)

	return max(hard-s.margin()/4, c.idle()+s.margin()/2) - s.programPages()
}

// idle returns the lowest recent Status.Needed, as an estimate of the memory use without queries.
func (c *ceiling) idle() int64 { return lowest(c.current, c.previous) }

// Headroom returns how many more bytes the process can take at this moment, or math.MaxInt64 if no
// limit is known. Garbage counts as used. Below 0, work that can be refused must stop.
func Headroom() int64 {
	maxOwn := process.maxOwn.Load()
	if maxOwn == 0 {
		return math.MaxInt64
	}
	own, swapped := (&detector{root: os.DirFS("/")}).own()
	return maxOwn - own - swapped
}

// Collect returns all garbage to the kernel, and calls Update.
func Collect() {
	runtime.GC() // what is in a sync.Pool outlives one collection
	debug.FreeOSMemory()
	Update()
}
