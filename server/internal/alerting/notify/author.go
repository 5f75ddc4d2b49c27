package notify

import (
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
)

const (
	reasonHidden = "the route's author may no longer see it"
	detailOrphan = "it sends no alerts, because its author is gone or may not see it; set its channel again to become the author"
)

// authorSettings decide which alerts go where. The user who changes one becomes the route's author.
var authorSettings = []string{
	settingChannel, settingEscalate, settingFallback, settingSeverity, settingPaths, settingDefinitions, settingTags, settingLabels, settingSchedule,
}

// signRoute records the author. While a cluster has members of 0.3.0, routes have none.
func (s *Service) signRoute(p *controller.Proposal) error {
	if err := runas.RefuseGiven(p); err != nil {
		return err
	}
	redirected := slices.ContainsFunc(p.Settings, func(a model.Argument) bool { return slices.Contains(authorSettings, a.Name) })
	if redirected && s.cfg.Storable(KindRoute, runas.SettingPrincipal) {
		return runas.Sign(p)
	}
	return nil
}

// sight is what the rights of a route's author say about an alert.
type sight uint8

const (
	sightVisible sight = iota
	sightHidden
	// sightOwnFailure is the alert about a route that has lost its author. The route sends it whatever its
	// filters say, so that it does not fall silent unnoticed.
	sightOwnFailure
)

func (s *Service) sightOf(r *route, a *alerts.Alert) sight {
	switch orphaned := s.orphaned(r); {
	case r.author == nil:
		return sightVisible
	case orphaned && a.Path.String() == r.path:
		return sightOwnFailure
	case orphaned || !alerts.Visible(s.cfg.Router.Decider(), r.author.Principal, a):
		return sightHidden
	}
	return sightVisible
}

func (s *Service) orphaned(r *route) bool {
	return r.author != nil && !r.author.Present(s.cfg.Tree, s.cfg.Router.Decider(), model.MustPath(r.path), KindRoute)
}

// reauthorize offers the routes the open alerts that a change of rights has shown or hidden.
func (d *dispatcher) reauthorize(now time.Time) {
	decider := d.cfg.Router.Decider()
	if decider == d.decider {
		return
	}
	d.decider = decider

	for _, r := range d.routes {
		if r.tracker == nil || r.route.author == nil {
			continue
		}
		for id, a := range d.open {
			known := r.tracker.Entry(id)
			taken, allowed := known != nil && !known.Closed, d.sightOf(r.route, a) != sightHidden
			if taken && !allowed || !taken && allowed && a.Active {
				r.offer(d.observedOf(a, false), true, now)
			}
		}
	}
}
