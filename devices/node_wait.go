package devices

import (
	"time"

	"banyan/model"
)

// maxNodeWait is how long one poll may wait for its own node without using up its timeout. Beyond
// it the poll fails, because the device's values must not stay good while they grow old.
const maxNodeWait = 2 * time.Minute

// nodeWait measures how long a poll has waited for its node, as when new rows are committed.
type nodeWait struct {
	calls int           // that are waiting now
	since time.Time     // when the first of them began
	past  time.Duration // of the waits that have ended
}

func (w *nodeWait) total(now time.Time) time.Duration {
	if w.calls == 0 {
		return w.past
	}
	return w.past + now.Sub(w.since)
}

// credit is the time by which the waits move a deadline.
func (w *nodeWait) credit(now time.Time) time.Duration { return min(w.total(now), maxNodeWait) }

// enterNode stops the clock of the timeout until leaveNode. Every publish calls both, so they leave
// the timer alone; see expire.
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

// starved reports whether the poll has waited for its node for longer than it may.
func (p *Pace) starved() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.wait.total(time.Now()) >= maxNodeWait
}

// ownFailure rewords an error of this node's storage that would read as the device's silence.
func ownFailure(err error) error {
	if classify(err).class != faultNoResponse {
		return err
	}
	return model.Errorf(model.KindInternal, "this node could not store what it has read: %s", plain(err))
}
