package notify

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/notify/background"
	"banyan/server/internal/alerting/notify/paging"
	"banyan/server/internal/alerting/oncall"
	"banyan/server/internal/alerting/oncall/rota"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/tags"
)

func mayNotView(user string) string { return user + " may not view the alert" }

// problemHasCause is the reason why device-cut-off is not sent to those who were sent its root cause. It
// does not count as a failure.
const problemHasCause = "it was sent the root cause"

const problemOtherPlace = "only a tenant's own routes can notify its rotas and users"

// recipient resolves a route's target to a channel or a user. r may be nil if the route was
// removed.
func (d *dispatcher) recipient(r *activeRoute, target string, a *Alert, now time.Time) paging.Recipient {
	to := paging.Recipient{Target: target}
	hasRoute := r != nil && r.route != nil
	outlived := hasRoute && d.outlived(r.route)
	if outlived && d.stopped(r.route, target) && !d.isOwnFailure(r.route, a) {
		return paging.Recipient{Target: target, Problem: problemStopped}
	}
	if d.channels[target] != nil {
		if hasRoute && d.isForPrograms(target) && r.route.isOnlyForPeople(a) {
			to.Problem = problemOnlyPeople
		} else if remote := d.readerAt(target); remote != nil && !d.mayView(*remote, a, r.hasNotified(to, a.ID)) {
			to.Problem = problemNotExported
		}
		return d.unlessSentCause(r, to, a)
	}

	if hasRoute && d.cfg.OnCall.StandsForUser(target) && !samePlace(r.route.path, rota.PathOf(target).String()) {
		return paging.Recipient{Target: target, Problem: problemOtherPlace}
	}
	to.User, to.Problem = d.cfg.OnCall.Who(target, now)
	if to.User == "" || d.mayView(d.userAsReader(target, to.User), a, r.hasNotified(to, a.ID)) {
		return d.unlessSentCause(r, to, a)
	}
	if r != nil && d.routeAt(a.Path) == nil { // or the alert about a failing route would keep it failing
		r.unseenBy = max(r.unseenBy, to.User)
	}
	return paging.Recipient{Target: target, Problem: mayNotView(to.User)}
}

// unlessSentCause leaves a recipient out of device-cut-off if they have its root cause, also when that
// has ended and the device is not yet polled again.
func (d *dispatcher) unlessSentCause(r *activeRoute, to paging.Recipient, a *Alert) paging.Recipient {
	full := d.alertOf(a)
	if full == nil || !full.IsCutOff() || r.hasNotified(to, a.ID) {
		return to
	}
	left := paging.Recipient{Target: to.Target, Problem: problemHasCause}
	if r.hasNotified(to, full.Cause) || full.Cause == "" && r.hasNotified(left, a.ID) {
		return left
	}
	return to
}

func (r *activeRoute) hasNotified(to paging.Recipient, id string) bool {
	if r == nil || r.tracker == nil {
		return false
	}
	e := r.tracker.Entry(id)
	return e != nil && slices.Contains(e.Sent.Channels, to.String())
}

// userAsReader returns the rights of a user whom a target or a channel reaches. A tenant's user gets all
// that the tenant's routes send, so the result is a reader without an authorizer, whom nothing limits.
func (s *Service) userAsReader(target, user string) reader {
	if s.cfg.OnCall.DirectoryOf(target).OfTenant() {
		return reader{}
	}
	return reader{s.cfg.Router.Decider(), auth.Principal(user, s.cfg.Name)}
}

// mayView reports whether a reader may view an alert. For one that closed a while ago, only the
// paths are known. They suffice only if the reader was allowed to see it earlier (admitted), or
// sees all alerts of its definition.
func (d *dispatcher) mayView(r reader, a *Alert, admitted bool) bool {
	if r.decider == nil {
		return true
	}
	if isNotice(a.ID) && a.NoticeOf == "" {
		return d.mayViewNotice(r, a)
	}

	decider, who := r.decider, r.who
	if full := d.alertOf(a); full != nil {
		return alerts.Visible(decider, who, full)
	}

	supposed := &alerts.Alert{}
	supposed.Path, _ = model.ParsePath(a.Path) // this node wrote all three
	supposed.Definition, _ = model.ParsePath(a.Definition)
	supposed.Context, _ = model.ParsePath(a.Key)
	supposed.Root, _ = d.placeOfAlert(&observed{path: supposed.Path, definition: supposed.Definition})
	return alerts.Visible(decider, who, supposed) && (admitted || decider.SeesAllAlerts(who, supposed.Definition))
}

// alertOf returns the alert that an entry of a notification is about, or nil if it closed a while ago.
func (d *dispatcher) alertOf(a *Alert) *alerts.Alert {
	id := cmp.Or(a.NoticeOf, a.ID)
	return cmp.Or(d.open[id], d.closed[id])
}

// forgetClosed drops the closed alerts about which nothing more can be sent.
func (d *dispatcher) forgetClosed() {
	if len(d.closed) == 0 {
		return
	}

	queued := map[string]bool{}
	for _, l := range d.queue.lanes {
		for _, w := range l.unfinished() {
			if l.user == "" && w.Fallback == "" && d.readerAt(l.path) == nil {
				continue
			}
			for _, id := range w.AlertIDs {
				queued[id] = true
			}
		}
	}
	maps.DeleteFunc(d.closed, func(id string, a *alerts.Alert) bool {
		for _, r := range d.routes {
			if r.tracker == nil {
				continue
			}
			if _, gathered := r.tracker.Gathering(a.Context.String()); gathered || r.tracker.Entry(id) != nil {
				return false
			}
		}
		if !queued[id] && a.MayBeMasked() && d.open[id] == nil {
			d.queue.journal[maskedPrefix+id] = nil
		}
		return !queued[id]
	})
}

