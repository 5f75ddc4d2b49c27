package notify

import (
	"context"
	"slices"
	"time"

	"banyan/internal/doctor"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
)

const (
	reasonHidden   = "the route's author may no longer see it"
	detailOrphan   = "it sends no alerts, because its author is gone or may not see it; set its channel again to become the author"
	detailOutlived = "its author is gone, so it notifies only rotas and users, and runs no on_escalate; set its channel again to become the author"
	problemStopped = "the route's author is gone"
)

// authorSettings decide which alerts go where. The user who changes one becomes the route's author.
var authorSettings = []string{
	settingChannel, settingEscalate, settingFallback, settingSeverity, settingPaths, settingDefinitions, settingTags, settingLabels, settingSchedule,
}

// signRoute records the author. While a cluster has members that cannot store one, routes have none.
func (s *Service) signRoute(p *controller.Proposal) error {
	if err := runas.RefuseGiven(p); err != nil {
		return err
	}
	redirected := slices.ContainsFunc(p.Settings, func(a model.Argument) bool { return slices.Contains(authorSettings, a.Name) })
	if redirected && s.cfg.Releases.CanStore(KindRoute, runas.SettingPrincipal) {
		return runas.Sign(p)
	}
	return nil
}

// visibility says whether the rights of a route's author allow it to send an alert.
type visibility uint8

const (
	alertVisible visibility = iota
	alertHidden
	// alertOwnFailure is the alert about a route that has lost its author. The route sends it
	// regardless of its filters, so that it does not stop unnoticed.
	alertOwnFailure
)

func (s *Service) visibilityOf(r *route, a *alerts.Alert) visibility {
	switch state, rights := s.authorshipOf(r); {
	case r.author == nil:
		return alertVisible
	case state != authorPresent && a.Path.String() == r.path:
		return alertOwnFailure
	case state == authorLost || !alerts.Visible(rights, r.author.Principal, a):
		return alertHidden
	}
	return alertVisible
}

// orphaned reports whether the whole route has stopped because its author is gone.
func (s *Service) orphaned(r *route) bool {
	state, _ := s.authorshipOf(r)
	return state == authorLost
}

// outlived reports whether the route still notifies rotas and users although its author is gone.
func (s *Service) outlived(r *route) bool {
	state, _ := s.authorshipOf(r)
	return state == authorOutlived
}

// mayCommand reports whether a route's steps run on_escalate, which they do not with kept rights.
func (s *Service) mayCommand(r *route) bool {
	return r.author == nil || r.author.Acting().Present(s.cfg.Tree, s.cfg.Router.Decider(), model.MustPath(r.path), KindRoute)
}

// stopped reports whether a route no longer sends to a target because its author is gone. Channels
// always stop: they have no rights of their own to limit what they get, and the former author may
// still be able to read them.
func (s *Service) stopped(r *route, target string) bool {
	state, _ := s.authorshipOf(r)
	return state == authorLost || state == authorOutlived && !s.cfg.OnCall.StandsForUser(target)
}

// reauthorize offers the routes the open alerts that a change of rights has shown or hidden.
func (d *dispatcher) reauthorize(ctx context.Context, now time.Time) {
	decider := d.cfg.Router.Decider()
	if decider == d.decider {
		return
	}
	d.decider = decider

	for _, r := range d.routes {
		if r.tracker == nil || r.route.author == nil {
			continue
		}
		if d.outlived(r.route) {
			d.enqueue(ctx, r, r.tracker.Dismiss(reasonHidden, now), now)
		}
		for id, a := range d.open {
			known := r.tracker.Entry(id)
			taken := known != nil && !known.Closed
			allowed := d.visibilityOf(r.route, a) != alertHidden
			nowHidden := taken && !allowed
			nowVisible := !taken && allowed && a.Active
			if nowHidden || nowVisible {
				r.offer(d.observedOf(a, false), true, now)
			}
		}
	}
}

// reviewAuthor returns the `banyan doctor` finding for a route that lacks an author.
func (s *Service) reviewAuthor(r *route) []doctor.Finding {
	var problem string
	switch {
	case r.author == nil:
		problem = "was saved by an older release, and sends alerts regardless of its author's rights"
	case s.orphaned(r):
		problem = "has stopped: its author " + r.author.Principal.Chain.Person.String() + " was removed or may no longer see it"
	case s.outlived(r):
		problem = "notifies only rotas and users: its author " + r.author.Principal.Chain.Person.String() + " was removed or disabled"
	default:
		return nil
	}
	return []doctor.Finding{doctor.Found("authors", doctor.Warning, "check where it sends, then set its channel again to become its author", "%s %s", r.path, problem)}
}
