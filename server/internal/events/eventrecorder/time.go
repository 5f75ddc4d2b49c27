package eventrecorder

import (
	"sync"
	"time"

	"banyan/model"
	"banyan/store"
)

// arriving tracks the recordings that are waiting for the disk, by arrival time. An event is
// stamped on arrival, but becomes readable only once it is written.
type arriving struct {
	mu      sync.Mutex // guards waiting
	waiting map[model.Time]int
}

// begin registers a recording and returns its arrival time.
func (a *arriving) begin(now func() time.Time) model.Time {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.waiting == nil {
		a.waiting = map[model.Time]int{}
	}
	at := model.TimeOf(now())
	a.waiting[at]++
	return at
}

// end unregisters a recording once it is stored or refused.
func (a *arriving) end(at model.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.waiting[at]--
	if a.waiting[at] == 0 {
		delete(a.waiting, at)
	}
}

// Settled returns the time before which the log is complete: the oldest pending arrival, or now if
// there is none.
func (a *arriving) Settled(now func() time.Time) model.Time {
	a.mu.Lock()
	defer a.mu.Unlock()
	until := model.TimeOf(now())
	for at := range a.waiting {
		until = min(until, at)
	}
	return until
}

// UntilNow returns an end time that includes all events so far. It is now, or just after the newest
// event if that was stored while the clock was ahead.
func (e *Log) UntilNow() model.Time {
	return max(model.TimeOf(e.Now()), e.Kept.Last().Time()+1)
}

// Ahead returns the time of the newest key if that is in the future, and otherwise 0. Until the
// clock catches up, new keys follow directly after that one, and only commit times are true.
func (e *Log) Ahead() model.Time {
	if last := e.Kept.Last().Time(); last > model.TimeOf(e.Now().Add(store.ClockStep)) {
		return last
	}
	return 0
}
