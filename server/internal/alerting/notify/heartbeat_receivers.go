package notify

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/notify/paging"
	"banyan/server/internal/alerting/oncall"
)

// receivers are the channels, rotas and users that a heartbeat depends on, by path. One channel of
// each must work.
type receivers map[string][]*channel

// probe connects to their servers, because a channel with nothing to send has not noticed an outage.
func (all receivers) probe(ctx context.Context) error {
	for _, target := range slices.Sorted(maps.Keys(all)) {
		var refused *failure
		for _, c := range all[target] {
			if refused = c.probe(ctx); refused == nil {
				break
			}
		}
		if refused != nil {
			return fmt.Errorf("%s cannot reach its receiver: %w", target, refused)
		}
	}
	return nil
}

// receiversOf returns the receivers of a heartbeat. It fails if a channel or route that the
// heartbeat names is known to reach nobody.
func (d *dispatcher) receiversOf(h *heartbeat, now time.Time) (receivers, error) {
	needed := receivers{}
	channels := slices.Clone(h.channels)
	var routes []*activeRoute
	for _, text := range h.routes {
		path, _ := model.ParsePath(text) // the root if it is none
		r := d.routeAt(path.String())
		if r == nil {
			return nil, fmt.Errorf("there is no route %s", text)
		}
		if state, _, _ := d.routeState(r, now); state != stateOK && state != stateOffDuty {
			return nil, fmt.Errorf("the route %s is %s", text, state)
		}

		routes = append(routes, r)
		for _, target := range r.route.Channels {
			if d.cfg.OnCall.StandsForUser(target) {
				needed[target] = d.channelsFor(target, now)
			} else {
				channels = append(channels, target)
			}
		}
	}

	for _, path := range channels {
		if needed[path] = d.channelsFor(path, now); len(needed[path]) == 0 {
			state, detail := d.channelState(path)
			return nil, fmt.Errorf("%s cannot deliver: %s", path, cmp.Or(detail, state))
		}
	}
	for _, r := range routes {
		if err := cmp.Or(d.checkSteps(r, func(string) bool { return true }, now), d.checkAlive(r, now)); err != nil {
			return nil, err
		}
	}
	return needed, d.checkRoutesTo(h, now)
}

// checkRoutesTo checks the routes that use a heartbeat's channels. At least one must work, and none
// may have a step that fails because of these channels. A channel that no route uses is fine: it
// may serve reports or tasks.
func (d *dispatcher) checkRoutesTo(h *heartbeat, now time.Time) (dead error) {
	personal := slices.ContainsFunc(h.channels, func(path string) bool { return d.queue.lane(path).channel.medium != "" })
	served := func(target string) bool {
		return slices.Contains(h.channels, target) || personal && d.cfg.OnCall.StandsForUser(target)
	}

	oneWorks := len(h.routes) > 0
	byPath := func(a, b *activeRoute) int { return a.context.Path.Compare(b.context.Path) }
	for _, r := range slices.SortedFunc(maps.Values(d.routes), byPath) {
		related := r.route != nil && slices.ContainsFunc(r.route.targetRefs(), func(u targetRef) bool { return served(u.channel) })
		if !related || !samePlace(h.path.String(), r.context.Path.String()) {
			continue
		}
		if err := d.checkSteps(r, served, now); err != nil {
			return err
		}

		problem := d.checkAlive(r, now)
		oneWorks = oneWorks || problem == nil
		dead = cmp.Or(dead, problem)
	}
	if oneWorks {
		return nil
	}
	return dead
}

// checkAlive fails if a route can send nothing at all. One that is failing may still reach somebody.
func (d *dispatcher) checkAlive(r *activeRoute, now time.Time) error {
	reached := func(u targetRef) bool { return d.getsThrough(r.route, u.channel, now) }
	switch {
	case r.route.Disabled:
		return fmt.Errorf("the route %s is disabled", r.context.Path)
	case !r.works(), d.orphaned(r.route), d.matchProblem(r, now) != "":
		return fmt.Errorf("the route %s is failing", r.context.Path)
	case r.route.schedule.covers(now) && !slices.ContainsFunc(r.route.targetRefs(), reached):
		return fmt.Errorf("the route %s reaches nobody", r.context.Path)
	}
	return nil
}

// checkSteps fails if messages to a user on call fail, or all messages of a step. It considers only
// the targets for which counts is true. A gap in a rota is not such a failure, since it has an
// alert of its own.
func (d *dispatcher) checkSteps(r *activeRoute, counts func(target string) bool, now time.Time) error {
	if !r.works() || !r.route.schedule.covers(now) {
		return nil
	}

	reached := func(target string) bool { return len(d.channelsFor(target, now)) > 0 }
	for _, step := range r.route.steps() {
		for _, target := range step {
			user, gap := d.cfg.OnCall.Who(target, now)
			switch {
			case !counts(target), gap != "", reached(target):
			case user != "" && oncall.IsRota(target):
				return fmt.Errorf("messages to %s, who is on call for %s, are failing", user, target)
			case !slices.ContainsFunc(step, reached):
				return fmt.Errorf("the route %s reaches nobody at %s", r.context.Path, strings.Join(step, ", "))
			}
		}
	}
	return nil
}

// steps groups a route's targets by the time at which they are notified, beginning with its
// channels.
func (r *route) steps() [][]string {
	all := [][]string{r.Channels}
	var latest paging.Step
	for _, step := range r.Steps {
		if step.After != latest.After {
			all = append(all, nil)
		}
		all[len(all)-1] = append(all[len(all)-1], step.Channel)
		latest = step
	}
	return all
}

// getsThrough reports whether a route can notify one of its targets.
func (d *dispatcher) getsThrough(r *route, target string, now time.Time) bool {
	return !d.stopped(r, target) && d.targetProblem(target, now) == "" && len(d.channelsFor(target, now)) > 0
}

// channelsFor returns the channels that are not known to fail for a channel, a rota or a user.
func (d *dispatcher) channelsFor(target string, now time.Time) (ways []*channel) {
	if l := d.queue.lanes[target]; l != nil && l.delivers() {
		return []*channel{l.channel}
	}

	user, _ := d.cfg.OnCall.Who(target, now)
	for _, path := range d.cfg.OnCall.DirectoryOf(target).Channels(user) {
		if l := d.queue.lanes[path]; l != nil && l.channel != nil && l.reaches(userMark+user) {
			ways = append(ways, l.channel)
		}
	}
	return ways
}
