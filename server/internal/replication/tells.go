package replication

import (
	"slices"

	"banyan/model"
	"banyan/server/internal/links"
)

// Tells decides which events the other node of a link may know of, over any of the exports that it has.
func (l *Replication) Tells(link string) func(*model.KeptEvent) bool {
	var all []*eventTelling
	for _, c := range links.ExportsOf(l.Tree, link) {
		if e, err := l.ExportsOfEvents.Of(link, c.Path.Base()); err == nil {
			all = append(all, l.ExportsOfEvents.Telling(e))
		}
	}
	return func(e *model.KeptEvent) bool {
		return slices.ContainsFunc(all, func(t *eventTelling) bool {
			told := *e
			told.Fields = slices.Clone(e.Fields) // in which references are put as the other node has them
			return t.tells(&told)
		})
	}
}
