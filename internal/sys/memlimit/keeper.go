package memlimit

import (
	"cmp"
	"maps"
	"math"
	"os"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Settings are what a node's configuration says about memory, in bytes. Each is 0 if it is not set.
type Settings struct {
	// Runtime is the highest soft limit of the Go runtime. Nothing is killed for passing it, so it is
	// no part of the Status or of Size.
	Runtime int64
	// Process is a hard limit on the whole process, for one that the kernel's files do not show.
	Process int64
}

// limiter holds the memory limits of the process.
type limiter struct {
	size, declared atomic.Int64
	maxOwn, idle   atomic.Int64 // from ceiling; 0 without a limit

	mu       sync.Mutex // guards the rest
	detector *detector  // nil until Keep
	settings Settings
	setSoft  func(int64) int64 // nil where GOMEMLIMIT decides
	soft     int64
	status   Status
	ceiling  ceiling
	watchers map[*func(Status)]bool
}

var process limiter

// Keep starts to enforce the memory limit: that in the settings, or what the system allows if that is
// less. Without Settings.Runtime, GOMEMLIMIT remains the runtime's soft limit. Until Keep is called, the
// package knows no limit.
func Keep(settings Settings) {
	setSoft := debug.SetMemoryLimit
	if settings.Runtime == 0 && os.Getenv("GOMEMLIMIT") != "" {
		setSoft = nil
	}

	process.mu.Lock()
	process.detector = newDetector(os.DirFS("/"))
	process.settings = settings
	process.setSoft = setSoft
	process.mu.Unlock()
	Update()
}

// Update reads the limits and the usage again, adjusts the soft limit, and calls the watchers. A
// program calls it about once a second, and after each garbage collection.
func Update() {
	status, watchers := process.update(readUsage)
	for _, watch := range watchers {
		(*watch)(status)
	}
}

func (lim *limiter) update(read func(own int64) usage) (Status, []*func(Status)) {
	lim.mu.Lock()
	defer lim.mu.Unlock()
	if lim.detector == nil {
		return Status{}, nil
	}

	limits := lim.detector.limits(lim.settings.Process)
	lim.size.Store(smallest(limits))
	if lim.setSoft != nil {
		hard := lowest(lim.settings.Process, lim.detector.memoryMax())
		lim.declared.Store(cmp.Or(lim.settings.Runtime, hard/10*9, math.MaxInt64))
	}

	var soft, maxOwn int64
	own, swapped := lim.detector.own()
	u := read(own)
	lim.status, soft = budget(limits, u)
	if lim.status.Limit > 0 {
		// Swap space counts here: a query that swaps is slow, but causes no OOM kill.
		hard := lowest(lim.status.Allowed+lim.detector.swap(swapped), lim.settings.Process)
		maxOwn = lim.ceiling.next(time.Now(), lim.status, u, hard)
	}
	lim.maxOwn.Store(maxOwn)
	lim.idle.Store(lim.ceiling.idle())

	soft = cmp.Or(lowest(soft, lim.settings.Runtime), math.MaxInt64)
	if differs := max(soft-lim.soft, lim.soft-soft) > soft/256; differs && lim.setSoft != nil {
		lim.soft = soft
		lim.setSoft(soft)
	}
	return lim.status, slices.Collect(maps.Keys(lim.watchers))
}

func smallest(limits []limit) (bytes int64) {
	for _, l := range limits {
		bytes = lowest(bytes, l.bytes)
	}
	return bytes
}

// Current returns the status at the last Update.
func Current() Status {
	process.mu.Lock()
	defer process.mu.Unlock()
	return process.status
}

// Spare returns how many bytes the process could take beyond its need at the last Update, or
// math.MaxInt64 if no limit is known.
func Spare() int64 {
	s := Current()
	if s.Limit == 0 {
		return math.MaxInt64
	}
	return max(s.Allowed-s.margin()-s.Needed, 0)
}

// SteadySpare is Size less the lowest need of the last minute. Unlike Spare it does not fall during
// a query or a plugin run, so it is safe for deciding whether to evict stored data.
func SteadySpare() int64 { return Size() - process.idle.Load() }

// Watch registers a function that each Update calls. One call may still arrive after stop.
func Watch(watch func(Status)) (stop func()) {
	process.mu.Lock()
	defer process.mu.Unlock()
	if process.watchers == nil {
		process.watchers = map[*func(Status)]bool{}
	}
	process.watchers[&watch] = true

	return func() {
		process.mu.Lock()
		defer process.mu.Unlock()
		delete(process.watchers, &watch)
	}
}

// Size returns the smallest hard limit in bytes, or math.MaxInt64 if none is known. It does not depend on
// usage and costs nothing, so buffers are sized by it.
func Size() int64 { return cmp.Or(process.size.Load(), math.MaxInt64) }

// Declared returns Settings.Runtime, or else GOMEMLIMIT, or else 90% of Settings.Process or memory.max,
// or else math.MaxInt64. Unlike Size, it has only the limits that an administrator has chosen for
// the process.
func Declared() int64 { return cmp.Or(process.declared.Load(), debug.SetMemoryLimit(-1)) }

// Cgroup returns the lowest limit of the process's control groups and that group's usage, in bytes,
// or zeros if there is no limit. It does not need Keep.
func Cgroup() (used, bytes int64) {
	for _, l := range newDetector(os.DirFS("/")).cgroups() {
		if bytes == 0 || l.bytes <= bytes {
			used, bytes = l.used, l.bytes
		}
	}
	return used, bytes
}
