package audit

import (
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// TestFlood: how many rows a source gets, in whatever time.
func TestFlood(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &floodLimiter{now: time.Now}
		admitted := func(source string, tries int) int {
			var count atomic.Int32
			for range tries {
				if f.admit(source) {
					count.Add(1)
				}
			}
			return int(count.Load())
		}
		if got := admitted("a", 100); got != FloodBurst {
			t.Errorf("%d rows at once", got)
		}
		time.Sleep(10 * floodEvery)
		if got := admitted("a", 100); got != 10 {
			t.Errorf("%d rows after a while", got)
		}
		all := 0
		for i := range 10 * maxSources {
			all += admitted(fmt.Sprint("source ", i), 1)
		}
		if all > floodAll+1 || len(f.sources) > maxSources+1 {
			t.Errorf("%d rows of %d sources", all, len(f.sources))
		}
		left := 0
		for _, l := range f.drain() {
			left += l.count
		}
		if left != 170+10*maxSources-all || len(f.drain()) != 0 {
			t.Errorf("%d were left out", left)
		}
	})
}
