package replication

import (
	"slices"

	"banyan/model"
	"banyan/server/internal/events/rules"
)

// Absent names the links over which copied events may be missing: a node behind the link is
// unreachable, or the link has not caught up after an outage. Nodes further away are not named,
// since the reader may not be allowed to know of them.
func (l *Replication) Absent() []string {
	overlays, _, _, _ := l.Tree.OverlaysSince(0)
	var names []string
	for _, r := range l.Copies.all() {
		cut := false
		for i := range overlays {
			o := &overlays[i]
			overlaps := r.Point.Path.Contains(o.Path) || o.Path.Contains(r.Point.Path)
			if o.Before == 0 && overlaps {
				cut = true
			}
		}
		if cut || r.Logs[model.LogEvent].Lag() > rules.Slack {
			names = append(names, r.Point.Link)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
