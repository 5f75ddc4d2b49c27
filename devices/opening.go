package devices

import (
	"runtime"
	"sync"
	"time"
)

// longestOpening is how long one Open may block others. Only a faulty driver takes longer.
const longestOpening = 100 * time.Millisecond

// openLimiter is a semaphore that limits concurrent calls of Driver.Open to half of the CPUs. If
// thousands were runnable at once, each step of a client's handshake would queue behind all of
// them, until the connection timed out.
type openLimiter chan struct{}

func newOpenLimiter() openLimiter { return make(openLimiter, max(1, runtime.GOMAXPROCS(0)/2)) }

// enter waits for a slot, which is released when leave is called, or after longestOpening.
func (o openLimiter) enter() (leave func()) {
	o <- struct{}{}
	release := sync.OnceFunc(func() { <-o })
	overdue := time.AfterFunc(longestOpening, release)
	return func() {
		overdue.Stop()
		release()
	}
}
