package devices

import (
	"runtime"
	"sync"
	"time"
)

// longestOpening is how long one Open may hold up others. Only a faulty driver takes longer.
const longestOpening = 100 * time.Millisecond

// openings lets devices open on half of the processors. If thousands were runnable at once, each
// step of a client's handshake would wait behind all of them, until the connection timed out.
type openings chan struct{}

func newOpenings() openings { return make(openings, max(1, runtime.GOMAXPROCS(0)/2)) }

// enter waits for a turn. The turn ends when leave is called, or after longestOpening.
func (o openings) enter() (leave func()) {
	o <- struct{}{}
	release := sync.OnceFunc(func() { <-o })
	overdue := time.AfterFunc(longestOpening, release)
	return func() {
		overdue.Stop()
		release()
	}
}
