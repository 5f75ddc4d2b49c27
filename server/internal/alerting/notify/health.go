package notify

import (
	"slices"
	"strings"
	"time"

	"banyan/fault"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// channelState returns the variables state and detail of a channel.
func (d *dispatcher) channelState(path string) (state, detail string) {
	c, l := d.channels[path], d.queue.lanes[path]
	switch {
	case c == nil || l == nil:
		return stateFailing, "there is no such channel"
	case c.problem != "":
		return stateFailing, c.problem
	case l.channel == nil:
		return stateDisabled, ""
	}
	if detail = l.trouble(); detail != "" && !fault.Planted(fault.FailingChannelLooksWell) {
		return stateFailing, detail
	}
	if l.last.IsZero() {
		return stateIdle, ""
	}
	return stateOK, ""
}

// noteUsers finds the routes and heartbeats that name each channel, enabled or not.
func (d *dispatcher) noteUsers(contexts []tree.Context) {
	users := map[string][]string{}
	for i := range contexts {
		c := &contexts[i]
		for _, setting := range []string{settingChannel, settingFallback, settingEscalate} {
			for _, item := range controller.SplitList(c.SettingNamed(setting).Text()) {
				words := strings.Fields(item) // a step of escalate begins with its delay
				users[words[len(words)-1]] = append(users[words[len(words)-1]], c.Path.String())
			}
		}
	}
	d.named = users
	for path, c := range d.channels {
		c.usedBy = clip(strings.Join(slices.Compact(slices.Sorted(slices.Values(users[path]))), ", "), 2000)
	}
}

// publishChannels updates the variables of channels.
func (d *dispatcher) publishChannels(now time.Time) {
	// A channel that a route still names may be created again, and is then sent what it has missed.
	d.queue.tidy(func(path string) bool { return d.channels[path] != nil || d.named[path] != nil })
	total := 0
	for path, c := range d.channels {
		l, last := d.queue.lane(path), model.Value{}
		queued := len(l.waiting)
		for _, own := range l.deferred {
			queued += len(own.waiting)
		}
		if total += queued; !l.last.IsZero() {
			last = model.Instant(model.TimeOf(l.last))
		}
		state, detail := d.channelState(path)
		d.publishValues(c, now, model.String(state), model.String(detail), model.Int64(int64(queued)), model.Int64(l.delivered), model.Int64(l.failed), last, model.String(c.usedBy))
	}
	d.queued.Set(float64(total))
}
