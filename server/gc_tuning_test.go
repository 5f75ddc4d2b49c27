package server

import (
	"context"
	"runtime"
	"testing"
	"time"
)

// TestThrift checks GC tuning. At a low allocation rate the heap may grow only a little. At a high
// rate the usual growth is allowed almost at once, and it is lowered again only after a quiet period.
func TestThrift(t *testing.T) {
	t.Parallel()
	const most = defaultGCPercent
	at, made := time.Unix(1_000_000, 0), uint64(0)
	var to gcTuner
	for i, step := range []struct {
		after time.Duration
		rate  float64 // bytes per second
		want  int
	}{
		{5 * time.Second, 0, minGCPercent}, {5 * time.Second, 1_000_000, minGCPercent}, {5 * time.Second, 3_000_000, 30}, {5 * time.Second, 3_100_000, 40},
		{50 * time.Millisecond, 60_000_000, 40},  // 3 MB in a short burst is too little evidence
		{150 * time.Millisecond, 60_000_000, 40}, // and so is 12 MB
		{700 * time.Millisecond, 60_000_000, most}, {5 * time.Second, 0, most}, {5 * time.Second, 0, most}, {5 * time.Second, 4_000_000, most}, {5 * time.Second, 0, most},
		{5 * time.Second, 0, most}, {5 * time.Second, 0, most}, {5 * time.Second, 0, 40}, {5 * time.Second, 0, 40}, {5 * time.Second, 0, minGCPercent},
	} {
		at = at.Add(step.after)
		made += uint64(step.rate * step.after.Seconds())
		if got := to.gcPercent(at, made, 200<<20); got != step.want {
			t.Errorf("look %d, after %.0f bytes in a second for %s: %d percent, want %d", i, step.rate, step.after, got, step.want)
		}
	}
}

func TestSmallHeapGrowsDuringAFlood(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		rate, live uint64 // MiB
		want       int
	}{{20, 30, 100}, {120, 30, 200}, {900, 32, 300}, {900, 10, 400}, {900, 500, 100}} {
		to := gcTuner{at: time.Unix(0, 0)}
		if got := to.gcPercent(time.Unix(5, 0), 5*c.rate<<20, c.live<<20); got != c.want {
			t.Errorf("%d MiB/s with %d MiB live: %d percent, want %d", c.rate, c.live, got, c.want)
		}
	}
}

func TestLargeHeapDoesNotDoubleAfterAStart(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		after time.Duration
		live  uint64 // MiB
		want  int
	}{{10 * time.Second, 300, minGCPercent}, {10 * time.Second, 40, defaultGCPercent}, {startPeriod, 300, defaultGCPercent}} {
		started := time.Unix(0, 0)
		now := started.Add(c.after)
		to := gcTuner{started: started, at: now.Add(-5 * time.Second)}
		if got := to.gcPercent(now, 5*50<<20, c.live<<20); got != c.want {
			t.Errorf("after %s with %d MiB live: %d percent, want %d", c.after, c.live, got, c.want)
		}
	}
}

// TestCollectorIsNoticed checks that every garbage collection is noticed, not only the first.
func TestCollectorIsNoticed(t *testing.T) {
	// Not parallel: it watches the garbage collector of the process.
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	collected := make(chan struct{}, 1)
	watchCollector(ctx, collected)
	for i := range 3 {
		runtime.GC()
		select {
		case <-collected:
		case <-time.After(10 * time.Second):
			t.Fatalf("run %d of the collector went unnoticed", i+1)
		}
	}
}

// TestFreeMemoryIsGivenBack checks that free memory is returned to the OS when there is more than
// would be reused before the next collection. Ordinary garbage is not worth returning.
func TestFreeMemoryIsGivenBack(t *testing.T) {
	t.Parallel()
	const mib = 1 << 20
	for _, c := range []struct {
		goal, live, free uint64
		want             bool
	}{
		{120 * mib, 100 * mib, 46 * mib, true},
		{120 * mib, 100 * mib, 39 * mib, false},
		{200 * mib, 100 * mib, 46 * mib, false},
		{12 * mib, 10 * mib, 7 * mib, false},
		{10 * mib, 12 * mib, 9 * mib, true}, // the goal can be overrun
	} {
		if got := tooMuchFree(c.goal, c.live, c.free); got != c.want {
			t.Errorf("%d MiB free, %d of %d MiB live: %t", c.free/mib, c.live/mib, c.goal/mib, got)
		}
	}
}

// TestThriftOfASmallHeap checks that a small heap is not collected every second if at most doubling
// it avoids that. An idle node's heap still gets the minimum growth.
func TestThriftOfASmallHeap(t *testing.T) {
	t.Parallel()
	at := time.Unix(1_000_000, 0)
	for rate, want := range map[uint64]int{20_000: minGCPercent, 500_000: 50, 1_500_000: defaultGCPercent} {
		to := gcTuner{at: at}
		if got := to.gcPercent(at.Add(5*time.Second), 5*rate, 10_000_000); got != want {
			t.Errorf("at %d bytes in a second: %d percent, want %d", rate, got, want)
		}
	}
}
