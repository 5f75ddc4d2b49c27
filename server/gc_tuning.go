package server

import (
	"context"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"slices"
	"sync"
	"time"

	"banyan/store"
)

// By default, Go collects garbage when the heap has doubled. A node that allocates little, such as a
// centre with a thousand idle links, would collect once a minute and hold 100 MiB of garbage for it.
// The tuner lowers the GC percentage as the allocation rate falls, so that collection always takes
// about the same small share of a CPU.

const (
	tuneInterval = 5 * time.Second
	// rateWindow is the shortest period over which the allocation rate is measured. It smooths bursts,
	// such as the status reports of a thousand links.
	rateWindow = 5 * time.Second
	// rateMemory is how long a high allocation rate goes on counting.
	rateMemory = 30 * time.Second

	// bytesPerPercent is the allocation rate, in bytes a second, that earns one percent of heap growth.
	// A collection costs about 1 ns per live byte, so GC then takes 1% of a CPU at any heap size.
	bytesPerPercent  = 100_000
	minGCPercent     = 20  // with less, a sudden burst of allocations would cause noticeable delays
	defaultGCPercent = 100 // the runtime's own

	minFreeBytes = 8 << 20 // less free memory is not worth a forced collection
	// releaseInterval is how often unused memory is returned to the kernel: SQLite's always, and the
	// heap's while the allocation rate is low.
	releaseInterval = 30 * time.Second
	// minCycle is the intended minimum time between collections. Even a small heap delays updates by
	// some milliseconds; once a second, that would hit one update in a hundred to save a few MiB.
	minCycle = 10 * time.Second

	// During a flood, a small heap would be collected many times a second. It may then grow by what is
	// allocated in floodCycle, up to floodBytes.
	floodCycle   = 500 * time.Millisecond
	floodBytes   = 96 << 20
	floodPercent = 400

	// After a start, history is recovered and all devices are opened at once. If a large heap doubled for
	// that, a node would need more memory to start than to run. It grows by startBytes, or by minGCPercent.
	startPeriod = time.Minute
	startBytes  = 48 << 20
)

// The runtime metrics that the tuner reads.
const (
	heapAllocated = "/gc/heap/allocs:bytes"
	heapGoal      = "/gc/heap/goal:bytes"
	heapLive      = "/gc/heap/live:bytes"
	heapFree      = "/memory/classes/heap/free:bytes" // free, but not yet returned to the kernel
)

// KeepThrift tunes the garbage collector until ctx ends, and follows changes of the memory limit. If
// GOGC is set in the environment, it does only the latter. A program calls it once.
func KeepThrift(ctx context.Context) {
	var following sync.WaitGroup
	following.Go(func() { followMemoryLimit(ctx) })
	defer following.Wait()

	if os.Getenv("GOGC") != "" {
		return
	}
	sample := []metrics.Sample{{Name: heapAllocated}, {Name: heapGoal}, {Name: heapLive}, {Name: heapFree}}
	ticker := time.NewTicker(tuneInterval)
	defer ticker.Stop()
	defer debug.SetGCPercent(defaultGCPercent)
	collected := make(chan struct{}, 1)
	watchCollector(ctx, collected)
	t := gcTuner{started: time.Now()}
	percent, released := defaultGCPercent, time.Now()
	for {
		now := time.Now()
		metrics.Read(sample)
		if wanted := t.gcPercent(now, sample[0].Value.Uint64(), sample[2].Value.Uint64()); wanted != percent {
			percent = wanted
			debug.SetGCPercent(percent)
		}
		if now.Sub(released) >= releaseInterval {
			store.GiveBack()
			if percent < defaultGCPercent && tooMuchFree(sample[1].Value.Uint64(), sample[2].Value.Uint64(), sample[3].Value.Uint64()) {
				debug.FreeOSMemory()
			}
			released = now
		}
		select {
		case <-ticker.C:
		case <-collected:
		case <-ctx.Done():
			return
		}
	}
}

// tooMuchFree reports whether the heap has more free memory than it will reuse before the next
// collection. The runtime returns that only slowly and in part: a centre kept 46 MiB after a
// thousand links had joined.
func tooMuchFree(goal, live, free uint64) bool {
	return free > 2*(max(goal, live)-live) && free > minFreeBytes
}

// watchCollector signals after each collection. When the allocation rate jumps, the collector runs
// too often until the tuner has reacted.
func watchCollector(ctx context.Context, collected chan<- struct{}) {
	type sentinel struct{ _ *byte }
	runtime.AddCleanup(&sentinel{}, func(collected chan<- struct{}) {
		if ctx.Err() != nil {
			return
		}
		select {
		case collected <- struct{}{}:
		default:
		}
		watchCollector(ctx, collected)
	}, collected)
}

// gcTuner computes by how much the heap may grow before it is collected.
type gcTuner struct {
	started   time.Time
	allocated uint64 // bytes allocated since the start, as of the time at
	at        time.Time
	rates     []allocationRate // the measurements within rateMemory
}

// allocationRate is the number of bytes allocated per second, in the window that ended at a time.
type allocationRate struct {
	at   time.Time
	rate float64
}

// gcPercent returns the GC percentage, given the bytes allocated since the start and the live bytes.
// It goes by the highest recent allocation rate, and rounds up to tens so that it rarely changes.
func (t *gcTuner) gcPercent(now time.Time, allocated, live uint64) int {
	took := now.Sub(t.at)
	rate := float64(allocated-t.allocated) / max(took, rateWindow).Seconds()
	if took >= rateWindow {
		t.allocated, t.at = allocated, now
	}
	if n := len(t.rates); n > 0 && now.Sub(t.rates[n-1].at) < rateWindow {
		t.rates[n-1].rate = max(t.rates[n-1].rate, rate)
	} else {
		t.rates = append(t.rates, allocationRate{now, rate})
	}
	t.rates = slices.DeleteFunc(t.rates, func(r allocationRate) bool { return now.Sub(r.at) >= rateMemory })
	peak := 0.0
	for _, r := range t.rates {
		peak = max(peak, r.rate)
	}
	percent := max(peak/bytesPerPercent, 100*peak*minCycle.Seconds()/float64(max(live, 1)))
	flood := 100 * min(peak*floodCycle.Seconds(), floodBytes) / float64(max(live, 1))
	percent = max(min(percent, defaultGCPercent), min(flood, floodPercent))
	if now.Sub(t.started) < startPeriod {
		percent = min(percent, max(100*startBytes/float64(max(live, 1)), min(flood, floodPercent)))
	}
	return max(minGCPercent, int(math.Ceil(percent/10))*10)
}
