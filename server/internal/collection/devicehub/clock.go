package devicehub

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"banyan/devices"
	"banyan/model"
	"banyan/tree"
)

// eventClock is the name of the entry in the alert log about a device's clock.
const eventClock = "clock"

const (
	// A clock counts as wrong after minBadMessages, badMessageGap apart, over at least wrongFor.
	minBadMessages = 3
	badMessageGap  = 2 * time.Second
	wrongFor       = 30 * time.Second
	// repeatAfter is less than the hour after which the alert on an entry of the alert log clears.
	repeatAfter = 20 * time.Minute
	// defaultValidity is for readings that never expire.
	defaultValidity = 5 * time.Minute
)

// deviceClock detects a wrong device clock, whose timestamps keep readings from being evaluated. A
// single late message, or a backlog that is catching up, is no sign of a wrong clock.
type deviceClock struct {
	mu sync.Mutex // guards the rest
	suspicion
}

// suspicion is the evidence so far that a clock is wrong.
type suspicion struct {
	badMessages           int
	first, last, reported time.Time
	firstSource           model.Time
	message               string // stays the same, so that it is one alert
}

// clear ends a suspicion. c may be nil.
func (c *deviceClock) clear() {
	if c == nil {
		return
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.suspicion = suspicion{}
}

// note records the time of a reading that could not be evaluated. It returns a message if one is due.
func (c *deviceClock) note(source model.Time, now time.Time) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	catchingUp := c.message == "" && time.Duration(source-c.firstSource) > 2*now.Sub(c.first)+badMessageGap
	if c.badMessages == 0 || catchingUp {
		c.suspicion = suspicion{badMessages: 1, first: now, last: now, firstSource: source}
	} else if now.Sub(c.last) >= badMessageGap {
		c.badMessages, c.last = c.badMessages+1, now
	}
	if c.badMessages < minBadMessages || now.Sub(c.first) < wrongFor || now.Sub(c.reported) < repeatAfter {
		return ""
	}

	c.message = cmp.Or(c.message, clockMessage(source.Std().Sub(now)))
	c.reported = now
	return c.message
}

func clockMessage(ahead time.Duration) string {
	by := ahead.Abs().Round(time.Minute)
	if ahead.Abs() < time.Minute {
		by = ahead.Abs().Round(time.Second)
	}
	if ahead > 0 {
		return fmt.Sprintf("readings are refused, because they are dated %s ahead: check the clocks of the device and the node, and the time zone", by)
	}
	return fmt.Sprintf("readings cannot be judged, because they are %s old when they arrive: check the clocks of the device and the node, "+
		"the time zone, and how long a value is valid", by)
}

// watchClock checks the timestamps of readings that were just delivered.
func (p *contextSink) watchClock(s *sinkSlots, readings []devices.Reading) {
	now := time.Now()
	var newest *devices.Reading
	for i := range readings {
		r := &readings[i]
		if r.Standing == devices.Current {
			p.clock.Load().clear()
			return
		}
		if r.Timed && (newest == nil || r.Source > newest.Source) {
			newest = r
		}
	}

	tooOld := newest != nil && now.Sub(newest.Source.Std()) > cmp.Or(newest.Hold, defaultValidity)
	if tooOld && !p.isGood(s, newest.Variable) {
		p.WrongTime(newest.Source)
	}
}

func (p *contextSink) isGood(s *sinkSlots, variable int) bool {
	if !s.has(variable) {
		return true
	}
	latest := p.hub.tree.Latest([]tree.SlotRun{{First: s.run.First + tree.Slot(variable), Count: 1}})
	return len(latest.Slots) > 0 && latest.Quality[0] == model.QualityGood.Code()
}

var _ devices.ClockWatcher = (*contextSink)(nil)

// WrongTime writes to the alert log if a device keeps sending timestamps that cannot be used.
func (p *contextSink) WrongTime(source model.Time) {
	now := time.Now()
	p.clock.CompareAndSwap(nil, &deviceClock{})
	message := p.clock.Load().note(source, now)
	c, exists := tree.Context{}, false
	if message != "" && p.hub.alerts != nil {
		c, exists = p.context()
	}
	if !exists {
		return
	}

	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	event := model.Event{Time: model.TimeOf(now), Name: eventClock, Severity: model.SeverityWarning, Message: c.Path.String() + ": " + message}
	if err := p.hub.alerts.Record(ctx, p.id, []model.Event{event}, nil); err != nil {
		p.hub.log.Warn("a device's wrong clock cannot be reported", "path", c.Path, "error", err)
		p.clock.Load().clear() // so that it is soon tried again
	}
}
