package notify

import (
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/internal/fault"
	"banyan/model"
	"banyan/server/internal/alerting/notify/message"
	"banyan/server/internal/alerting/notify/transport"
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
		if l.reachesSome() {
			detail = message.ReachesSome + detail
		}
		return stateFailing, detail
	}
	// Idle ends no alert, and a standby channel may never send. So what was stopped, and no longer is, is ok.
	if l.lastDelivered.IsZero() && !l.wasStopped {
		return stateIdle, ""
	}
	return stateOK, ""
}

// trouble says why the channel cannot deliver to all of its recipients, or is empty.
func (l *lane) trouble() string {
	var all []string
	if l.problem != "" {
		all = append(all, l.describe(l.problem))
	}
	if l.nearlyFull() {
		all = append(all, "the queue is nearly full")
	}
	for _, recipient := range slices.Sorted(maps.Keys(l.deferred)) {
		if text := l.deferred[recipient].trouble(); text != "" {
			all = append(all, text)
		}
	}
	return clip(strings.Join(all, "; "), 1000)
}

func (l *lane) nearlyFull() bool {
	return len(l.waiting) > maxQueued*9/10 || l.bytes > maxQueuedBytes*9/10
}

// reaches reports whether one recipient of a channel, or one user, has no known problem.
func (l *lane) reaches(recipient string) bool {
	own := l.deferred[recipient]
	return own == nil || own.problem == ""
}

// reachesOwn reports whether a channel can deliver to at least one of the recipients in its settings.
// It reads the problem's text, because that is all that older releases store.
func (l *lane) reachesOwn() bool {
	switch {
	case l.channel == nil:
		return false
	case l.problem != "" && !strings.Contains(l.problem, transport.NotDeliveredTo):
		return false
	}
	return len(l.channel.recipients) == 0 || slices.ContainsFunc(l.channel.recipients, l.reaches)
}

// delivers reports whether a channel works, apart from single recipients and users.
func (l *lane) delivers() bool { return l.reachesOwn() && !l.nearlyFull() }

// reachesSome reports whether a failing channel is known to deliver to somebody. A failure for one
// user may be a failure of the whole server, until the channel has delivered something else.
func (l *lane) reachesSome() bool {
	for _, own := range l.deferred {
		deliveredSince := !l.lastDelivered.IsZero() && !l.lastDelivered.Before(own.failingSince)
		if own.user != "" && own.problem != "" && !deliveredSince {
			return false
		}
	}
	return l.delivers()
}

// refreshChannelDetail puts the channel's current detail into a channel-failing alert that says it
// reaches some recipients. The alert keeps its first message, but the channel may reach nobody by
// now.
func (s *Service) refreshChannelDetail(alerts []Alert) {
	for i := range alerts {
		a := &alerts[i]
		what, _, partly := strings.Cut(a.Message, message.ReachesSome)
		if !partly || !isChannelFailing(a) {
			continue
		}

		path, _ := model.ParsePath(a.Path) // this node wrote it
		if detail := s.cfg.Variable(path, "detail").Text(); detail != "" && a.Active {
			a.Message = what + detail
		}
	}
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
	d.usersOfChannel = users
	for path, c := range d.channels {
		c.usedBy = clip(strings.Join(slices.Compact(slices.Sorted(slices.Values(users[path]))), ", "), 2000)
	}
}

// publishChannels updates the variables of channels.
func (d *dispatcher) publishChannels(now time.Time) {
	// A channel that a route still names may be created again, and is then sent what it has missed.
	d.queue.pruneLanes(func(path string) bool { return d.channels[path] != nil || d.usersOfChannel[path] != nil })
	total := 0
	for path, c := range d.channels {
		l, last := d.queue.lane(path), model.Value{}
		queued := len(l.unfinished())
		for _, own := range l.deferred {
			queued += len(own.unfinished())
		}
		total += queued
		if !l.lastDelivered.IsZero() {
			last = model.Instant(model.TimeOf(l.lastDelivered))
		}
		state, detail := d.channelState(path)
		d.publishValues(c, now, model.String(state), model.String(detail), model.Int64(int64(queued)), model.Int64(l.delivered), model.Int64(l.failed), last, model.String(c.usedBy))
	}
	d.queued.Set(float64(total))
}
