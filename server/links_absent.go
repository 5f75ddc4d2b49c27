package server

import (
	"slices"

	"banyan/events/rules"
	"banyan/model"
)

// Absent names the links over which events are missing that are copied here: those behind which a node cannot be reached, however far away, and those that have not brought yet
// what came during an outage. Nodes further away are not named: not everybody who is told of this may know of them.
func (l *Replication) Absent() []string {
	overlays, _, _, _ := l.tree.OverlaysSince(0)
	var names []string
	for _, r := range l.copies.all() {
		cut := false
		for i := range overlays {
			o := &overlays[i]
			cut = cut || o.Before == 0 && (r.point.path.Contains(o.Path) || o.Path.Contains(r.point.path))
		}
		if cut || r.logs[model.LogEvent].lag() > rules.Slack {
			names = append(names, r.point.link)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