// send queues a notification whose Channel is a paging.Recipient.
func (d *dispatcher) send(next delivery, now time.Time) {
	to := paging.RecipientOf(next.Channel)
	next.Channel = to.Target
	switch {
	case to.IsChannel():
		d.queue.add(d.restrictToRemote(next), now)
	case to.User != "":
		d.sendToUser(next, to, now)
	case to.Problem == problemOnlyPeople, to.Problem == problemHasCause:
	case next.Urgent() || next.Event == eventDigest || next.Fallback != "": // an end that nobody waits for is no failure
		d.queue.fail(next, to.Problem, now)
	}
}

// sendToUser queues a copy for each of a user's addresses.
func (d *dispatcher) sendToUser(next delivery, to paging.Recipient, now time.Time) {
	channels := d.cfg.OnCall.DirectoryOf(to.Target).Channels(to.User)
	if len(channels) == 0 {
		d.queue.fail(next, to.User+" can no longer be reached", now)
		return
	}

	hidden := d.hiddenFrom(d.userAsReader(to.Target, to.User), &next)
	d.queue.fail(*next.narrowed(hidden), mayNotView(to.User), now)
	own := *next.narrowed(func(id string) bool { return !hidden(id) })
	d.redact(&own, d.userAsReader(to.Target, to.User))

	own.ID = derivedID(own.ID, to.User)
	own.Recipient = userMark + to.User
	if oncall.IsRota(to.Target) {
		own.Rota = to.Target
	}
	for _, own.Channel = range channels {
		d.queue.add(own, now)
	}
}

// hiddenFrom returns a predicate for the alerts of a delivery that a reader may no longer view.
func (d *dispatcher) hiddenFrom(r reader, pending *delivery) func(id string) bool {
	hidden := map[string]bool{}
	for i := range pending.Alerts {
		hidden[pending.Alerts[i].ID] = !d.mayView(r, &pending.Alerts[i], true)
	}
	return func(id string) bool { return hidden[id] }
}

// redact removes what a notification says about other contexts, unless the reader may see them.
func (d *dispatcher) redact(own *delivery, r reader) {
	decider, who := r.decider, r.who
	if decider == nil {
		return
	}
	for i := range own.Alerts {
		d.background.Redact(&own.Alerts[i], background.Reader{Decider: decider, Who: who})
	}
	if decider.Covers(who, model.Everything, model.RightView) {
		return
	}

	own.Summary = nil
	tagged := tags.NewReader(d.cfg.Tree, decider, who)
	for i := range own.Alerts {
		a, visible := &own.Alerts[i], 0
		if full := d.open[a.ID]; full != nil {
			visible = full.AffectedFor(d.cfg.Tree, decider, who)
		}
		a.Affected = min(a.Affected, visible)
		if full := d.alertOf(a); full != nil {
			maskSources(a, full, r)
		}

		path, _ := model.ParsePath(a.Path) // this node wrote it
		a.Tags = tagged.At(path)
	}
}

// sendCopy queues the copy for a route's fallback, and has the route send it the end too.
func (d *dispatcher) sendCopy(copied delivery, now time.Time) {
	r := d.routeAt(copied.Route)
	recipients := map[string]string{} // by alert
	for i := range copied.Alerts {
		a := &copied.Alerts[i]
		to := d.recipient(r, copied.Channel, a, now)
		a.Introduced = !r.hasNotified(to, a.ID)
		recipients[a.ID] = to.String()
	}

	for _, to := range slices.Compact(slices.Sorted(maps.Values(recipients))) {
		part := copied.narrowed(func(id string) bool { return recipients[id] == to })
		part.Channel = to
		if r != nil && r.tracker != nil {
			r.tracker.Informed(to, part.Alerts)
		}
		d.send(*part, now)
	}
}

// targetProblem says why a route cannot use what it names, or is empty. A rota with nobody on call
// has an alert of its own.
func (d *dispatcher) targetProblem(target string, now time.Time) string {
	if d.channels[target] != nil {
		if c := d.queue.lane(target).channel; c != nil && c.onlyPersonal {
			return target + ": " + detailOnlyPersonal
		}
		return ""
	}

	user, problem := d.cfg.OnCall.Who(target, now)
	if c, there := d.cfg.Tree.Lookup(rota.PathOf(target)); user != "" || there && c.Schema.Kind == oncall.Kind {
		return ""
	}
	return cmp.Or(problem, "there is no channel "+target)
}

// prospect says what would become of an alert that is sent to a rota or a user at a time.
func (s *Service) prospect(target string, supposed *alerts.Alert, at time.Time) string {
	users := s.cfg.OnCall.DirectoryOf(target)
	switch user, problem := s.cfg.OnCall.Who(target, at); {
	case user == "":
		return problem
	case !users.OfTenant() && !alerts.Visible(s.cfg.Router.Decider(), auth.Principal(user, s.cfg.Name), supposed):
		return mayNotView(user)
	case users.Resting(user, at):
		return prospectWaits + user
	default:
		return prospectNotifies + user
	}
}

// Reaches reports whether a user can be sent a message.
func (s *Service) Reaches(user string) bool { return s.cfg.OnCall.Reaches(user) }
