package replication

import (
	"slices"

	"banyan/model"
	"banyan/server/internal/federation/links"
)

// Tells returns a filter for the events that a link's peer may see through any of its exports.
func (l *Replication) Tells(link string) func(*model.KeptEvent) bool {
	var all []*eventFilter
	for _, c := range links.ExportsOf(l.Tree, link) {
		if e, err := l.ExportsOfEvents.Of(link, c.Path.Base()); err == nil {
			all = append(all, l.ExportsOfEvents.Telling(e))
		}
	}
	return func(e *model.KeptEvent) bool {
		return slices.ContainsFunc(all, func(t *eventFilter) bool {
			clone := *e
			clone.Fields = slices.Clone(e.Fields) // copy, because t.allows rewrites the references in the fields
			return t.allows(&clone)
		})
	}
}
