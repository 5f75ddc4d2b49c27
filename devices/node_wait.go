package devices

import (
	"time"

	"banyan/model"
)

// maxNodeWait is how long one poll may be blocked by its own node without using up its timeout.
// After that the poll fails, because the device's values must not stay good while they grow old.
const maxNodeWait = 2 * time.Minute

// nodeWait measures how long a poll has been blocked by its node, for example while new rows are
// committed.
type nodeWait struct {
	calls int           // number of calls that are blocked now
	since time.Time     // when the first of them began
	past  time.Duration // total duration of the waits that have ended
}

func (w *nodeWait) total(now time.Time) time.Duration {
	if w.calls == 0 {
		return w.past
	}
	return w.past + now.Sub(w.since)
}

// credit returns the time by which the waits extend the poll's deadline.
func (w *nodeWait) credit(now time.Time) time.Duration { return min(w.total(now), maxNodeWait) }

// enterNode pauses the poll's timeout until leaveNode. Every publish calls both, so to stay cheap
// they do not reset the timer; expire does that when it fires.
func (p *Pace) enterNode() {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.wait.calls == 0 {
		p.wait.since = time.Now()
	}
	p.wait.calls++
}

func (p *Pace) leaveNode() {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()

	p.wait.calls--
	if p.wait.calls == 0 {
		p.wait.past += time.Since(p.wait.since)
	}
}

// starved reports whether the node has blocked the poll for maxNodeWait or longer.
func (p *Pace) starved() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.wait.total(time.Now()) >= maxNodeWait
}

// asNodeFailure rewords a storage error of this node that would otherwise be classified as no
// response from the device.
func asNodeFailure(err error) error {
	if classify(err).class != faultNoResponse {
		return err
	}
	return model.Errorf(model.KindInternal, "this node could not store what it has read: %s", errorText(err))
}
