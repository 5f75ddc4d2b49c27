package affinity

import (
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"
)

func processors(t *testing.T) int {
	var set unix.CPUSet
	if err := unix.SchedGetaffinity(0, &set); err != nil {
		t.Error(err)
	}
	return set.Count()
}

// TestWorker checks that a worker's thread stays off one CPU while it is busy and shortly after.
// Other threads are unaffected, and the thread gets all CPUs back afterwards.
func TestWorker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		runtime.LockOSThread() // so that the same thread is checked
		defer runtime.UnlockOSThread()
		all := processors(t)
		fewer := max(all-1, 1)
		var w Worker
		for i, step := range []struct {
			after time.Duration
			busy  bool
			want  int
		}{{0, false, all}, {0, true, fewer}, {linger, true, fewer}, {linger / 2, false, fewer}, {linger / 2, false, all}, {0, true, fewer}} {
			<-time.After(step.after)
			w.Busy(step.busy)
			others := make(chan int)
			go func() { others <- processors(t) }()
			if own, theirs := processors(t), <-others; own != step.want || theirs != all {
				t.Errorf("step %d: it has %d processors and others %d, want %d and %d", i, own, theirs, step.want, all)
			}
		}
		w.Done()
		if got := processors(t); got != all {
			t.Errorf("its thread is left with %d of %d processors", got, all)
		}
	})
}
