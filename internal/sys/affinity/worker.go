// Package affinity keeps bulk work off one CPU, so that urgent work always finds a free one. It owns
// the CPU affinity of bulk workers. It does not decide what counts as bulk work or how much is
// accepted. DESIGN.md explains why it uses affinity rather than priorities.
package affinity

import (
	"runtime"
	"time"
)

// linger is how long a worker stays off the reserved CPU after a large batch. Not every batch in a
// flood is full, and each change of affinity can migrate the thread.
const linger = time.Second

// Worker represents a goroutine that sometimes does bulk work. While busy, it is locked to a thread
// that runs on all of the process's CPUs except the first. It has no effect with a single CPU, or
// if the system forbids setting affinity. The zero value is ready to use. Only its goroutine may
// use it, and must call Done at the end.
type Worker struct {
	lastBusy time.Time   // time of the last large batch
	restore  func() bool // restores the thread's affinity; nil if it is unchanged
}

// Busy tells the worker whether the next or most recent batch is large.
func (w *Worker) Busy(busy bool) {
	if !busy {
		if w.restore != nil && time.Since(w.lastBusy) >= linger {
			w.Done()
		}
		return
	}
	w.lastBusy = time.Now()
	if w.restore == nil {
		runtime.LockOSThread()
		if w.restore = avoidFirstCPU(); w.restore == nil {
			runtime.UnlockOSThread()
		}
	}
}

// Done lets the goroutine run on any CPU again. If the affinity cannot be restored, the thread
// stays locked and ends with the goroutine.
func (w *Worker) Done() {
	if w.restore != nil && w.restore() {
		w.restore = nil
		runtime.UnlockOSThread()
	}
}
