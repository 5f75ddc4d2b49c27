// Package aside keeps one processor clear of work that comes in bulk, so that what is urgent finds one at once. It owns on which processors such work runs. It
// does not own what counts as much work, nor how much of it is taken on. DESIGN.md says why it is processors and not priorities.
package aside

import (
	"runtime"
	"time"
)

// linger is how long a worker stays aside after it had much to do: in a flood not every batch is full, and each step is a move to another processor.
const linger = time.Second

// Worker is a goroutine that has much to do at times. Meanwhile it has a thread of its own, which runs on all processors of the program but the first. Where
// there is only one, or the system does not allow to choose, nothing changes. The zero value is ready; it is used by its goroutine alone, which calls Done last.
type Worker struct {
	busy time.Time   // when it last had much to do
	back func() bool // gives the thread its processors back; nil while it has them
}

// Busy says whether the batch that is next, or was last, is a large one.
func (w *Worker) Busy(busy bool) {
	if !busy {
		if w.back != nil && time.Since(w.busy) >= linger {
			w.Done()
		}
		return
	}
	w.busy = time.Now()
	if w.back == nil {
		runtime.LockOSThread()
		if w.back = leaveFirst(); w.back == nil {
			runtime.UnlockOSThread()
		}
	}
}

// Done lets the goroutine run anywhere again. A thread that cannot have its processors back is given to nobody else, and ends with the goroutine.
func (w *Worker) Done() {
	if w.back != nil && w.back() {
		w.back = nil
		runtime.UnlockOSThread()
	}
}
