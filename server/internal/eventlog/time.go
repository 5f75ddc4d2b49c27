package eventlog

import (
	"sync"
	"time"

	"banyan/model"
)

// arriving are the recordings that wait for the disk, by when they came. An event counts as having happened then, though it can be read only after that.
type arriving struct {
	mu      sync.Mutex // guards waiting
	waiting map[model.Time]int
}

// begin says when a recording comes, which is now.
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

// end is called when a recording that came then is in the log, or was refused.
func (a *arriving) end(at model.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.waiting[at]--; a.waiting[at] == 0 {
		delete(a.waiting, at)
	}
}

// Settled is up to when all that came stands in the log, or never will: now, unless something waits for the disk.
func (a *arriving) Settled(now func() time.Time) model.Time {
	a.mu.Lock()
	defer a.mu.Unlock()
	until := model.TimeOf(now())
	for at := range a.waiting {
		until = min(until, at)
	}
	return until
}

// UntilNow is the end of all that has happened: now, or behind the newest event where that came while the clock was ahead.
func (e *Log) UntilNow() model.Time {
	return max(model.TimeOf(e.Now()), e.Kept.Last().Time()+1)
}

// mostAhead is how much later than now the newest event may be before somebody is told: clocks are put right by less all the time.
const mostAhead = 10 * time.Second

// Ahead is until when no time goes by in the log, since it has events of times that have not come yet; 0 where it has none. What comes meanwhile stands right behind them.
func (e *Log) Ahead() model.Time {
	if last := e.Kept.Last().Time(); last > model.TimeOf(e.Now().Add(mostAhead)) {
		return last
	}
	return 0
}
