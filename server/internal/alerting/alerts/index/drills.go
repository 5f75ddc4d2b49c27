package index

import (
	"context"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
)

// Drill returns the drill with an ID, or nil, and whether it is still running.
func (x *Index) Drill(ctx context.Context, id string) (drill *Alert, running bool) {
	if !lifecycle.IsDrill(id) {
		return nil, false
	}

	x.mu.Lock()
	defer x.mu.Unlock()
	x.refresh(ctx)
	if s := x.ends[id]; x.open[id] == nil && s != nil && s.ID == id {
		return x.derive(s, model.TimeOf(x.Now())), false
	}
	return x.open[id], x.open[id] != nil
}

// isOverdue reports whether a drill's time is up, and its owner is unreachable or cannot store the end.
// In the second case it counts from when this node read the record, since the clocks may differ.
func (x *Index) isOverdue(s *stored, now model.Time) bool {
	overlay, stale := x.Tree.Staleness(s.context)
	if unreachable := stale && overlay.Before == 0; unreachable && now >= s.Expires {
		return true
	}
	return now-s.read >= s.Expires-s.Since+catchUp
}

// ended returns a drill as its owner ends it.
func (s *stored) ended(now model.Time) *stored {
	over := *s
	over.Status = lifecycle.Status{ClearedAt: now, ClosedAt: now}
	return &over
}

// DrillEndsBy reports whether the alert is a drill that is over at a time.
func (a *Alert) DrillEndsBy(t model.Time) bool {
	return lifecycle.IsDrill(a.ID) && t >= a.record.Expires
}
