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

// isOverdue reports whether a drill has expired while its owner is unreachable or cannot store the
// end. In the second case the time counts from when this node loaded the record, since the clocks
// may differ.
func (x *Index) isOverdue(s *alertEntry, now model.Time) bool {
	overlay, stale := x.Tree.Staleness(s.context)
	if unreachable := stale && overlay.Before == 0; unreachable && now >= s.Expires {
		return true
	}
	return now-s.loadedAt >= s.Expires-s.Since+catchUpTime
}

// ended returns a copy of a drill's entry that is cleared and closed.
func (s *alertEntry) ended(now model.Time) *alertEntry {
	over := *s
	over.Status = lifecycle.Status{ClearedAt: now, ClosedAt: now}
	return &over
}

// DrillEndsBy reports whether the alert is a drill that is over at a time.
func (a *Alert) DrillEndsBy(t model.Time) bool {
	return lifecycle.IsDrill(a.ID) && t >= a.record.Expires
}
