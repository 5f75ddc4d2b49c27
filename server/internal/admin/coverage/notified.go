package coverage

import (
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/notify"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

var (
	routesPath   = model.MustPath("/routes")
	channelsPath = model.MustPath("/channels")
)

// origin is one of the paths of a definition in this tree, with the root of its owner.
type origin struct{ definition, root model.Path }

// routing evaluates this node's notification routes for hypothetical alerts.
type routing struct {
	*survey
	forecast *notify.Forecast
	origins  map[model.Path][]origin // caches originsOf
}

// addReceivers adds whom this node would notify, and keeps the alerts that go on to the next tier.
func (v *survey) addReceivers(forecast *notify.Forecast) {
	r := &routing{v, forecast, map[model.Path][]origin{}}
	for _, e := range v.entries {
		if e.isSite() && e.isOwn() { // a node that is down notifies nobody
			e.Stopped = forecast.Stopped()
			e.Gaps = forecast.Gaps()
			v.addHeartbeats(e)
			r.addWitnesses(e)
			continue
		}

		if !v.seesAllFor(e, routesPath) || !v.seesAllFor(e, alerts.Root) {
			e.Notified.doubt(hidden("routes or alerts"))
		}
		var onward []alert
		for _, a := range e.Alerts {
			if r.route(e, a) && !a.Local {
				onward = append(onward, a)
			}
		}
		e.Alerts = onward
		r.dropReportedLimits(e)
	}
}

// route adds the receivers that an alert would reach from this node. It reports whether the alert would
// exist here, and be visible to the caller.
func (r *routing) route(e *entry, a alert) bool {
	about := r.Subjects.Of(a.Definition)
	if about == nil {
		e.Notified.doubt(hidden("routes or alerts"))
		return false
	}
	here := origin{a.Definition, about.Root}
	supposed := a.hypothetical(e, here, here)
	record := supposed.Entity()
	record.Sort = model.EntrySetting
	record.Name = lifecycle.SettingState
	if !r.decider.Decide(access.Question{Principal: r.who, Entity: record, Need: model.RightView}).Allowed {
		e.Notified.doubt(hidden("routes or alerts"))
		return false
	}
	e.Raises = e.Raises || !a.Uncertain

	// Of several mounts, the alert has the path of the one over which it arrives first.
	var certain []notify.Prospect
	for i, o := range r.originsOf(here) {
		mounted := supposed
		if o != here {
			mounted = a.hypothetical(e, here, o)
		}
		reached := r.reached(e, a, mounted)
		if i > 0 && !slices.Equal(certain, reached) {
			e.Notified.doubt(note{Cause: causeTwoWays})
			reached = slices.DeleteFunc(reached, func(p notify.Prospect) bool { return !slices.Contains(certain, p) })
		}
		certain = reached
	}
	for _, p := range certain {
		e.addReceiver(p)
	}
	return true
}

// hypothetical returns the alert about an entry, with its paths moved from one mount of its owner to another.
func (a *alert) hypothetical(e *entry, from, to origin) *alerts.Alert {
	failed, _ := from.root.Below(e.Path)
	subject := failed
	if e.isSite() {
		subject, _ = from.root.Below(a.Link)
	}

	supposed := &alerts.Alert{
		Path: join(to.root, subject), Definition: to.definition, Root: to.root, Severity: a.Severity,
		Context: lifecycle.ContextPath(to.definition, subject, ""),
	}
	if a.RootCause {
		supposed.Covers = []model.Path{join(to.root, failed)}
	}
	return supposed
}

// originsOf returns the mounts of a definition that the list of alerts would prefer: the shortest
// among those that are up.
func (r *routing) originsOf(here origin) []origin {
	if all, known := r.origins[here.definition]; known {
		return all
	}

	definition, _ := r.Tree.Lookup(here.definition)
	all, hops := []origin{here}, len(definition.Route)
	for _, path := range r.Tree.ByID(definition.ID) {
		c, _ := r.Tree.Lookup(path)
		switch about := r.Subjects.Of(path); {
		case path == here.definition, about == nil, r.isUnreachable(path):
		case len(c.Route) < hops:
			all = []origin{{path, about.Root}}
			hops = len(c.Route)
		case len(c.Route) == hops:
			all = append(all, origin{path, about.Root})
		}
	}
	r.origins[here.definition] = all
	return all
}

// reached returns the receivers of an alert, and notes why others would not get it.
func (r *routing) reached(e *entry, a alert, supposed *alerts.Alert) (receivers []notify.Prospect) {
	silenced := a.Silenced || r.Alerts.WouldSilence(supposed)
	for _, p := range r.forecast.Of(supposed) {
		switch {
		case p.Hidden:
			e.Notified.doubt(hidden("channels, rotas or users"))
		case p.Problem != "" && p.Target.IsRoot():
			e.Notified.problem(note{causeRouteWithholds, p.Route, p.Problem})
		case p.Problem != "":
			e.Notified.problem(note{causeNoReceiver, p.Target, p.Problem})
		case a.Uncertain:
			e.Notified.doubt(note{Cause: causeUnpredictable, About: a.Definition})

		// Maintenance explains a silence only if someone would otherwise be told.
		case silenced:
			e.Silenced = e.Silenced || !p.Standby
		default:
			receivers = append(receivers, p)
		}
	}
	return receivers
}

// addHeartbeats adds the external services that would notice if this node's heartbeat stopped.
func (v *survey) addHeartbeats(site *entry) {
	if !v.seesAll(channelsPath) {
		site.Notified.doubt(hidden("heartbeats"))
	}

	channels, _ := v.Tree.Snapshot(channelsPath)
	slices.SortFunc(channels, func(a, b tree.Context) int { return a.Path.Compare(b.Path) })
	for i := range channels {
		c := &channels[i]
		isHeartbeat := c.Schema.Kind == notify.KindHeartbeat && controller.Own(c) && v.sees(c)
		if isHeartbeat && v.Variable(c.Path, controller.VariableStateName).Text() == "ok" {
			site.addReceiver(notify.Prospect{Route: c.Path, Target: c.Path, Role: "heartbeat"})
		}
	}
}

// addWitnesses adds the receivers that this node's providers would notify if their link to it went down.
// It also finds the receivers that this node would notify if its own link to the caller went down.
func (r *routing) addWitnesses(own *entry) {
	outside := !r.path.IsRoot() && len(controller.MountPoints(r.Tree)) > 0
	if !r.seesAll(model.Root) || outside {
		own.Notified.doubt(note{Cause: causeBelow})
	}
	for _, e := range r.entries {
		if !e.isSite() || len(e.Route) != 1 {
			continue
		}
		for _, p := range e.Witnesses {
			own.addReceiver(p)
		}
		if e.Notified.Doubt != (note{}) {
			own.Notified.doubt(note{Cause: causeBelow})
		}
	}

	if r.uplink != nil {
		for _, a := range r.uplink.Alerts {
			r.route(r.uplink, a)
		}
		own.Witnesses = r.uplink.Receivers
		own.Notified.doubt(r.uplink.Notified.Doubt)
	}
}
