package replication

import (
	"slices"

	"banyan/events/rules"
	"banyan/model"
)

// Absent names the links over which events are missing that are copied here: those behind which a node cannot be reached, however far away, and those that have not brought yet
// what came during an outage. Nodes further away are not named: not everybody who is told of this may know of them.
func (l *Replication) Absent() []string {
	overlays, _, _, _ := l.Tree.OverlaysSince(0)
	var names []string
	for _, r := range l.Copies.all() {
		cut := false
		for i := range overlays {
			o := &overlays[i]
			cut = cut || o.Before == 0 && (r.Point.Path.Contains(o.Path) || o.Path.Contains(r.Point.Path))
		}
		if cut || r.Logs[model.LogEvent].Lag() > rules.Slack {
			names = append(names, r.Point.Link)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
