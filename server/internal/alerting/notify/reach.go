package notify

import (
	"context"
	"slices"

	"banyan/server/internal/alerting/alerts"
)

// ReachesMore reports whether this node's routes would now send a supposed alert to a channel, a rota or
// a user that gets none of the others. It is false once ctx has ended.
func (s *Service) ReachesMore(ctx context.Context, supposed *alerts.Alert, others []*alerts.Alert) (more bool) {
	_ = s.inLoop(ctx, func(d *dispatcher) {
		targets := d.firstTargets(supposed)
		for i := 0; i < len(others) && len(targets) > 0; i++ {
			reached := d.firstTargets(others[i])
			targets = slices.DeleteFunc(targets, func(target string) bool { return slices.Contains(reached, target) })
		}
		more = len(targets) > 0
	})
	return more
}

// firstTargets returns where the routes that are on duty send an alert first, and where it was sent
// already.
func (d *dispatcher) firstTargets(a *alerts.Alert) (targets []string) {
	o := d.observedOf(a, false)
	for _, r := range d.routes {
		if !r.works() || o.visibility(r.route) == alertHidden {
			continue
		}

		known := r.tracker.Entry(a.ID)
		sent := known != nil && known.Told()
		onDuty := r.route.schedule.covers(d.cfg.Now()) && !r.standsBy()
		if sent || onDuty && r.route.matches(o) {
			targets = append(targets, r.route.Channels...)
		}
	}
	return targets
}
