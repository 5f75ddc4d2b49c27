package peering

import "banyan/model"

// confirmations tracks up to when a session's mirror is known to be complete. That is when the
// provider sent the newest heartbeat whose heads have been applied. The arrival of a heartbeat
// proves less: it may have waited in a buffer, or have overtaken the data that it announces.
//
// The send time is converted to this node's monotonic time without trusting either wall clock. An
// echo cannot have been sent before the heartbeat that it answers, so that pair gives the earliest
// local time that a reading of the provider's clock can stand for.
type confirmations struct {
	pending   []announcement // oldest first
	echoed    model.Time     // when our newest echoed heartbeat was sent
	echoClock model.Time     // the provider's clock in the first frame that echoed it
	complete  model.Time     // 0 until the first announcement is applied
}

// announcement is a heartbeat whose heads have not been applied yet.
type announcement struct {
	heads heads
	clock model.Time // the provider's clock when it was sent
	// It was sent between these local times, even if the provider's clock jumps.
	earliest, latest model.Time
}

// echo records the provider's clock from a frame. echoed is the send time of our newest echoed
// heartbeat, once that frame has been processed.
func (c *confirmations) echo(echoed, clock model.Time) {
	if echoed != c.echoed {
		c.echoed, c.echoClock = echoed, clock
	}
}

// announce records the heads of a heartbeat that arrives now.
func (c *confirmations) announce(announced heads, clock, now model.Time) {
	if len(c.pending) == maxAnnouncedHeads {
		c.pending = c.pending[:maxAnnouncedHeads-1] // a skipped one only delays the confirmation
	}
	c.pending = append(c.pending, announcement{announced, clock, c.echoed, now})
}

// advance confirms the announcements that have been applied, and reports whether complete moved.
func (c *confirmations) advance(applied func(heads) bool) bool {
	before := c.complete
	for c.echoed != 0 && len(c.pending) > 0 && applied(c.pending[0].heads) {
		a := c.pending[0]
		sent := min(max(c.echoed+(a.clock-c.echoClock), a.earliest), a.latest)
		c.complete, c.pending = max(c.complete, sent), c.pending[1:]
	}
	return c.complete > before
}
