package keeper

import (
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/workflows/incidents/index"
	"banyan/server/internal/workflows/incidents/timeline"
)

// addRecurrences adds the alert of a fault that has returned to each unresolved incident that has an
// earlier occurrence. The incident would otherwise show that all its alerts have ended. This needs
// no policy.
func (p *pass) addRecurrences() {
	var active map[model.Path]*alerts.Alert
	for _, d := range p.all {
		if d.State == timeline.Resolved || d.IsFull() || p.checkRoom(d.scope()) != nil {
			continue
		}
		if active == nil {
			active = p.activeByContext()
		}

		for _, m := range d.Members {
			a := active[m.Quote.Path]
			if a == nil || d.Member(a.ID) != nil {
				continue
			}
			e := timeline.Entry{ID: timeline.NodeID(a.ID), Kind: timeline.KindAlert, Alert: index.Describe(p.Tree, model.Root, a), Text: "The fault has returned."}
			e.Alert.Outage = m.Outage
			_ = d.edit().Write(e, p.now()) // only a full incident refuses it, and the alert pages by itself
		}
	}
}

// activeByContext returns the active alerts by their context. It omits those that only a stale mirror
// shows, which may be older occurrences.
func (p *pass) activeByContext() map[model.Path]*alerts.Alert {
	active := map[model.Path]*alerts.Alert{}
	for _, a := range p.alerts {
		if a.Active && !a.Unreachable {
			active[a.Context] = a
		}
	}
	return active
}
