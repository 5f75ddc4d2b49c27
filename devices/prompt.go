package devices

import (
	"net/netip"
	"time"

	"banyan/model"
)

// A prompted poll is an early poll that is triggered by an event, such as a trap. These constants
// are its rate limit for each device. Prompts beyond the limit are delayed and merged, not dropped,
// so that the last change in a storm is still read.
const (
	promptBurst = 5
	promptEvery = 10 * time.Second // the sustained rate
	promptGap   = time.Second      // the minimum time between two polls of a burst
)

// Addressed is a device that is polled early when its address announces a change.
type Addressed interface {
	Device

	// Address returns the address that is polled, without a zone, or the zero value while it is
	// unknown. It may be called concurrently with every other method and must not block.
	Address() netip.Addr
}

// Prompter is a Publisher through which a receiver, such as the trap receiver, triggers early polls
// of other devices.
type Prompter interface {
	// Prompt requests an early poll of the Addressed devices that have these addresses and the same
	// tenant as the publisher's device. It does not wait.
	Prompt(addresses map[netip.Addr]bool)
}

// Prompt calls a publisher's Prompt, if it has one.
func Prompt(p Publisher, addresses map[netip.Addr]bool) {
	if prompter, ok := p.(Prompter); ok && len(addresses) > 0 {
		prompter.Prompt(addresses)
	}
}

// Prompt delegates to the wrapped publisher.
func (g *guardedPublisher) Prompt(addresses map[netip.Addr]bool) {
	if g.checkOpen("a prompt") == nil {
		Prompt(g.to, addresses)
	}
}

// Prompt polls the Addressed devices that have one of the addresses and a path that is allowed, as
// soon as the rate limit of each permits. It does not wait.
func (m *Manager) Prompt(addresses map[netip.Addr]bool, allowed func(model.Path) bool) {
	var found []*instance
	m.mu.Lock()
	for _, l := range m.instances {
		l.mu.Lock()
		if d, ok := l.device.(Addressed); ok && l.prompts.due.IsZero() && addresses[d.Address()] {
			found = append(found, l)
		}
		l.mu.Unlock()
	}
	m.mu.Unlock()
	for _, l := range found {
		if allowed(*l.path.Load()) {
			l.prompt()
		}
	}
}

// PromptDevice polls a device as soon as its rate limit permits, if it runs. It does not wait.
func (m *Manager) PromptDevice(id model.ContextID) {
	if l, err := m.instance(id); err == nil {
		l.prompt()
	}
}

func (l *instance) prompt() {
	l.mu.Lock()
	l.prompts.add(time.Now())
	l.mu.Unlock()
	wake(l.wake)
}

// prompts is a device's pending prompted poll, and the token bucket that limits them.
type prompts struct {
	due  time.Time // zero if none is pending; any poll that begins clears it
	last time.Time // when the last one was due
	full time.Time // when the bucket is full again
}

// add schedules a prompted poll at the earliest time that the rate limit allows.
func (p *prompts) add(now time.Time) {
	if !p.due.IsZero() {
		return
	}
	p.due = later(now, later(p.last.Add(promptGap), p.full.Add(-(promptBurst-1)*promptEvery)))
	p.last = p.due
	p.full = later(p.full, now).Add(promptEvery)
}

// take clears the pending prompt. If another poll has served it early, its token is refunded.
func (p *prompts) take(now time.Time) {
	if now.Before(p.due) {
		p.last, p.full = now, p.full.Add(-promptEvery)
	}
	p.due = time.Time{}
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// nextPoll returns the time of the next poll: the scheduled one, or a prompted one or a retry before
// it. A suspended device drops those two.
func (l *instance) nextPoll(scheduled time.Time, suspended bool) time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	if suspended {
		l.prompts.take(time.Now())
		l.retry = time.Time{}
	}

	next := scheduled
	for _, due := range []time.Time{l.prompts.due, l.retry} {
		if !due.IsZero() && due.Before(next) {
			next = due
		}
	}
	l.due = next
	return next
}
