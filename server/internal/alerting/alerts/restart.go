package alerts

import (
	"cmp"
	"slices"
	"strings"

	"banyan/model"
	"banyan/peering"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/alerts/series"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/federation/links"
)

// kindsOfLinks are the kinds whose state follows that of a link.
var kindsOfLinks = []string{controller.KindLink, controller.KindMount, isolation.KindProbe}

// awaitsRestart reports whether an alert is due on the state of a link that is down for a
// restart. It applies to every definition, so stored ones need no change.
func (e *engine) awaitsRestart(in *instance) bool {
	if in.variable != links.VariableState || !slices.Contains(kindsOfLinks, in.kind) {
		return false
	}
	if !in.mounted {
		return e.Restarting(e.linkOf(in))
	}

	planned := strings.Contains(e.latest(in.path, controller.VariableDetail).Value.Text(), links.DetailRestart)
	// The link may just have come back, with its sample still in the ring.
	outdated := e.waiting[in] != 0 && !e.latest(in.path, in.variable).Value.Equal(in.value)
	return (planned || outdated) && e.within(in.Timer.Since, peering.RestartGrace)
}

// linkOf returns the name of the link for an own context of kindsOfLinks, or "".
func (e *engine) linkOf(in *instance) string {
	switch in.kind {
	case controller.KindLink:
		return in.path.Base()
	case controller.KindMount:
		if c, there := e.Tree.Lookup(in.path); there {
			return c.SettingNamed(controller.SettingLink).Text()
		}
	default:
		tenant, _ := isolation.PlaceOf(in.path)
		for _, probe := range isolation.Probes(e.Tree)[tenant] {
			if probe.Context() == in.path {
				return probe.Link
			}
		}
	}
	return ""
}

// deferDuringRestart removes new series from a result if a site's planned restart explains them.
// They stay out for a while after the site is back, until its devices have been polled.
func (e *engine) deferDuringRestart(d *definition, p *poll, o *series.Outcome) {
	restarting := map[string]model.Time{}
	o.Samples = slices.DeleteFunc(o.Samples, func(s series.Sample) bool {
		if s.Verdict != lifecycle.Raise {
			return false
		}
		outage, _ := e.outageOf(&s)
		planned := !outage.IsRoot() && peering.StoppedForRestart(e.Tree, outage)
		key := lifecycle.Digest(s.Name)
		if !planned && p.restarting[key] == 0 {
			return false
		}
		if in := d.instances[key]; in != nil && in.activeOrPending() || e.hasCause(outage) {
			return false
		}

		restarting[key] = cmp.Or(p.restarting[key], e.now)
		return e.within(restarting[key], peering.RestartGrace+causeWaitTimeout)
	})

	p.restarting = restarting
	if len(restarting) > 0 {
		p.due = min(p.due, e.now+retrySoon)
	}
}
